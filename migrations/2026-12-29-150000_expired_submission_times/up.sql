-- A score or an accept outlives its submission, but the `submitted_at` of the request is deleted with the key.
-- Retention copies that time here, so that the result still meets the same deadlines.
create table expired_submission_times (
    submission_id uuid primary key,
    submitted_at timestamptz not null
);
