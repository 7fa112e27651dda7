drop table unfinished_user_changes;
