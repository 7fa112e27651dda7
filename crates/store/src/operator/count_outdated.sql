-- Counts the submissions of a problem whose current request names an older version, and returns whether the count is
-- exact. Cancelled ones are left out.
--
-- $1: tenant
-- $2: problem id
-- $3: the most submissions that are counted exactly
-- $4: the most requests that are scanned for an exact count; rejudged submissions keep their old requests

with scanned as materialized (
    select r.submission_id, r.generation
    from (
        select id from problem_versions
        where tenant in ($1, '~deleted:' || $1) and problem_id = $2
        order by number desc offset 1
    ) older
    cross join lateral (select submission_id, generation from judge_requests where problem_version = older.id offset 0) r
    limit $4 + 1
)

select count(*), count(*) <= $3 and (select count(*) from scanned) <= $4
from (
    select
    from scanned r
    cross join lateral (select tenant, generation, state from submissions where id = r.submission_id offset 0) s
    where s.tenant = $1 and s.generation = r.generation and s.state <> 'cancelled'
    limit $3 + 1
) counted
