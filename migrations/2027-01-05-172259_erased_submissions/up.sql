-- The submissions of erased users whose events may still be in Redis or in the outbox.

create table erased_submissions (
    submission_id uuid primary key,
    tenant text collate "C" not null,
    erased_at timestamptz not null default clock_timestamp(),
    -- When their entries can be deleted from Redis. It's null once they have been.
    due_at timestamptz
);
create index erased_submissions_due on erased_submissions (due_at) where due_at is not null;
