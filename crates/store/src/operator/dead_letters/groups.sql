-- Groups dead letters by cause and actor, largest group first, as JSON for `Group`.
--
-- Placeholder `columns` has those that the dead letters of a group share.

with counted as (
    select
        {columns},
        count(*) as count,
        count(*) filter (where is_waited_for) as redrivable,
        count(*) filter (where resolved_at is null and not is_waited_for) as dismissable,
        min(created_at) as first_seen,
        max(created_at) as last_seen,
        -- There is no `max` for uuids, but there is one for arrays.
        (max(array[id]))[1] as newest_id
    from (
        {matching}
    ) l
    group by {columns}
    order by count(*) desc, {columns}
    limit 200
)

select json_build_object(
    'cause_class', cause_class,
    'boundary', boundary,
    'count', count,
    'redrivable', redrivable,
    'dismissable', dismissable,
    'first_seen', first_seen,
    'last_seen', last_seen,
    'example', (select row_to_json(l) from ({matching}) l where l.id = newest_id)
)::text
from counted
order by count desc, {columns}
