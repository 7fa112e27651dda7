-- Counts the submissions of a problem whose current request names an older version, and returns whether the count is
-- exact. Cancelled ones and kept verdicts are left out.
--
-- `counted_max`: the most submissions that are counted exactly
-- `scanned_max`: the most requests that are scanned for an exact count; rejudged submissions keep their old requests

with scanned as materialized (
    select r.submission_id, r.generation
    from (
        select id from problem_versions
        where tenant in ({tenant}, {deleted_tenant}) and problem_id = {problem_id}
            and is_outdated(id, {tenant}, {problem_id})
        order by number desc
    ) older
    cross join lateral (select submission_id, generation from judge_requests where problem_version = older.id offset 0) r
    limit {scanned_max} + 1
)

select count(*), count(*) <= {counted_max} and (select count(*) from scanned) <= {scanned_max} as is_exact
from (
    select
    from scanned r
    cross join lateral (select * from submissions where id = r.submission_id offset 0) s
    where s.tenant = {tenant} and s.generation = r.generation and s.state <> 'cancelled' and not {is_kept}
    limit {counted_max} + 1
) counted
