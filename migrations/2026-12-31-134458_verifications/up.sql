-- Verifications of problems, so that any replica can continue one and report its progress.
create table verifications (
    id uuid primary key,
    version_id uuid not null references problem_versions on delete cascade,
    is_checker_only boolean not null,
    -- The programs to judge, and what became of each.
    plan jsonb not null,
    -- Counts the changes. A step is saved only if no other was saved since it read the row.
    revision integer not null default 0,
    -- Why it could not go on.
    failure text collate "C",
    started_by text collate "C" not null,
    started_at timestamptz not null default clock_timestamp(),
    deadline_at timestamptz not null,
    finished_at timestamptz
);
create index verifications_by_version on verifications (version_id, id);
create index verifications_unfinished on verifications (id) where finished_at is null;
