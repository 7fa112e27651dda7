-- Returns what is stored about each row of a file, in their order: its earlier import, or else a submission with its
-- key or external id. The last column is the key of its shadow, which replaces the row's own.
--
-- `keys`: idempotency keys

select
    earlier.submission_id, earlier.identity_hash, earlier.result_hash, earlier.request_hash, earlier.score_hash,
    earlier.is_replaced,
    coalesce((select last_generation = 1 from submissions s where s.id = earlier.submission_id), false) as can_change,
    other.id, other.is_same, other.is_cancelled, shadow.key as shadow_key
from unnest({external_ids}::text[], {keys}::text[], {user_ids}::text[], {problem_ids}::text[])
    with ordinality as item (external_id, key, user_id, problem_id, place)
left join lateral (
    select * from imported_submissions i where i.tenant = {tenant} and i.external_id = item.external_id offset 0
) earlier
    on true
-- With another key, the shadow could still be submitted live and count again.
left join lateral (
    select s.idempotency_key as key
    from (select * from submissions where tenant = {shadows_tenant} and external_id = item.external_id offset 0) s
    where earlier.submission_id is null
        and (s.user_id, s.problem_id) = (item.user_id, item.problem_id)
        -- The shadows of rejudges have no such row.
        and exists (
            select from submission_keys k where k.tenant = {tenant} and k.idempotency_key = s.idempotency_key offset 0
        )
    order by s.idempotency_key = item.key desc, s.id desc
    limit 1
) shadow
    on true
left join lateral (
    select
        s.id,
        s.state = 'cancelled' as is_cancelled,
        (s.user_id, s.problem_id) = (item.user_id, item.problem_id)
            -- A file may have only the key.
            and (coalesce(s.external_id, item.external_id) = item.external_id or item.key = item.external_id)
            and not exists (select from imported_submissions i where i.submission_id = s.id offset 0) as is_same
    from (
        select * from submissions where tenant = {tenant} and idempotency_key = coalesce(shadow.key, item.key)
        union all
        select * from submissions where tenant = {tenant} and external_id = item.external_id
    ) s
    where earlier.submission_id is null
    order by is_cancelled, is_same desc
    limit 1
) other
    on true
order by item.place
