-- Groups dead letters by cause and actor, largest group first, as JSON for `Group`.
--
-- Placeholder `columns` has those that the dead letters of a group share.

select json_build_object(
    'cause_class', cause_class,
    'boundary', boundary,
    'count', count(*),
    'redrivable', count(*) filter (where is_waited_for),
    'dismissable', count(*) filter (where resolved_at is null and not is_waited_for),
    'first_seen', min(created_at),
    'last_seen', max(created_at),
    'example', (array_agg(row_to_json(l) order by l.id desc))[1]
)::text
from (
    {matching}
) l
group by {columns}
order by count(*) desc, {columns}
limit 200
