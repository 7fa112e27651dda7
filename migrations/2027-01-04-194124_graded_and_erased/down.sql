drop table recent_erasures;
drop table graded_submissions;
