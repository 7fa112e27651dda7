alter table watermarks drop column origin;
alter table instances drop column awaits_decision;
drop table deployment_marks;
