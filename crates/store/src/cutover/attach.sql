-- Stores old verdicts with the keys of shadows, and returns their outcomes as a JSON list.
--
-- `verdicts`: a JSON list of `OldVerdict`

with item as materialized (
    select given.*, k.idempotency_key as shadow_key
    from rows from (
        jsonb_to_recordset({verdicts}) as (
            idempotency_key text, external_id text, verdict text, score numeric, time_ms bigint, memory_bytes bigint,
            judged_at timestamptz
        )
    ) with ordinality as given
    left join lateral (
        -- The shadows of rejudges share the hidden tenant and the external ids, but have no row in submission_keys.
        select k.idempotency_key
        from (
            select id, idempotency_key from submissions
            where tenant = {shadows_tenant} and idempotency_key = given.idempotency_key
            union all
            select id, idempotency_key from submissions
            where tenant = {shadows_tenant} and external_id = given.external_id and given.idempotency_key is null
            offset 0
        ) s
        cross join lateral (
            select * from submission_keys where tenant = {tenant} and idempotency_key = s.idempotency_key offset 0
        ) k
        order by s.id desc
        limit 1
    ) k on true
),

-- The key exists, so this always updates. Unlike UPDATE, it locks in the given order. The last item for a key wins.
attached as (
    insert into submission_keys
        (tenant, idempotency_key, mode, old_verdict, old_score, old_time_ms, old_memory_bytes, old_judged_at)
    select distinct on (shadow_key) {tenant}, shadow_key, 'shadow', verdict, score, time_ms, memory_bytes, judged_at
    from item
    where shadow_key is not null
    order by shadow_key, ordinality desc
    on conflict (tenant, idempotency_key) do update
    set
        old_verdict = excluded.old_verdict,
        old_score = excluded.old_score,
        old_time_ms = excluded.old_time_ms,
        old_memory_bytes = excluded.old_memory_bytes,
        old_judged_at = excluded.old_judged_at
)

select to_json(array(
    select case
        when shadow_key is not null then 'attached'
        when exists (
            select from submissions where tenant = {tenant} and idempotency_key = item.idempotency_key
            union all
            select
            from submissions
            where tenant = {tenant} and external_id = item.external_id and item.idempotency_key is null
        ) then 'live'
        else 'unknown'
    end
    from item
    order by ordinality
))::text
