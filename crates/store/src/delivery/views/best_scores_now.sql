-- Public. Each user's result for each problem and scope, on the problem's current scale, with the earliest submission
-- by which they reached it. `reports/result_table/cells.sql` applies the same rules.

create or replace view best_scores_now with (security_barrier) as
select
    best.tenant, best.scope_kind, best.scope_id, best.problem_id, best.user_id,
    case
        when scale.goes_by_groups then by_groups.score
        when scale.max_score <> best.max_score then trim_scale(round(best.share * scale.max_score, 6))
        else best.score
    end as score,
    coalesce(scale.max_score, best.max_score) as max_score,
    coalesce(by_groups.submission_id, best.submission_id) as submission_id,
    coalesce(by_groups.submitted_at, best.submitted_at) as submitted_at
from (
    select distinct on (tenant, scope_kind, scope_id, problem_id, user_id)
        tenant, scope_kind, scope_id, problem_id, user_id, score, max_score, submission_id, submitted_at,
        coalesce(score / nullif(max_score, 0), 0) as share
    from (
        -- Each kind of scope is a branch of its own, so that it can use its index.
        select
            tenant, 'all'::text collate "C" as scope_kind, ''::text collate "C" as scope_id,
            problem_id, user_id, score, max_score, submission_id, submitted_at
        from counted_scores
        union all
        select tenant, 'contest', contest_id, problem_id, user_id, score, max_score, submission_id, submitted_at
        from counted_scores where contest_id is not null
        union all
        select tenant, 'course', course_id, problem_id, user_id, score, max_score, submission_id, submitted_at
        from counted_scores where course_id is not null
    ) scoped
    where coalesce(tenant = any((select readable_tenants())::text[]), true)
    order by tenant, scope_kind, scope_id, problem_id, user_id, share desc, submitted_at, submission_id
) best
left join problem_scales scale on (scale.tenant, scale.problem_id) = (best.tenant, best.problem_id)
left join lateral (
    select
        result.score,
        cell.ids[result.places[cardinality(result.places)]] as submission_id,
        cell.times[result.places[cardinality(result.places)]] as submitted_at
    from (
        select
            array_agg(submission_id) over oldest_first as ids,
            array_agg(submitted_at) over oldest_first as times,
            array_agg(score) over oldest_first as scores,
            array_agg(max_score) over oldest_first as max_scores,
            array_agg(group_scores) over oldest_first as group_scores
        from counted_scores
        where (tenant, problem_id, user_id) = (best.tenant, best.problem_id, best.user_id)
            and best.scope_id = case best.scope_kind
                when 'contest' then contest_id when 'course' then course_id else ''
            end
        window oldest_first as (
            order by submitted_at, submission_id rows between unbounded preceding and unbounded following
        )
        limit 1
    ) cell
    cross join best_by_groups(scale, cell.scores, cell.max_scores, cell.group_scores) result
    where scale.goes_by_groups
    offset 0
) by_groups on true;
