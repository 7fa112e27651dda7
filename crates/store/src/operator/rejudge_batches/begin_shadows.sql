-- Submits shadows and marks their items. A submission that has another generation by now, or no request, is left out.
-- The key names the batch and the submission, so no submission has two shadows in a batch.
--
-- `tenant`: tenant of the shadows
-- `requests`: new requests; null keeps the current one, with the current version of an uploaded problem
-- `case_counts`: their numbers of cases; null: `judge_requests_linked` takes the three figures from the version
-- `cpu_time_ms`: their CPU limits in ms
-- `compile_time_ms`: their compile limits in ms

with item as (
    select
        s.id, s.generation, s.user_id, s.problem_id, s.external_id, s.verdict, s.score, shadow_id, event_id,
        coalesce(changed.body, old.body) as body,
        case when changed.body is null then old.case_count else given.case_count end as case_count,
        case when changed.body is null then old.cpu_time_ms else given.cpu_time_ms end as cpu_time_ms,
        case when changed.body is null then old.compile_time_ms else given.compile_time_ms end as compile_time_ms
    from (
        select *, row_number() over () as place
        from (
            select
                unnest({submissions}::uuid[]) as id, unnest({generations}::int[]) as generation,
                unnest({requests}::text[]) as body, unnest({case_counts}::int[]) as case_count,
                unnest({cpu_time_ms}::int[]) as cpu_time_ms, unnest({compile_time_ms}::int[]) as compile_time_ms,
                unnest({shadow_ids}::uuid[]) as shadow_id, unnest({intent_ids}::uuid[]) as event_id
        ) unnested
    ) given
    join submissions s on s.id = given.id and s.generation = given.generation
    join judge_requests old on old.submission_id = s.id and old.generation = s.generation
    cross join lateral (
        select coalesce(given.body, (
            {with_current_version}
        )) as body
        offset 0
    ) changed
    order by place
),

added as materialized (
    select add_submissions(
        cause => 'rejudge', ids => array_agg(shadow_id),
        event_ids => array_agg(event_id),
        tenants => array_agg({tenant}::text),
        keys => array_agg({batch}::text || ':' || id::text),
        content_hashes => null,
        external_ids => array_agg(external_id),
        user_ids => array_agg(user_id),
        problem_ids => array_agg(problem_id),
        contest_ids => null, course_ids => null, lanes => array_agg({lane}::text), requests => array_agg(body),
        case_counts => array_agg(case_count),
        cpu_times_ms => array_agg(cpu_time_ms),
        compile_times_ms => array_agg(compile_time_ms)
    ) as shadow_id
    from item
)

update rejudge_items i
set
    state = 'begun',
    generation = m.generation,
    verdict_before = m.verdict,
    score_before = m.score,
    shadow_id = m.shadow_id,
    updated_at = clock_timestamp()
from item m
join added using (shadow_id)
where {is_item}
