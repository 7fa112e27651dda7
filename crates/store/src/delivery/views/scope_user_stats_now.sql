-- Public. The counters of each user in a contest or course, with every committed verdict. `submits` leaves out compile
-- errors, and `accepts` counts solved problems.

create or replace view scope_user_stats_now with (security_barrier) as
select tenant, scope_kind, scope_id, user_id, sum(submits)::bigint as submits, sum(accepts)::bigint as accepts
from (select tenant, scope_kind, scope_id, user_id, submits, accepts from scope_user_stats
      union all
      select tenant, scope_kind, scope_id, user_id, eligible, 0
      from counter_moves_scoped where scope_kind <> 'all' and eligible <> 0
      union all
      select tenant, scope_kind, scope_id, user_id, 0, accepts
      from counter_moves_solved where scope_kind <> 'all' and accepts <> 0) c
where coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2, 3, 4;
