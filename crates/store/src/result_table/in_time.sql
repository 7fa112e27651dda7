-- Condition: a row of `submissions` meets the deadline. It may be null instead of false.
--
-- $1: tenant
-- $7: deadline (exclusive), or null
-- $9: whether the `submitted_at` of a request can meet the deadline too

(
    $7::timestamptz is null
    or created_at < $7
    or $9 and $7 > (
        select k.submitted_at from submission_keys k
        where k.tenant = $1 and k.idempotency_key = submissions.idempotency_key
    )
)
