alter table controller_reports drop column roster;
