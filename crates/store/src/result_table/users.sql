-- Lists the first users of the scope, to find where a page ends. Those with only cancelled or excluded submissions
-- are among them, so that the index of a course is enough.
--
-- in_scope.sql describes $1 to $5.
--
-- $6: problem id, or null
-- $7: deadline (exclusive), or null
-- $8: whether retention has deleted any verdict
-- $9: whether the `submitted_at` of a request can meet the deadline too
-- $10: maximum number of users

(
    -- The concatenation keeps the planner from reading the whole tenant in the order of its users.
    select distinct case when coalesce($2::text, $6::text) is null then user_id else user_id || '' end as user_id
    from submissions
    where ($6::text is null or problem_id = $6)
        and {in_time}
        and {in_scope}
    order by user_id
    limit $10
)
union
select user_id from ({counted}) counted where $8
order by user_id
limit $10
