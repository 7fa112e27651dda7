-- Returns a tenant's contests or courses, the one with the newest submission first: kind, id and name.
--
-- The index is read with one probe for each of them, so their submissions cost nothing. Beyond `probes_max` of them,
-- only those of the latest submissions are added.
--
-- Placeholder `column` is `contest_id` or `course_id`.

with recursive probed (scope, newest) as (
    (
        select {column}, id from submissions
        where tenant = {tenant} and {column} is not null
        order by {column}, id desc
        limit 1
    )
    union all
    select following.*
    from probed
    cross join lateral (
        select {column}, id from submissions
        where tenant = {tenant} and {column} > probed.scope
        order by {column}, id desc
        limit 1
    ) following
),

found as (
    (select scope, newest from probed limit {probes_max})
    union all
    (select {column}, id from submissions where tenant = any(array[{tenant}]) order by tenant, id desc limit 1000)
)

select
    {kind} as kind, scope as id,
    (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, {kind}, scope)) as name
from (select distinct on (scope) scope, newest from found where scope is not null order by scope, newest desc) scopes
order by newest desc
