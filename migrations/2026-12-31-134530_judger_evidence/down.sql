alter table crash_suspects drop column silent_judgers;
alter table controller_reports drop column evidence;
