-- In both tables, an empty contest or course stands for none.

-- The submission that counts for a user and problem, in place of all that the user submitted before `chosen_at`. Like
-- a score, the row outlives its submission.
create table chosen_submissions (
    tenant text collate "C" not null,
    course_id text collate "C" not null,
    contest_id text collate "C" not null,
    problem_id text collate "C" not null,
    user_id text collate "C" not null,
    -- Null if nothing could be submitted.
    submission_id uuid,
    submitted_at timestamptz not null,
    chosen_at timestamptz not null,
    is_withheld boolean not null,
    primary key (tenant, course_id, contest_id, problem_id, user_id)
);

-- What a grading keeps of each student's latest hand-in.
create table hand_ins (
    tenant text collate "C" not null,
    course_id text collate "C" not null,
    contest_id text collate "C" not null,
    problem_id text collate "C" not null,
    user_id text collate "C" not null,
    submission_id uuid references submissions (id) on delete cascade,
    graded_at timestamptz not null,
    -- JSON, as text because it may quote a NUL. Null if only an earlier release has graded the student.
    details text collate "C",
    -- The grades that we've written into gradebooks, in millionths of a point.
    written_grades bigint[] not null default '{}',
    -- The scores from which earlier releases may have written grades.
    earlier_scores jsonb not null default '[]',
    primary key (tenant, course_id, contest_id, problem_id, user_id)
);

create index hand_ins_by_submission on hand_ins (submission_id, graded_at);
