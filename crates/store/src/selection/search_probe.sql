-- Returns three arrays of submission ids: the matches by external or short id, by attempt id and by event id. They can
-- belong to any tenant.
--
-- $1: tenant
-- $2: lowest id with the prefix, or null
-- $3: highest id with the prefix, or null
-- $4: search text
-- $5: maximum length of each array

select
    array(
        select id from submissions where tenant = $1 and external_id = $4
        union all
        select id from submissions where right(id::text, 12) collate "C" = lower(btrim($4, '…. '))
        limit $5
    ),
    array(
        select submission_id
        from judge_attempts
        where judge_id between $2 and $3
        order by judge_id
        limit $5
    ),
    array(
        select aggregate_id
        from outbox_events
        where event_id between $2 and $3
        order by event_id
        limit $5
    )
