-- Returns a `User` for each id or name that contains one of the `parts`.
--
-- `parts`: folded texts without ASCII punctuation, which `like` would interpret

with found as (
    select id, search_text, (select count(*) from unnest({parts}::text[]) part where strpos(search_text, part) > 0) as hits
    from (
        select id, search_text from names where (tenant, kind) = ({tenant}, 'user')
        union all
        -- The search forgets a user whose submissions have all expired.
        select user_id, upper(replace(user_id, ' ', '')) from user_stats where tenant = {tenant}
    ) users
    where search_text like any(array(select '%' || part || '%' from unnest({parts}::text[]) part))
    order by hits desc, length(search_text), id
    limit {limit}
)

select
    id as user_id,
    (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'user', found.id)) as user_name
from found
