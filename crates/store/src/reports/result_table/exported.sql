-- Returns the submissions to export for each user and problem: the id of a stored one, or else its `ExpiredResult`, and
-- whether it is one of several. That's the submission that earned the result, or all those whose groups it adds up.
-- Without a result, it's the chosen submission, or else the newest. A hand-in that couldn't be submitted has none.

with exported as (
    select
        user_id, problem_id, ids[one] as id, times[one] as submitted_at, scores[one] as score,
        (ids[one] = any(stored_ids)) is true as is_stored,
        times[one] = times[first_accepted] as is_solving,
        score > 0 and cardinality(places) > 1 as is_one_of_several
    from ({results}) cell
    cross join unnest(
        case
            when score > 0 then places
            else array[coalesce(
                first_accepted,
                (
                    select number
                    from generate_subscripts(ids, 1) as number
                    order by are_chosen[number] desc, stored_ids[number] is not null desc, number desc
                    limit 1
                )
            )]
        end
    ) as one
)

select
    case when is_stored then id end as stored_id,
    case when not is_stored then json_build_object(
        'user_id', user_id,
        'user_name', (select name from display_names n where (n.tenant, n.kind, n.id) = ({tenant}, 'user', user_id)),
        'problem_id', problem_id,
        'submission_id', id,
        'submitted_at', submitted_at,
        'score', score,
        'is_accepted', is_solving is true
    )::text end as expired,
    is_one_of_several is true
from exported
order by user_id, problem_id, submitted_at desc, id desc
limit {limit}
