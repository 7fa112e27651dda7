-- Lists the first users of the scope, to find where a page ends.
--
-- in_scope.sql describes $1 to $5.
--
-- $6: problem id, or null
-- $7: deadline (exclusive), or null
-- $8: whether retention has deleted any verdict
-- $9: maximum number of users

(
    select distinct user_id
    from submissions
    where ($6::text is null or problem_id = $6)
        and ($7::timestamptz is null or created_at < $7)
        and state <> 'cancelled'
        and excluded_at is null
        and {in_scope}
    order by user_id
    limit $9
)
union
select user_id from ({counted}) counted where $8
order by user_id
limit $9
