-- Returns the rule of a tenant, or the default, as JSON for `CutoverRule`.

select json_build_object(
    'live_from', live_from,
    'live_from_is_future', coalesce(live_from > clock_timestamp(), false),
    'contests', coalesce(contests, '{{}}'),
    'percent', coalesce(percent, 100),
    'verdict_order', coalesce(verdict_order, '{{}}'),
    'rolled_back_at', rolled_back_at
)::text
from (select) as always
left join cutover_rules on tenant = {tenant}
