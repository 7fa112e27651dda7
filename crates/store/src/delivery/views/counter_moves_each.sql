-- The counter deltas that are not summed yet, one row for each. `counter_moves` has one row for each transaction.

create or replace view counter_moves_each as
select moved_at, one.*
from counter_moves m cross join lateral (
    select
        unnest(m.tenants) as tenant, unnest(m.user_ids) as user_id, unnest(m.problem_ids) as problem_id,
        unnest(m.contest_ids) as contest_id, unnest(m.course_ids) as course_id, unnest(m.submits) as submits,
        unnest(m.accepts) as accepts, unnest(m.eligible) as eligible
) one;
