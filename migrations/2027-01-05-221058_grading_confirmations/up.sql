-- The conditions for grading that a teacher has confirmed. An empty contest or course stands for none.
create table grading_confirmations (
    version_id uuid not null references problem_versions on delete cascade,
    course_id text collate "C" not null,
    contest_id text collate "C" not null,
    condition jsonb not null,
    primary key (version_id, course_id, contest_id, condition)
);

-- The version for which the hand-in's download has earned something, or for which the teacher has confirmed its zeros.
alter table hand_ins add column cleared_version uuid;
