-- How a grading's last gradebook was filled in, in millionths of a point. `unscaled_points` is null if the grades were
-- converted to the maximum.
alter table gradings add column maximum bigint, add column unscaled_points bigint;

-- What a grading remembers of a student, apart from the latest hand-in.
alter table hand_ins add column memory jsonb not null default '{}';

-- A grading's other submissions for the student are the hand-ins that the stored one has replaced.
update hand_ins h
set memory = jsonb_build_object(
    'cell', jsonb_build_object(
        'written', array(select grade / 1e6::float8 from unnest(written_grades) with ordinality as w (grade, place) order by place)
    ),
    'earlier_scores', earlier_scores,
    'history', (
        select coalesce(jsonb_object_agg(s.id, 'displaced'::text), '{}')
        from (select * from submissions where tenant = h.tenant and user_id = h.user_id offset 0) s
        where s.problem_id = h.problem_id
            and coalesce(s.course_id, '') = h.course_id and coalesce(s.contest_id, '') = h.contest_id
            and starts_with(s.idempotency_key, 'folder-')
            and s.created_at < h.graded_at and s.id is distinct from h.submission_id
            -- The details name the stored hand-in's other tries. They may quote a NUL, so they can't be read as JSON.
            and strpos(coalesce(h.details, ''), s.id::text) = 0
    )
);

-- The remark about a skipped file is now stored as a whole.
update hand_ins
set details = replace(details, '"gap":{"Skipped":"', '"gap":{"Skipped":"a file of the hand-in was skipped: ')
where strpos(details, '"gap":{"Skipped":"') > 0;

alter table hand_ins drop column written_grades, drop column earlier_scores;
