-- Returns the cells of a page, in the field order of `Cell`.

select
    user_id, problem_id, score::float8, max_score::float8,
    coalesce(cardinality(places) > 1, false) as is_combined,
    times[first_accepted] as solved_at,
    ids[best] as submission_id,
    times[best] as submitted_at,
    cardinality(array_positions(are_attempts[:coalesce(best - 1, newest)], true))::bigint as attempts,
    is_unjudged,
    has_withheld and best is null as is_withheld,
    stored_ids[newest] as last_submission_id,
    best is not null and (ids[best] = any(stored_ids)) is not true as is_expired,
    case when true = any(are_chosen) then (
        select memory -> 'cell' ->> 'by_hand'
        from hand_ins
        where submission_id = any(
            case when best is null then ids else array(select ids[earner] from unnest(places || best) earner) end
        )
        order by array_position(ids, submission_id) desc
        limit 1
    ) end as teacher_grade
from (select *, coalesce(places[cardinality(places)], first_accepted) as best from ({results}) result) cell
