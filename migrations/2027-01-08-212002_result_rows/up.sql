-- Fills the columns of the previous migration. Existing accepts keep their places among the first solves.

update submissions s
set backdated_to = k.submitted_at
from submission_keys k
where (k.tenant, k.idempotency_key) = (s.tenant, s.idempotency_key)
    and k.submitted_at < s.created_at
    and s.backdated_to is null;

-- These are lookups by key. The statistics don't know the new times yet, so a join could take quadratic time.
update counted_scores c
set arrived_at = submitted_at, submitted_at = coalesce(
    (select backdated_to from submissions where id = c.submission_id),
    (select t.submitted_at from expired_submission_times t where t.submission_id = c.submission_id)
)
where submitted_at > coalesce(
    (select backdated_to from submissions where id = c.submission_id),
    (select t.submitted_at from expired_submission_times t where t.submission_id = c.submission_id)
);

update accepted_submissions a
set made_at = coalesce(
    (select backdated_to from submissions where id = a.submission_id),
    (select t.submitted_at from expired_submission_times t where t.submission_id = a.submission_id)
)
where submitted_at > coalesce(
    (select backdated_to from submissions where id = a.submission_id),
    (select t.submitted_at from expired_submission_times t where t.submission_id = a.submission_id)
);

insert into problem_scales (
    tenant, problem_id, scope_kind, scope_id, max_score, group_names, group_points, adds_best_groups,
    have_groups_changed, created_at
)
select
    tenant, problem_id, first.scope_kind, first.scope_id, trim_scale(first.max_score),
    coalesce(own.names, case when current.max_score = first.max_score then current.group_names end),
    coalesce(own.points, case when current.max_score = first.max_score then current.group_points end),
    current.adds_best_groups is true, current.have_groups_changed is true, first.submitted_at
from (
    select distinct on (tenant, problem_id, scope_kind, scope_id)
        tenant, problem_id, scope_kind, scope_id, max_score, group_scores, submitted_at
    from counted_scores
    cross join lateral (values ('contest', contest_id), ('course', course_id)) scope (scope_kind, scope_id)
    where scope_id is not null and max_score > 0
    order by tenant, problem_id, scope_kind, scope_id, submitted_at, submission_id
) first
left join lateral (
    select max_score, group_names, group_points, adds_best_groups, have_groups_changed
    from problem_scales p
    where (p.tenant, p.problem_id, p.scope_kind, p.scope_id) = (first.tenant, first.problem_id, 'all', '')
    offset 0
) current on true
cross join lateral (
    select jsonb_agg(name order by number) as names, array_agg(points order by number) as points
    from rows from (jsonb_to_recordset(first.group_scores) as (name text, max_score numeric))
        with ordinality as one (name, points, number)
    where current.group_names is not null
) own;

update chosen_submissions c
set released_generation = coalesce((select verdict_generation from submissions where id = c.submission_id), 0)
where not is_withheld;

insert into gradings (tenant, problem_id, course_id, contest_id)
select tenant, problem_id, course_id, contest_id from chosen_submissions
union
select tenant, problem_id, course_id, contest_id from hand_ins;

-- A mark may be stale, because only opening a grading used to update it.
insert into grading_changes (tenant, problem_id, course_id, contest_id)
select tenant, problem_id, course_id, contest_id from gradings;
