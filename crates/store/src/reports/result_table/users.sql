-- Lists the first users of the scope, to find where a page ends. Those with only cancelled or excluded submissions
-- are among them, so that the index of a contest or course is enough.
--
-- `has_expired`: whether retention has deleted any verdict

(
    -- A problem has no index by user. The concatenation keeps the planner from reading the whole tenant instead.
    select distinct
        case
            when {problem_id}::text is null or coalesce({contest_id}::text, {course_id}::text) is not null then user_id
            else user_id || ''
        end as user_id
    from submissions
    where ({problem_id}::text is null or problem_id = {problem_id})
        and {in_time}
        and {in_scope}
    order by user_id
    limit {limit}
)
union
select user_id from ({counted}) counted where {has_expired}
order by user_id
limit {limit}
