drop function note_names;
drop view display_names;
drop table names;
