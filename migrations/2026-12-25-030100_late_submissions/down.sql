drop function note_uncounted_submissions() cascade;
drop table uncounted_submissions;
alter table journey_statistics_mark drop column noted_until;
