drop view first_solves_now, first_accepts_now, best_scores_now, result_entries_scoped, result_entries;
drop trigger submissions_graded on submissions;
drop trigger accepted_submissions_graded on accepted_submissions;
drop trigger chosen_submissions_graded on chosen_submissions;
drop trigger problem_versions_graded on problem_versions;
drop trigger verifications_graded on verifications;
drop trigger counted_scores_scaled on counted_scores;
drop function best_result, note_changed_evidence, note_changed_problem, is_outdated, note_scope_scale;

create table expired_submission_times (submission_id uuid primary key, submitted_at timestamptz not null);
alter table chosen_submissions add column is_withheld boolean not null default false;
alter table chosen_submissions alter is_withheld drop default;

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

create or replace function record_accept() returns trigger language plpgsql as $$
begin
    if old.counted_verdict = 'accepted' then
        update accepted_submissions set counts = false
        where (tenant, problem_id, user_id, submitted_at, submission_id) = (old.tenant, old.problem_id, old.user_id, old.created_at, old.id);
    end if;
    if new.counted_verdict = 'accepted' and new.excluded_at is null then
        insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id)
        values (new.tenant, new.problem_id, new.user_id, new.created_at, new.id, new.contest_id, new.course_id)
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

create or replace trigger submissions_accepted
    after update of counted_verdict, excluded_at, created_at on submissions
    for each row
    when ((old.counted_verdict = 'accepted' or new.counted_verdict = 'accepted') and new.tenant not like '~shadow:%')
    execute function record_accept();

create or replace trigger submissions_scored
    after update of score, excluded_at, created_at on submissions
    for each row
    when (coalesce(old.score, new.score) is not null and new.tenant not like '~shadow:%')
    execute function record_score();

create or replace view earliest_unjudged as
with lane as (
    select 'judge:' || name as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lanes left join stream_marks m on m.destination = 'judge:' || name
)
select tenant, scope_kind, scope_id, problem_id, min(created_at) as submitted_at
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

create or replace view first_accepts_now with (security_barrier) as
select c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id, c.accepted_count,
       coalesce(a.submitted_at, c.first_accepted_at) as first_accepted_at,
       case when a.counts then a.submission_id end as submission_id,
       coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select tenant, scope_kind, scope_id, user_id, problem_id, sum(accepted_count)::integer as accepted_count,
             min(first_accepted_at) as first_accepted_at
      from (select tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at
            from first_accepts
            union all
            select tenant, scope_kind, scope_id, user_id, problem_id, accepts, case when accepts > 0 then moved_at end
            from counter_moves_scoped where accepts <> 0) parts
      where coalesce(tenant = any((select readable_tenants())::text[]), true)
      group by 1, 2, 3, 4, 5) c
left join lateral (
    select submitted_at, submission_id, counts from accepted_submissions_scoped s
    where (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id)
        = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)
    order by counts desc, submitted_at, submission_id limit 1) a on true
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);

create or replace view first_solves_now with (security_barrier) as
select a.*, coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select distinct on (1, 2, 3, 4) tenant, scope_kind, scope_id, problem_id, user_id, submission_id, submitted_at
      from accepted_submissions_scoped
      where counts and coalesce(tenant = any((select readable_tenants())::text[]), true)
      order by 1, 2, 3, 4, submitted_at, submission_id) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);
