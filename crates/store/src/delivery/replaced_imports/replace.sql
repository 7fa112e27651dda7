-- Excludes the imported counterparts of live submissions that have a verdict, and returns each of them with its live
-- submission and any direct exclusion that it had before. Triggers on `submissions` move the counters, the accepts and
-- the scores.

with live as materialized (
    select s.id, s.tenant, s.idempotency_key, {counterpart} as imported_id
    from submissions s
    where s.id = any({ids}) and s.verdict is not null
),

excluded_imports as (
    update submissions s
    set
        excluded_at = coalesce(s.excluded_at, clock_timestamp()),
        exclusion_reason = coalesce(s.exclusion_reason, 'replaced by the live submission ' || live.id),
        is_disqualified = false,
        -- If it's being rejudged, it returns to its previous state, as after a cancellation.
        state = case when s.verdict_generation is null then 'cancelled' else 'judged' end,
        generation = coalesce(s.verdict_generation, s.generation),
        updated_at = clock_timestamp()
    from live
    where s.id = any(array(select imported_id from live)) and s.id = live.imported_id
    returning s.id, s.created_at, live.id as live_id, live.tenant, live.idempotency_key
),

marked as (
    update imported_submissions set is_replaced = true where submission_id = any(array(select id from excluded_imports))
),

-- The live submission takes the imported one's time, unless its request has a time of its own.
dated as (
    update submissions s
    set backdated_to = e.created_at
    from excluded_imports e
    where s.id = any({ids}) and s.id = e.live_id and e.created_at < s.created_at
        and (select submitted_at from submission_keys k where (k.tenant, k.idempotency_key) = (e.tenant, e.idempotency_key)) is null
)

select e.id, e.live_id, e.tenant, earlier.excluded_at is not null and not earlier.is_disqualified, earlier.exclusion_reason
from excluded_imports e
-- The statement's snapshot still shows the row as it was before the update.
cross join lateral (select excluded_at, is_disqualified, exclusion_reason from submissions where id = e.id offset 0) earlier
