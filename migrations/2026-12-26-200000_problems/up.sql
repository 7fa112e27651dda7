-- Uploaded problems. A version never changes; the one with the highest number is current.
create table problem_versions (
    id uuid primary key,
    tenant text collate "C" not null,
    problem_id text collate "C" not null,
    number integer not null check (number > 0),
    -- protocol::problem::Definition. It names its files by SHA-256.
    definition jsonb not null,
    -- For the columns of these names in judge_requests, so that SQL can submit without reading the definition.
    case_count integer not null,
    cpu_time_ms integer not null,
    compile_time_ms integer not null,
    -- The bytes of a request that are left for the source, as JSON text.
    source_room integer not null,
    created_by text collate "C" not null,
    created_at timestamptz not null default clock_timestamp(),
    unique (tenant, problem_id, number)
);

-- Test data and sources, once per tenant. A file may be incomplete until a version names it.
create table problem_files (
    id uuid primary key,
    tenant text collate "C" not null,
    -- Lower-case hex. Null once the file has expired; retention then deletes its chunks, and the row last.
    sha256 text collate "C",
    bytes bigint not null,
    -- When an upload last needed it.
    used_at timestamptz not null default clock_timestamp(),
    unique (tenant, sha256)
);

create table problem_file_chunks (
    file_id uuid not null references problem_files,
    -- From 0.
    number integer not null,
    content bytea not null,
    primary key (file_id, number)
);

-- The chunks are parts of zips, which do not shrink further.
alter table problem_file_chunks alter column content set storage external;

create table problem_version_files (
    version_id uuid not null references problem_versions on delete cascade,
    file_id uuid not null references problem_files,
    primary key (version_id, file_id)
);

create index problem_version_files_by_file on problem_version_files (file_id);

-- False in the rows of replicas whose version cannot judge a submission of an uploaded problem.
alter table instances add column supports_problems boolean not null default false;
