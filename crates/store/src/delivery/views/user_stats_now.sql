-- Public. The counters of each user, with every committed verdict. `accepts` counts solved problems.

create or replace view user_stats_now with (security_barrier) as
select tenant, user_id, sum(submits)::bigint as submits, sum(accepts)::bigint as accepts
from (select tenant, user_id, submits, accepts from user_stats
      union all
      select tenant, user_id, submits, 0 from counter_moves_each
      union all
      select tenant, user_id, 0, accepts from counter_moves_solved where scope_kind = 'all') c
where coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2;
