-- Scans the tenant's newest submissions, and returns each id with whether it matches.
--
-- $1: tenant
-- $2: lowest id with the prefix, or null
-- $3: highest id with the prefix, or null
-- $4: search text
-- $5: only submissions with a lower id
-- $6: number of submissions to scan

select
    id,
    (
        id between $2 and $3
        or external_id = $4
        or right(id::text, 12) = lower(btrim($4, '…. '))
        or (
            select bool_or(judge_id between $2 and $3)
            from judge_attempts
            where submission_id = s.id
        )
        or (
            select bool_or(event_id between $2 and $3)
            from outbox_events
            where aggregate_id = s.id
        )
    ) is true
from submissions s
where tenant = any(array[$1]) and id < $5
order by tenant, id desc
limit $6
