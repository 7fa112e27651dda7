-- An import can be undone. Rows of earlier versions belong to no run.

-- One execution of `submissions import` that has added submissions. Undoing it deletes the row.
create table import_runs (
    id uuid primary key,
    tenant text collate "C" not null,
    -- The name of the file.
    source text collate "C" not null,
    created_by text collate "C" not null,
    created_at timestamptz not null default clock_timestamp(),
    added bigint not null
);

alter table imported_submissions
    add column run_id uuid,
    -- result_hash # request_hash as that run stored them. It reveals an --update, also by an earlier version.
    add column run_hash bigint;

create index imported_submissions_by_run on imported_submissions (run_id) where run_id is not null;
