-- Returns the external id that equals a text, and the users, problems and contests that contain it, closest first:
-- kind, id and name.
--
-- $1: tenant
-- $2: folded text
-- $3: the text as it was typed

(select 'external', external_id, null from submissions where tenant = $1 and external_id = $3 limit 1)
union all
(
    select kind, id, (select name from display_names n where (n.tenant, n.kind, n.id) = ($1, found.kind, found.id))
    from (
        select kind, id, octet_length(search_text) as size
        from names
        where tenant = $1 and kind <> 'language' and strpos(search_text, $2) > 0
        order by size, kind, id
        limit 6
    ) found
    group by kind, id
    order by min(size), kind, id
)
