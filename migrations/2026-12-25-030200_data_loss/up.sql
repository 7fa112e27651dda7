-- A rising number, committed about once a second and then copied to Redis and to every process. A copy whose row is not here shows that
-- the database went back in time. The newest 10,000 are kept, so the loss still shows when the number has risen past the copy again.
create table watermarks (
    number bigint primary key,
    -- The server's system identifier and timeline.
    system bigint not null,
    timeline bigint not null,
    written_at timestamptz not null default clock_timestamp()
);

-- Times at which the database went back, or moved to another server.
create table data_losses (
    id uuid primary key,
    -- The last watermark that survived, and its time; 0 and null if none did.
    after_number bigint not null unique,
    lost_from timestamptz,
    lost_until timestamptz not null default clock_timestamp(),
    found_at timestamptz not null default clock_timestamp(),
    -- False: the server changed, and nothing is known to be lost.
    is_confirmed boolean not null,
    -- When the streams had been searched for missing submissions.
    searched_at timestamptz,
    -- Submissions that were sent again because their result was lost.
    resent bigint not null default 0,
    acknowledged_at timestamptz
);

-- Submissions that streams or callbacks name and that the database does not have. Only an event tells tenant and external id.
create table missing_submissions (
    submission_id uuid primary key,
    loss_id uuid not null references data_losses (id) on delete cascade,
    found_in text collate "C" not null,
    tenant text collate "C",
    external_id text collate "C"
);

create index missing_submissions_by_loss on missing_submissions (loss_id, submission_id);

-- What keeps this process from taking submissions or from using Redis: a list of health::Trouble.
alter table instances add column troubles jsonb not null default '[]';
