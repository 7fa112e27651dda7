-- The results and the public views share one definition, which follows gradings and a submission's time. Changes that
-- may affect a stored grading are queued for a review.

lock table submissions, problem_versions;

create or replace function best_result(
    scale problem_scales, scores numeric[], max_scores numeric[], group_scores jsonb[],
    out score numeric, out max_score numeric, out places integer[]
) language plpgsql immutable parallel safe as $$
declare
    best integer;
    groups jsonb;
    -- The groups of all submissions, side by side. Each distinct set of groups has its own range in these arrays.
    sets jsonb[];
    set_starts integer[];
    best_of_group numeric[];
    place_of_group integer[];
    this_set jsonb;
    start integer;
    size integer;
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

    for place in 1 .. cardinality(scores) loop
        continue when scores[place] is null or scores[place] = 0 and score is not null;
        groups := group_scores[place];
        size := coalesce(jsonb_array_length(groups), 0);
        this_set := jsonb_path_query_array(groups, '$[*].name');
        if this_set = scale.group_names then
            this_set := 'null';
            alone := 0;
        else
            this_set := this_set || jsonb_path_query_array(groups, '$[*].max_score');
            alone := coalesce(round(scores[place] * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;
        start := set_starts[array_position(sets, this_set)];
        if start is null and size > 0 then
            start := coalesce(cardinality(best_of_group), 0);
            sets := array_append(sets, this_set);
            set_starts := set_starts || start;
            best_of_group := best_of_group || array_fill(0::numeric, array[size]);
            place_of_group := place_of_group || array_fill(null::integer, array[size]);
        end if;

        combined := 0;
        for number in 1 .. size loop
            earned := (groups -> number - 1 -> 'score')::numeric;
            if this_set = 'null' then
                if scale.have_groups_changed then
                    -- A group that had no points has no share. It earns its new points if nothing else lost any.
                    earned := coalesce(
                        round(
                            earned * scale.group_points[number] / nullif((groups -> number - 1 -> 'max_score')::numeric, 0),
                            6
                        ),
                        case when scores[place] = nullif(max_scores[place], 0) then scale.group_points[number] else 0 end
                    );
                end if;
                alone := alone + earned;
            end if;
            if scale.adds_best_groups then
                if earned > best_of_group[start + number] then
                    best_of_group[start + number] := earned;
                    place_of_group[start + number] := place;
                end if;
                combined := combined + best_of_group[start + number];
            end if;
        end loop;
        if this_set <> 'null' then
            combined := coalesce(round(combined * scale.max_score / nullif(max_scores[place], 0), 6), 0);
        end if;

        if score is null or alone > score then
            score := alone;
            places := array[place];
        end if;
        if combined > score then
            score := combined;
            places := place_of_group[start + 1 : start + size];
        end if;
        exit when score >= scale.max_score;
    end loop;

    score := trim_scale(score);
    max_score := case when score is not null then scale.max_score end;
    if cardinality(places) > 1 then
        places := array(select distinct place from unnest(places) as place where place is not null order by place);
    end if;
end
$$;

grant execute on function best_result(problem_scales, numeric[], numeric[], jsonb[]) to public;

create or replace function note_changed_evidence() returns trigger language plpgsql as $$
declare
    changed record;
begin
    if tg_op = 'DELETE' then
        changed := old;
    else
        changed := new;
    end if;
    insert into grading_changes (tenant, problem_id, course_id, contest_id)
    select tenant, problem_id, course_id, contest_id
    from gradings
    where (tenant, problem_id) = (changed.tenant, changed.problem_id)
        and (course_id in ('', changed.course_id) and contest_id in ('', changed.contest_id) or has_unchecked_driver);
    return null;
end
$$;

create or replace function note_changed_problem() returns trigger language plpgsql as $$
declare
    changed constant jsonb := to_jsonb(new);
    version constant uuid := coalesce(changed ->> 'version_id', changed ->> 'id');
begin
    insert into grading_changes (tenant, problem_id, course_id, contest_id)
    select tenant, problem_id, course_id, contest_id
    from gradings
    where (tenant, problem_id) = (select tenant, problem_id from problem_versions where id = version);
    return null;
end
$$;

create or replace function is_outdated(version uuid, tenant text, problem_id text) returns boolean
language plpgsql stable strict parallel safe as $$
begin
    return (
        select case
            when newest.id = $1 then false
            else newest.fingerprint <> (select fingerprint from problem_versions where id = $1)
        end
        from problem_versions newest
        where (newest.tenant, newest.problem_id) = ($2 collate "C", $3 collate "C")
        order by newest.number desc
        limit 1
    );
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
            coalesce(own.names, case when current.max_score = new.max_score then current.group_names end),
            coalesce(own.points, case when current.max_score = new.max_score then current.group_points end),
            current.adds_best_groups is true, current.have_groups_changed is true
        from (select) as one_row
        left join problem_scales current
            on (current.tenant, current.problem_id, current.scope_kind, current.scope_id)
                = (new.tenant, new.problem_id, 'all', '')
        cross join lateral (
            select jsonb_agg(name order by number) as names, array_agg(points order by number) as points
            from rows from (jsonb_to_recordset(new.group_scores) as (name text, max_score numeric))
                with ordinality as one (name, points, number)
            where current.group_names is not null
        ) own
        on conflict do nothing;
    end loop;
    return null;
end
$$;

create or replace function note_problem_scale() returns trigger language plpgsql as $$
declare
    is_first constant boolean := not exists (
        select from problem_scales where (tenant, problem_id, scope_kind, scope_id) = (new.tenant, new.problem_id, 'all', '')
    );
begin
    insert into problem_scales as earlier (tenant, problem_id, max_score, group_names, group_points, adds_best_groups)
    select
        new.tenant, new.problem_id, trim_scale(sum(points)),
        jsonb_agg(name order by number) filter (where not new.definition ? 'folders'),
        array_agg(points order by number) filter (where not new.definition ? 'folders'),
        new.details ->> 'score_mode' is not distinct from 'max_subtask'
    from rows from (jsonb_to_recordset(new.definition -> 'groups') as (name text, points numeric))
        with ordinality as one (name, points, number)
    on conflict (tenant, problem_id, scope_kind, scope_id) do update set
        max_score = excluded.max_score,
        group_names = excluded.group_names,
        group_points = excluded.group_points,
        adds_best_groups = excluded.adds_best_groups,
        have_groups_changed = earlier.have_groups_changed
            or (earlier.group_names, earlier.group_points)
                is distinct from (excluded.group_names, excluded.group_points);
    update problem_scales kept
    set
        have_groups_changed = current.have_groups_changed,
        adds_best_groups = case when is_first then current.adds_best_groups else kept.adds_best_groups end
    from problem_scales current
    where (current.tenant, current.problem_id, current.scope_kind, current.scope_id) = (new.tenant, new.problem_id, 'all', '')
        and (kept.tenant, kept.problem_id) = (new.tenant, new.problem_id)
        and (is_first or kept.have_groups_changed <> current.have_groups_changed);
    return null;
end
$$;

create or replace function record_accept() returns trigger language plpgsql as $$
declare
    ranked_at timestamptz := coalesce(new.backdated_to, new.created_at);
begin
    if old.counted_verdict = 'accepted' then
        update accepted_submissions set counts = false
        where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id)
            and submitted_at = any(array[old.created_at, old.backdated_to]);
    end if;
    if new.counted_verdict = 'accepted' and new.excluded_at is null then
        if new.backdated_to is not null and exists (
            select from accepted_submissions
            where (tenant, problem_id, user_id, submitted_at, submission_id) = (new.tenant, new.problem_id, new.user_id, new.created_at, new.id)
                and made_at is not null
        ) then
            ranked_at := new.created_at;
        end if;
        insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, arrived_at, submission_id, contest_id, course_id)
        values (new.tenant, new.problem_id, new.user_id, ranked_at, new.created_at, new.id, new.contest_id, new.course_id)
        on conflict (tenant, problem_id, user_id, submitted_at, submission_id) do update set counts = true;
    end if;
    return null;
end
$$;

create or replace function record_score() returns trigger language plpgsql as $$
begin
    delete from counted_scores
    where (tenant, problem_id, user_id, submission_id) = (old.tenant, old.problem_id, old.user_id, old.id);
    if new.score is not null and new.excluded_at is null then
        insert into counted_scores (
            tenant, problem_id, user_id, submission_id, submitted_at, arrived_at, contest_id, course_id,
            score, max_score, group_scores
        ) values (
            new.tenant, new.problem_id, new.user_id, new.id, coalesce(new.backdated_to, new.created_at), new.created_at,
            new.contest_id, new.course_id,
            new.score, new.max_score, case when new.group_scores -> 1 is not null then new.group_scores end
        );
    end if;
    return null;
end
$$;

create or replace trigger submissions_accepted
    after update of counted_verdict, excluded_at, created_at, backdated_to on submissions
    for each row
    when ((old.counted_verdict = 'accepted' or new.counted_verdict = 'accepted') and new.tenant not like '~shadow:%')
    execute function record_accept();

create or replace trigger submissions_scored
    after update of score, excluded_at, created_at, backdated_to on submissions
    for each row
    when (coalesce(old.score, new.score) is not null and new.tenant not like '~shadow:%')
    execute function record_score();

create or replace view earliest_unjudged as
with lane as (
    select 'judge:' || name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes left join stream_marks m on m.destination = 'judge:' || name
)
select tenant, scope_kind, scope_id, problem_id, min(coalesce(backdated_to, created_at)) as submitted_at
from submissions
cross join lateral (
    values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)
) scope (scope_kind, scope_id)
where scope_id is not null and state in ('pending', 'judging', 'parked') and excluded_at is null and id = any(array(
    select aggregate_id from outbox_events
    -- Any number of events may be held back for a consumer group.
    where destination like 'judge:%' and published_at is null and superseded_at is null and quarantined_at is null
    union all
    select aggregate_id from outbox_events where quarantined_at is not null
    union all
    -- The order and a limit of unknown size keep PostgreSQL on the index: it expects the mark to leave a third of
    -- all rows.
    select aggregate_id from lane cross join lateral (
        select aggregate_id from outbox_events o
        where o.destination = lane.destination and o.published_at >= lane.settled_until
        order by o.published_at limit (select null::bigint)) published
    union all
    select submission_id from judge_attempts where finished_at is null
    union all
    select submission_id from dead_letters where resolved_at is null))
group by 1, 2, 3, 4;

create or replace trigger counted_scores_scaled
    after insert on counted_scores
    for each row
    when (coalesce(new.contest_id, new.course_id) is not null and new.max_score > 0)
    execute function note_scope_scale();

create or replace trigger submissions_graded
    after insert or update of state, verdict, excluded_at on submissions
    for each row
    when (new.state = 'judged' and new.tenant not like '~%')
    execute function note_changed_evidence();

create or replace trigger accepted_submissions_graded
    after delete on accepted_submissions
    for each row
    execute function note_changed_evidence();

create or replace trigger chosen_submissions_graded
    after delete on chosen_submissions
    for each row
    execute function note_changed_evidence();

create or replace trigger problem_versions_graded
    after insert on problem_versions
    for each row
    execute function note_changed_problem();

create or replace trigger verifications_graded
    after update of revision on verifications
    for each row
    when (not new.is_checker_only)
    execute function note_changed_problem();

create or replace view result_entries as
select
    e.*,
    choice.submitted_at as chosen_submitted_at,
    choice.chosen_at,
    coalesce(choice.submission_id = e.id, false) as is_chosen,
    choice.submission_id is not null and choice.submission_id is distinct from e.id as is_replaced,
    coalesce(choice.is_withheld, false) as is_withheld
from (
    select
        'submission'::text as source, tenant, contest_id, course_id, problem_id, user_id, id,
        coalesce(backdated_to, created_at) as submitted_at, created_at as arrived_at, null::timestamptz as ranked_at,
        score, max_score, group_scores,
        verdict is not distinct from 'accepted' as is_accepted,
        not starts_with(verdict, 'compile_') as is_attempt,
        state <> 'judged' as is_unjudged
    from submissions
    where state <> 'cancelled' and excluded_at is null

    union all
    select
        'score', tenant, contest_id, course_id, problem_id, user_id, submission_id,
        submitted_at, coalesce(arrived_at, submitted_at), null, score, max_score, group_scores, false, false, false
    from counted_scores

    union all
    select
        'accept', tenant, contest_id, course_id, problem_id, user_id,
        case when not is_reconstructed then submission_id end,
        coalesce(made_at, submitted_at), coalesce(arrived_at, submitted_at), submitted_at, null, null, null,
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
    offset 0
) choice on true;

create or replace view result_entries_scoped as
with entry as not materialized (
    select *, not is_replaced and not is_withheld as stands from result_entries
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
        array_agg(group_scores) over cell as group_scores
    from result_entries_scoped
    where source = 'score' and stands and coalesce(tenant = any((select readable_tenants())::text[]), true)
    window cell as (
        partition by tenant, scope_kind, scope_id, problem_id, user_id
        order by submitted_at, id
        rows between unbounded preceding and unbounded following
    )
) cell
left join problem_scales scale
    on (scale.tenant, scale.problem_id, scale.scope_kind, scale.scope_id)
        = (cell.tenant, cell.problem_id, cell.scope_kind, cell.scope_id)
cross join best_result(scale, scores, max_scores, group_scores) result
where place < 2;

create or replace view first_accepts_now with (security_barrier) as
select c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id,
       case when a.overruled > 0 and a.ranked_at is null then 0 else c.accepted_count - a.overruled end as accepted_count,
       coalesce(a.ranked_at, (
           select min(submitted_at) from accepted_submissions_scoped s
           where (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id)
               = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)
       ), c.first_accepted_at) as first_accepted_at,
       a.submission_id,
       coalesce(u.submitted_at < a.ranked_at, false) as earlier_unjudged,
       a.arrived_at
from (select tenant, scope_kind, scope_id, user_id, problem_id, sum(accepted_count)::integer as accepted_count,
             min(first_accepted_at) as first_accepted_at
      from (select tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at
            from first_accepts
            union all
            select tenant, scope_kind, scope_id, user_id, problem_id, accepts, case when accepts > 0 then moved_at end
            from counter_moves_scoped where accepts <> 0) parts
      where coalesce(tenant = any((select readable_tenants())::text[]), true)
      group by 1, 2, 3, 4, 5) c
cross join lateral (
    select
        (count(*) filter (where not stands))::integer as overruled,
        min(ranked_at) filter (where stands) as ranked_at,
        min(arrived_at) filter (where stands) as arrived_at,
        (array_agg(id order by ranked_at, id) filter (where stands))[1] as submission_id
    from result_entries_scoped s
    where source = 'accept'
        and (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id)
            = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);

create or replace view first_solves_now with (security_barrier) as
select
    tenant, scope_kind, scope_id, problem_id, user_id, a.id as submission_id, a.ranked_at as submitted_at,
    coalesce(u.submitted_at < a.ranked_at, false) as earlier_unjudged, a.arrived_at
from (select distinct on (1, 2, 3, 4) tenant, scope_kind, scope_id, problem_id, user_id, id, ranked_at, arrived_at
      from result_entries_scoped
      where source = 'accept' and stands and coalesce(tenant = any((select readable_tenants())::text[]), true)
      order by 1, 2, 3, 4, ranked_at, id) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);

-- What's left of the old rules stays if an object of the user's depends on it.
alter table chosen_submissions alter is_withheld set default false;
do $$
declare
    statement text;
begin
    foreach statement in array array[
        'drop function best_by_groups',
        'drop table expired_submission_times',
        'alter table chosen_submissions drop column is_withheld',
        'alter table problem_scales drop column goes_by_groups'
    ] loop
        begin
            execute statement;
        exception when dependent_objects_still_exist then null;
        end;
    end loop;
end $$;

-- If false, a submission's share of the total is all that matters, which is much cheaper to compare.
alter table problem_scales add column if not exists goes_by_groups boolean not null generated always as (
    adds_best_groups or have_groups_changed and coalesce(cardinality(group_points), 0) > 1
) stored;
