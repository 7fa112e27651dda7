drop function note_problem_title cascade;
