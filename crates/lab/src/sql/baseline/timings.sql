-- Returns the number of verdicts and their timings, in the field order of `Judged`.
--
-- `first`: lowest submission id

select
    count(judged_at),
    coalesce(extract(epoch from max(judged_at) - min(created_at))::float8, 0),
    coalesce(extract(epoch from max(created_at) - min(created_at))::float8, 0),
    coalesce(percentile_cont(0.5) within group (order by ms), 0)::float8,
    coalesce(percentile_cont(0.99) within group (order by ms), 0)::float8
from (
    select created_at, judged_at, extract(epoch from judged_at - created_at)::float8 * 1000 as ms
    from submissions
    where tenant = {tenant} and id >= {first}
) s
