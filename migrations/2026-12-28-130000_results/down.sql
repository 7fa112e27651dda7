drop index submissions_by_course;
