-- Starts a new generation with its request. A submission without a request of the previous generation is left out. The
-- submission moves to the lane, and waits there like a new one. One that has no verdict yet keeps lane and place,
-- unless the named lane goes before its own. A batch takes time to reach a submission, so there it is enough to have
-- waited when the batch was created. A batch also leaves the place that a newer rejudge has given. It does move
-- cancelled submissions: nobody waits for them, and many at once would delay those who do.
--
-- `requests`: new requests; null keeps the previous one, with the current version of an uploaded problem
-- `case_counts`: their numbers of cases; null: `judge_requests_linked` takes the three figures from the version
-- `cpu_time_ms`: their CPU limits in ms
-- `compile_time_ms`: their compile limits in ms
-- `patch_parts`: without a batch, the parts that the patch replaces

with decision as materialized (
    select
        coalesce((select created_at from rejudge_batches where id = {batch}), clock_timestamp()) as at,
        coalesce((select patch_parts from rejudge_batches where id = {batch}), {patch_parts}) as parts
),

item as (
    select
        item.*,
        (
            s.verdict is null and (s.state <> 'cancelled' or {batch} is null)
            or s.verdict_generation = 1 and s.judged_at > (select at from decision)
            or s.state in ('pending', 'judging') and (
                select (decided_at ->> 'rejudge')::timestamptz from judge_requests where submission_id = s.id and generation = s.generation
            ) > (select at from decision)
        )
            and (select position from lanes where name = s.lane) <= (select position from lanes where name = {lane})
            as keeps_place
    from (
        select
            unnest({submissions}::uuid[]) as id, unnest({previous_generations}::int[]) as from_generation,
            unnest({new_generations}::int[]) as generation, unnest({requests}::text[]) as body,
            unnest({case_counts}::int[]) as case_count, unnest({cpu_time_ms}::int[]) as cpu_time_ms,
            unnest({compile_time_ms}::int[]) as compile_time_ms
    ) item
    join submissions s on s.id = item.id and s.generation = item.from_generation
    where exists (select from lanes where name = {lane})
),

request as (
    insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms, decided_at)
    select
        t.id, t.generation, coalesce(changed.body, old.body),
        case when changed.body is null then old.case_count else t.case_count end,
        case when changed.body is null then old.cpu_time_ms else t.cpu_time_ms end,
        case when changed.body is null then old.compile_time_ms else t.compile_time_ms end,
        coalesce(old.decided_at, '{{}}') || (
            select jsonb_object_agg(part, greatest((old.decided_at ->> part)::timestamptz, at))
            from decision, unnest(parts || 'rejudge'::text) as part
        )
    from item t
    join judge_requests old on old.submission_id = t.id and old.generation = t.from_generation
    join submissions s on s.id = t.id
    cross join lateral (
        select coalesce(t.body, (
            {with_current_version}
        )) as body
        offset 0
    ) changed
    returning submission_id
)

update submissions s
set
    state = 'pending',
    generation = t.generation,
    last_generation = t.generation,
    lane = case when t.keeps_place then s.lane else {lane} end
from item t
join request r on r.submission_id = t.id
where s.id = t.id and s.generation = t.from_generation
returning s.id, s.generation, t.keeps_place is true
