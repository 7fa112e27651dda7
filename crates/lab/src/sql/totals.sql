-- Returns all counts of a run from one snapshot, as JSON for `Totals`.

select json_build_object(
    'submitted', s.submitted,
    'judged', s.judged,
    'parked', s.parked,
    'verdicts', (
        select coalesce(json_object_agg(verdict, number), '{{}}')
        from (
            select verdict, count(*) as number
            from submissions
            where state = 'judged'
            group by verdict
        ) v
    ),
    'judged_events', o.judged_events,
    'submissions_with_judged_event', o.submissions_with_judged_event,
    'events', o.events,
    'unpublished', o.unpublished,
    'problem_submits', p.submits,
    'problem_accepts', p.accepts,
    'user_submits', (select coalesce(sum(submits), 0) from user_stats_now),
    'scope_submits', (select coalesce(sum(submits), 0) from scope_user_stats_now),
    'scope_submits_expected', s.scope_submits_expected,
    'attempts', a.attempts,
    'attempts_at_controller', a.at_controller,
    'live_attempts', a.live,
    'applied', r.applied,
    'system_errors', r.system_errors,
    'duplicates', a.duplicates,
    'conflicts', r.conflicts,
    'other_results', r.others,
    'open_letters', (select count(*) from dead_letters where resolved_at is null),
    'to_post_p50_ms', t.post[1],
    'to_post_p99_ms', t.post[2],
    'to_verdict_p50_ms', s.verdict[1],
    'to_verdict_p99_ms', s.verdict[2],
    'span_seconds', s.span
)::text
from (
    select
        count(*) as submitted,
        count(*) filter (where state = 'judged') as judged,
        count(*) filter (where state = 'parked') as parked,
        coalesce(
            sum(num_nonnulls(contest_id, course_id)) filter (where state = 'judged' and verdict not like 'compile%'),
            0
        ) as scope_submits_expected,
        percentile_cont(array[0.5, 0.99]) within group (
            order by extract(epoch from judged_at - created_at)::float8 * 1000
        ) as verdict,
        extract(epoch from max(judged_at) - min(created_at))::float8 as span
    from submissions
) s
cross join (
    select
        count(*) filter (where event_type = 'SubmissionJudged') as judged_events,
        count(distinct aggregate_id) filter (where event_type = 'SubmissionJudged') as submissions_with_judged_event,
        count(*) filter (where destination = 'events') as events,
        count(*) filter (where published_at is null and superseded_at is null) as unpublished
    from outbox_events
) o
cross join (
    select coalesce(sum(submits), 0) as submits, coalesce(sum(accepts), 0) as accepts
    from problem_stats_now
) p
cross join (
    select
        count(*) as attempts,
        count(*) filter (where http_status is null or http_status = 201) as at_controller,
        count(*) filter (where finished_at is null) as live,
        coalesce(sum(duplicate_count), 0) as duplicates
    from judge_attempts
) a
cross join (
    select
        count(*) filter (where disposition = 'applied') as applied,
        count(*) filter (where disposition = 'system_error') as system_errors,
        count(*) filter (where disposition = 'conflicting') as conflicts,
        count(*) filter (where disposition not in ('applied', 'system_error', 'conflicting')) as others
    from results
) r
cross join (
    select percentile_cont(array[0.5, 0.99]) within group (order by waited) as post
    from (
        select extract(epoch from min(a.started_at) - s.created_at)::float8 * 1000 as waited
        from submissions s
        join judge_attempts a on a.submission_id = s.id
        group by s.id
    ) first
) t
