drop index counted_scores_by_course;
