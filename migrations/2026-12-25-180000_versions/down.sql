drop function note_version cascade;
drop table version_changes;
