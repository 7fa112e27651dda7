-- Scores keep their groups as arrays, because reading JSON was most of the cost of a result that goes by groups.

create type group_results as (names text, max_scores numeric[], scores numeric[], earners smallint[]);

create or replace function group_results_of(group_scores jsonb) returns group_results
language plpgsql immutable strict parallel safe as $$
declare
    results group_results := row(jsonb_path_query_array(group_scores, '$[*].name'), '{}', '{}', '{}');
    one jsonb;
begin
    for number in 1 .. jsonb_array_length(group_scores) loop
        one := group_scores -> number - 1;
        results.max_scores := results.max_scores || trim_scale((one -> 'max_score')::numeric);
        results.scores := results.scores || trim_scale((one -> 'score')::numeric);
        if results.scores[number] <> 0 or results.max_scores[number] = 0 then
            results.earners := results.earners || number::smallint;
        end if;
    end loop;
    return results;
end
$$;

alter table counted_scores add column group_results group_results;

create or replace function best_result(
    scale problem_scales, scores numeric[], max_scores numeric[], groups group_results[],
    out score numeric, out max_score numeric, out places integer[]
) language plpgsql immutable parallel safe as $$
declare
    best integer;
    scale_names text;
    -- The reader's search path may not contain the type.
    own record;
    is_rescaled boolean;
    -- The groups of all submissions, side by side. Each distinct set of groups has its own range in these arrays.
    best_of_group numeric[];
    place_of_group integer[];
    -- The scale's own set is ''.
    sets text[];
    set_starts integer[];
    set_totals numeric[];
    own_set text;
    set_number integer := 0;
    start integer;
    total numeric;
    number integer;
    best_places integer[];
    alone numeric;
    combined numeric;
    earned numeric;
begin
    if scale.goes_by_groups is not true then
        for place in 1 .. cardinality(scores) loop
            if scores[place] is not null and (
                best is null or scores[place] * coalesce(nullif(max_scores[best], 0), 1) > scores[best] * max_scores[place]
                    and scores[place] > 0
            ) then
                best := place;
            end if;
        end loop;
        if best is not null then
            max_score := coalesce(scale.max_score, max_scores[best]);
            score := case
                when max_score = max_scores[best] then scores[best]
                else trim_scale(coalesce(round(scores[best] * max_score / nullif(max_scores[best], 0), 6), 0))
            end;
            places := array[best];
        end if;
        return;
    end if;

    scale_names := scale.group_names;
    for place in 1 .. cardinality(scores) loop
        continue when scores[place] is null or scores[place] = 0 and score is not null;
        own := coalesce(groups[place], '(,{},{},{})');
        own_set := case when own.names = scale_names then '' else concat(own.names, ' ', own.max_scores) end;
        if own_set is distinct from sets[set_number] then
            set_totals[set_number] := total;
            set_number := array_position(sets, own_set);
            if set_number is null then
                sets := sets || own_set;
                set_number := cardinality(sets);
                set_starts[set_number] := coalesce(cardinality(best_of_group), 0);
                best_of_group := best_of_group || array_fill(0::numeric, array[cardinality(own.scores)]);
                place_of_group := place_of_group || array_fill(0, array[cardinality(own.scores)]);
            end if;
            start := set_starts[set_number];
            total := coalesce(set_totals[set_number], 0);
            is_rescaled := own_set = '' and scale.have_groups_changed;
        end if;

        alone := 0;
        foreach number in array own.earners loop
            earned := case
                when not is_rescaled then own.scores[number]
                -- A group that had no points has no share. It earns its new points if nothing else lost any.
                when own.max_scores[number] = 0 then
                    case when scores[place] = nullif(max_scores[place], 0) then scale.group_points[number] else 0 end
                when own.scores[number] = own.max_scores[number] then scale.group_points[number]
                else round(own.scores[number] * scale.group_points[number] / own.max_scores[number], 6)
            end;
            alone := alone + earned;
            if scale.adds_best_groups and earned > best_of_group[start + number] then
                total := total + earned - best_of_group[start + number];
                best_of_group[start + number] := earned;
                place_of_group[start + number] := place;
            end if;
        end loop;
        combined := total;
        if own_set <> '' then
            alone := coalesce(round(scores[place] * scale.max_score / nullif(max_scores[place], 0), 6), 0);
            combined := coalesce(round(total * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;

        if score is null or alone > score then
            score := alone;
            best_places := array[place];
        end if;
        if combined > score then
            score := combined;
            best_places := place_of_group[start + 1 : start + cardinality(own.scores)];
        end if;
        exit when score >= scale.max_score;
    end loop;

    score := trim_scale(score);
    max_score := case when score is not null then scale.max_score end;
    -- This sorts them and drops the repeats. A query would take longer than all of the above.
    for place in 1 .. cardinality(scores) loop
        if place = any(best_places) then
            places := places || place;
        end if;
    end loop;
end
$$;

grant execute on function best_result(problem_scales, numeric[], numeric[], group_results[]) to public;

create or replace function record_score() returns trigger language plpgsql as $$
begin
    delete from counted_scores
    where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id);
    if new.score is not null and new.excluded_at is null then
        insert into counted_scores (
            tenant, problem_id, user_id, submission_id, submitted_at, arrived_at, contest_id, course_id,
            score, max_score, group_results
        ) values (
            new.tenant, new.problem_id, new.user_id, new.id, coalesce(new.backdated_to, new.created_at), new.created_at,
            new.contest_id, new.course_id,
            new.score, new.max_score, case when new.group_scores -> 1 is not null then group_results_of(new.group_scores) end
        );
    end if;
    return null;
end
$$;

create or replace function note_scope_scale() returns trigger language plpgsql as $$
declare
    kind text;
    scope text;
begin
    foreach kind in array array['contest', 'course'] loop
        scope := case kind when 'contest' then new.contest_id else new.course_id end;
        continue when scope is null or exists (
            select from problem_scales
            where (tenant, problem_id, scope_kind, scope_id) = (new.tenant, new.problem_id, kind, scope)
        );
        insert into problem_scales (
            tenant, problem_id, scope_kind, scope_id, max_score, group_names, group_points, adds_best_groups,
            have_groups_changed
        )
        select
            new.tenant, new.problem_id, kind, scope, trim_scale(new.max_score),
            coalesce(own.names::jsonb, case when current.max_score = new.max_score then current.group_names end),
            coalesce(own.max_scores, case when current.max_score = new.max_score then current.group_points end),
            current.adds_best_groups is true, current.have_groups_changed is true
        from (select) as one_row
        left join problem_scales current
            on (current.tenant, current.problem_id, current.scope_kind, current.scope_id)
                = (new.tenant, new.problem_id, 'all', '')
        left join (select (new.group_results).*) own on current.group_names is not null
        on conflict do nothing;
    end loop;
    return null;
end
$$;

create or replace view result_entries as
select
    source, tenant, contest_id, course_id, problem_id, user_id, id, e.submitted_at, arrived_at, ranked_at,
    score, max_score, group_scores, is_accepted, is_attempt, is_unjudged,
    choice.submitted_at as chosen_submitted_at,
    choice.chosen_at,
    coalesce(choice.submission_id = e.id, false) as is_chosen,
    choice.submission_id is not null and choice.submission_id is distinct from e.id as is_replaced,
    coalesce(choice.is_withheld, false) as is_withheld,
    group_results
from (
    select
        'submission'::text as source, tenant, contest_id, course_id, problem_id, user_id, id,
        coalesce(backdated_to, created_at) as submitted_at, created_at as arrived_at, null::timestamptz as ranked_at,
        score, max_score, group_scores, null::group_results as group_results,
        verdict is not distinct from 'accepted' as is_accepted,
        not starts_with(verdict, 'compile_') as is_attempt,
        state <> 'judged' as is_unjudged
    from submissions
    where state <> 'cancelled' and excluded_at is null

    union all
    select
        'score', tenant, contest_id, course_id, problem_id, user_id, submission_id,
        submitted_at, coalesce(arrived_at, submitted_at), null, score, max_score, null, group_results,
        false, false, false
    from counted_scores

    union all
    select
        'accept', tenant, contest_id, course_id, problem_id, user_id,
        case when not is_reconstructed then submission_id end,
        coalesce(made_at, submitted_at), coalesce(arrived_at, submitted_at), submitted_at, null, null, null, null,
        true, false, false
    from accepted_submissions
    where counts
) e
-- `offset 0` keeps this a lookup by key.
left join lateral (
    select
        c.submission_id, c.submitted_at, c.chosen_at,
        c.released_generation is null or exists (
            select from submissions s where s.id = c.submission_id and s.verdict_generation <> c.released_generation
            offset 0
        ) as is_withheld
    from chosen_submissions c
    where (c.tenant, c.course_id, c.contest_id, c.problem_id, c.user_id)
            = (e.tenant, coalesce(e.course_id, ''), coalesce(e.contest_id, ''), e.problem_id, e.user_id)
        and e.submitted_at <= c.chosen_at
        -- This is checked once, and saves all lookups on a site without gradings.
        and (select exists (select from chosen_submissions))
    offset 0
) choice on true;

create or replace view result_entries_scoped as
with entry as not materialized (
    select
        source, tenant, contest_id, course_id, problem_id, user_id, id, submitted_at, arrived_at, ranked_at,
        score, max_score, group_scores, is_accepted, is_attempt, is_unjudged,
        chosen_submitted_at, chosen_at, is_chosen, is_replaced, is_withheld,
        not is_replaced and not is_withheld as stands, group_results
    from result_entries
)
select 'all'::text collate "C" as scope_kind, ''::text collate "C" as scope_id, * from entry
union all
select 'contest', contest_id, * from entry where contest_id is not null
union all
select 'course', course_id, * from entry where course_id is not null;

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

-- An object stays if somebody's own view depends on it.
do $$
begin
    drop function best_result(problem_scales, numeric[], numeric[], jsonb[]);
exception when dependent_objects_still_exist then null;
end $$;

do $$
begin
    -- The values of a dropped column would keep their room.
    update counted_scores set group_results = group_results_of(group_scores), group_scores = null
    where group_scores is not null;
    alter table counted_scores drop column group_scores;
exception when dependent_objects_still_exist then
    update counted_scores set group_results = group_results_of(group_scores) where group_scores is not null;
    perform set_config('judge_relay.warnings', concat(current_setting('judge_relay.warnings', true),
        E'column group_scores of table counted_scores is obsolete, and empty for new scores. It stays, because a view '
        'depends on it; read submissions.group_scores instead\n'), true);
end $$;

analyze counted_scores;
