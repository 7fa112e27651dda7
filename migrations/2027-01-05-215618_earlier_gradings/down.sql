create table if not exists graded_submissions (
    submission_id uuid primary key references submissions (id) on delete cascade,
    graded_at timestamptz not null
);

insert into graded_submissions
select submission_id, graded_at from hand_ins where submission_id is not null
on conflict do nothing;

delete from hand_ins;
delete from chosen_submissions;
