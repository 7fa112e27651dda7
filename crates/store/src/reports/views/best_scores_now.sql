-- Public. Each user's result for each problem with points in each scope, with the earliest submission by which they
-- reached it.

create or replace view best_scores_now with (security_barrier) as
select
    cell.tenant, cell.scope_kind, cell.scope_id, cell.problem_id, cell.user_id, result.score, result.max_score,
    ids[places[cardinality(places)]] as submission_id,
    times[places[cardinality(places)]] as submitted_at,
    arrivals[places[cardinality(places)]] as arrived_at
from (
    select
        tenant, scope_kind, scope_id, problem_id, user_id,
        row_number() over cell as place,
        array_agg(id) over cell as ids,
        array_agg(submitted_at) over cell as times,
        array_agg(arrived_at) over cell as arrivals,
        array_agg(score) over cell as scores,
        array_agg(max_score) over cell as max_scores,
        array_agg(group_results) over cell as groups
    from result_entries_scoped
    where source = 'score' and stands and coalesce(tenant = any((select readable_tenants())::text[]), true)
    window cell as (
        partition by tenant, scope_kind, scope_id, user_id, problem_id
        order by submitted_at, id
        rows between unbounded preceding and unbounded following
    )
) cell
left join problem_scales scale
    on (scale.tenant, scale.problem_id, scale.scope_kind, scale.scope_id)
        = (cell.tenant, cell.problem_id, cell.scope_kind, cell.scope_id)
cross join best_result(scale, scores, max_scores, groups) result
where place < 2;
