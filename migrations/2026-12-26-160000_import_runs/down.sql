alter table imported_submissions drop column run_id, drop column run_hash;
drop table import_runs;
