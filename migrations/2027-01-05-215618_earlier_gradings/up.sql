-- Records the hand-ins that earlier releases have graded, which only their idempotency keys tell apart. They get no
-- details, because nothing says whether their grades were withheld.

with try as materialized (
    select
        s.id, s.tenant, coalesce(s.course_id, '') as course_id, coalesce(s.contest_id, '') as contest_id, s.problem_id,
        s.user_id, s.created_at, s.verdict, s.score, s.max_score, g.graded_at,
        s.state <> 'cancelled' and s.excluded_at is null as counts
    from submissions s
    left join graded_submissions g on g.submission_id = s.id
    where s.idempotency_key like 'folder-________-____-5___-____-____________' and s.tenant not like '~%'
),

-- When each grading began.
start as materialized (
    select details ->> 'tenant' as tenant, target as problem_id, array_agg(at) as times
    from operator_actions
    where action = 'problem.grade'
    group by 1, 2
),

-- A try that no finished grading has recorded counts from its arrival.
timed as (
    select *, max(coalesce(graded_at, created_at)) over (
        partition by tenant, course_id, contest_id, problem_id, user_id
    ) as chosen_at
    from try
    where counts
),

-- The try that was graded last. Without a record of it, it's the best of those that the last grading has submitted.
chosen as (
    insert into chosen_submissions
        (tenant, course_id, contest_id, problem_id, user_id, submission_id, submitted_at, chosen_at, is_withheld)
    select distinct on (tenant, course_id, contest_id, problem_id, user_id)
        tenant, course_id, contest_id, problem_id, user_id, id, created_at, chosen_at, false
    from timed
    left join start using (tenant, problem_id)
    where graded_at = chosen_at or created_at >= coalesce(
        (select max(began_at) from unnest(times) as began_at where began_at <= chosen_at),
        chosen_at - interval '10 minutes'
    )
    order by
        tenant, course_id, contest_id, problem_id, user_id,
        (graded_at = chosen_at) is true desc, (verdict = 'accepted') is true desc, score desc nulls last, id desc
    returning *
),

-- Each verdict that may have become a grade, including those that a rejudge has replaced.
earlier as (
    select
        tenant, course_id, contest_id, problem_id, user_id,
        jsonb_agg(distinct jsonb_build_object(
            'points', past.score, 'max_points', past.max_score, 'is_solved', past.verdict = 'accepted'
        )) as scores
    from try
    cross join lateral (
        select try.verdict, try.score, try.max_score
        union all
        select payload ->> 'verdict', (payload ->> 'score')::numeric, (payload ->> 'max_score')::numeric
        from outbox_events
        where aggregate_id = try.id and event_type = 'SubmissionJudged'
        union all
        select verdict_before, score_before, try.max_score from rejudge_items where submission_id = try.id
    ) past
    where (counts or graded_at is not null) and past.verdict is not null
    group by tenant, course_id, contest_id, problem_id, user_id
)

insert into hand_ins (tenant, course_id, contest_id, problem_id, user_id, submission_id, graded_at, earlier_scores)
select tenant, course_id, contest_id, problem_id, user_id, submission_id, chosen_at, scores
from chosen
join earlier using (tenant, course_id, contest_id, problem_id, user_id);

do $$
begin
    drop table graded_submissions;
exception when dependent_objects_still_exist then
    perform set_config('judge_relay.warnings', concat(
        current_setting('judge_relay.warnings', true),
        E'table graded_submissions is obsolete. It stays, because one of your objects depends on it\n'), true);
end
$$;
