-- An expression for the submission `s` and its request `r`: the milliseconds since its rejudge was requested, or null
-- if it is no rejudge. The shadow of a rejudge has its batch's id at the beginning of its key.

(1000 * extract(epoch from clock_timestamp() - coalesce(
    case when {is_hidden} and s.idempotency_key ~ '^[0-9a-f]{{8}}(-[0-9a-f]{{4}}){{3}}-[0-9a-f]{{12}}:' then (
        select created_at from rejudge_batches where id = left(s.idempotency_key, 36)::uuid
    ) end,
    (r.decided_at ->> 'rejudge')::timestamptz
)))::bigint
