-- Results are compared on a problem's current scale, and a problem can add up a user's best result for each group.

-- The points of each problem's newest version that has any. Like `counted_scores`, a row outlives its source.
create table problem_scales (
    tenant text collate "C" not null,
    problem_id text collate "C" not null,
    max_score numeric not null,
    -- Both are null if a grader combines the groups.
    group_names jsonb,
    group_points numeric[],
    adds_best_groups boolean not null,
    -- Whether any earlier version had other groups or points.
    have_groups_changed boolean not null default false,
    -- If false, a submission's share of the total is all that matters, which is much cheaper to compare.
    goes_by_groups boolean not null generated always as (
        coalesce(cardinality(group_points), 0) > 1 and (adds_best_groups or have_groups_changed)
    ) stored,
    primary key (tenant, problem_id)
);

-- A version that retention has deleted may have had other groups.
insert into problem_scales (tenant, problem_id, max_score, group_names, group_points, adds_best_groups, have_groups_changed)
select distinct on (owner, problem_id)
    owner, problem_id, max_score, group_names, group_points, false,
    count(*) over (partition by owner, problem_id, group_names, group_points) < number
from problem_versions
cross join regexp_replace(tenant, '^~deleted:', '') as owner
cross join lateral (
    select
        trim_scale(sum(points)) as max_score,
        jsonb_agg(name order by place) filter (where not definition ? 'folders') as group_names,
        array_agg(points order by place) filter (where not definition ? 'folders') as group_points
    from rows from (jsonb_to_recordset(definition -> 'groups') as (name text, points numeric))
        with ordinality as one (name, points, place)
) groups
where is_scored and owner not like '~%'
order by owner, problem_id, number desc;

-- As in `submissions`, but null unless there are several groups. The next migration fills it.
alter table counted_scores add column group_scores jsonb;

create or replace function note_problem_scale() returns trigger language plpgsql as $$
begin
    insert into problem_scales as earlier (tenant, problem_id, max_score, group_names, group_points, adds_best_groups)
    select
        new.tenant, new.problem_id, trim_scale(sum(points)),
        jsonb_agg(name order by number) filter (where not new.definition ? 'folders'),
        array_agg(points order by number) filter (where not new.definition ? 'folders'),
        new.details ->> 'score_mode' is not distinct from 'max_subtask'
    from rows from (jsonb_to_recordset(new.definition -> 'groups') as (name text, points numeric))
        with ordinality as one (name, points, number)
    on conflict (tenant, problem_id) do update set
        max_score = excluded.max_score,
        group_names = excluded.group_names,
        group_points = excluded.group_points,
        adds_best_groups = excluded.adds_best_groups,
        have_groups_changed = earlier.have_groups_changed
            or (earlier.group_names, earlier.group_points)
                is distinct from (excluded.group_names, excluded.group_points);
    return null;
end
$$;

create or replace trigger problem_versions_scaled
    after insert on problem_versions
    for each row
    when (new.is_scored and new.tenant not like '~%')
    execute function note_problem_scale();

create or replace function record_score() returns trigger language plpgsql as $$
begin
    delete from counted_scores
    where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id);
    if new.score is not null and new.excluded_at is null then
        insert into counted_scores (
            tenant, problem_id, user_id, submission_id, submitted_at, contest_id, course_id, score, max_score,
            group_scores
        ) values (
            new.tenant, new.problem_id, new.user_id, new.id, new.created_at, new.contest_id, new.course_id,
            new.score, new.max_score, case when new.group_scores -> 1 is not null then new.group_scores end
        );
    end if;
    return null;
end
$$;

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
        continue when scores[place] is null;
        groups := group_scores[place];
        if jsonb_path_query_array(groups, '$[*].name') = scale.group_names then
            alone := 0;
            for number in 1 .. cardinality(points) loop
                earned := groups -> number - 1 -> 'score';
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
    end loop;

    score := trim_scale(score);
    if cardinality(places) > 1 then
        places := array(select distinct place from unnest(places) as place where place is not null order by place);
    end if;
end
$$;

grant execute on function best_by_groups(problem_scales, numeric[], numeric[], jsonb[]) to public;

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
    from counted_scores
    cross join lateral (
        values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
    ) scope (scope_kind, scope_id)
    where scope_id is not null and coalesce(tenant = any((select readable_tenants())::text[]), true)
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
