-- The ranking views read a contest or course through its own index, and `best_by_groups` skips the submissions that
-- can't improve a result.

create or replace function best_by_groups(
    scale problem_scales, scores numeric[], max_scores numeric[], group_scores jsonb[],
    out score numeric, out places integer[]
) language plpgsql immutable parallel safe as $$
declare
    points constant numeric[] := scale.group_points;
    best_of_group numeric[] := array_fill(0, array[cardinality(points)]);
    place_of_group integer[] := array_fill(null::integer, array[cardinality(points)]);
    combined numeric := 0;
    alone numeric;
    groups jsonb;
    earned numeric;
begin
    for place in 1 .. cardinality(scores) loop
        continue when scores[place] is null or scores[place] = 0 and score is not null;
        groups := group_scores[place];
        if jsonb_path_query_array(groups, '$[*].name') = scale.group_names then
            alone := 0;
            for number in 1 .. cardinality(points) loop
                earned := (groups -> number - 1 -> 'score')::numeric;
                if scale.have_groups_changed then
                    -- A group that had no points has no share. It earns its new points if nothing else lost any.
                    earned := coalesce(
                        round(earned * points[number] / nullif((groups -> number - 1 -> 'max_score')::numeric, 0), 6),
                        case when scores[place] = nullif(max_scores[place], 0) then points[number] else 0 end
                    );
                end if;
                alone := alone + earned;
                if scale.adds_best_groups and earned > best_of_group[number] then
                    combined := combined + earned - best_of_group[number];
                    best_of_group[number] := earned;
                    place_of_group[number] := place;
                end if;
            end loop;
        else
            alone := coalesce(round(scores[place] * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;

        if score is null or alone > score then
            score := alone;
            places := array[place];
        end if;
        if combined > score then
            score := combined;
            places := place_of_group;
        end if;
        exit when score >= scale.max_score;
    end loop;

    score := trim_scale(score);
    if cardinality(places) > 1 then
        places := array(select distinct place from unnest(places) as place where place is not null order by place);
    end if;
end
$$;

grant execute on function best_by_groups(problem_scales, numeric[], numeric[], jsonb[]) to public;

create or replace view accepted_submissions_scoped as
with accepted as not materialized (
    select tenant, contest_id, course_id, problem_id, user_id, submitted_at,
           case when not is_reconstructed then submission_id end as submission_id, accepted_at, counts
    from accepted_submissions
)
select tenant, 'all'::text collate "C" as scope_kind, ''::text collate "C" as scope_id,
       problem_id, user_id, submitted_at, submission_id, accepted_at, counts
from accepted
union all
select tenant, 'contest', contest_id, problem_id, user_id, submitted_at, submission_id, accepted_at, counts
from accepted where contest_id is not null
union all
select tenant, 'course', course_id, problem_id, user_id, submitted_at, submission_id, accepted_at, counts
from accepted where course_id is not null;

create or replace view balloons_now with (security_barrier) as
select tenant, scope_kind, scope_id, user_id, problem_id, min(accepted_at) as earned_at, bool_or(counts) as is_solved
from (
    select tenant, 'all'::text collate "C" as scope_kind, ''::text collate "C" as scope_id,
           user_id, problem_id, accepted_at, counts, is_imported
    from accepted_submissions
    union all
    select tenant, 'contest', contest_id, user_id, problem_id, accepted_at, counts, is_imported
    from accepted_submissions where contest_id is not null
    union all
    select tenant, 'course', course_id, user_id, problem_id, accepted_at, counts, is_imported
    from accepted_submissions where course_id is not null
) scoped
where not starts_with(tenant, '~shadow:')
    and coalesce(tenant = any((select readable_tenants())::text[]), true)
group by 1, 2, 3, 4, 5
having min(accepted_at) filter (where not is_imported) = min(accepted_at);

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
