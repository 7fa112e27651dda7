-- Public. The counters of each problem, with every committed verdict. `problem_stats` lacks those not summed yet.

create or replace view problem_stats_now with (security_barrier) as
select tenant, problem_id, sum(submits)::bigint as submits, sum(accepts)::bigint as accepts
from (select tenant, problem_id, submits, accepts from problem_stats
      union all
      select tenant, problem_id, submits, accepts from counter_moves_each) c
where coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2;
