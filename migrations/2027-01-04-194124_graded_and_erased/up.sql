-- The submissions that have given a hand-in its grade, and when they last did. The export of sources prefers them.
create table graded_submissions (
    submission_id uuid primary key references submissions (id) on delete cascade,
    graded_at timestamptz not null
);

-- Tells running gradings whom to leave out. An empty contest or course stands for any.
create table recent_erasures (
    tenant text collate "C" not null,
    user_hash bytea not null,
    contest_id text collate "C" not null,
    course_id text collate "C" not null,
    erased_at timestamptz not null,
    primary key (tenant, user_hash, contest_id, course_id)
);
