-- First to solve goes by the time of submission, and follows rejudges and exclusions.

-- Accepted verdicts and the sums of the counters wait until this has committed. Submissions and reads do not.
lock table first_accepts, accepted_submissions in exclusive mode;

insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id, accepted_at)
select tenant, problem_id, user_id, created_at, id, contest_id, course_id, judged_at
from submissions where counted_verdict = 'accepted' and excluded_at is null
on conflict do nothing;

analyze accepted_submissions;

-- Each counts overall, in its contest and in its course.
create view accepted_submissions_scoped as
select tenant, scope_kind, scope_id, problem_id, user_id, submitted_at,
       case when not is_reconstructed then submission_id end as submission_id, accepted_at, counts
from accepted_submissions
cross join lateral (values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)) scope (scope_kind, scope_id)
where scope_id is not null;

-- Accepts that only the counters remember: their submission has expired (they still count), or was rejudged (their balloon stays).
insert into accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id, contest_id, course_id, accepted_at, counts,
                                  is_reconstructed)
select tenant, problem_id, user_id, f.first_accepted_at, gen_random_uuid(), case when scope_kind = 'contest' then scope_id end,
       case when scope_kind = 'course' then scope_id end, f.first_accepted_at, f.accepted_count > coalesce(known.count, 0), true
from first_accepts_now f
left join (select tenant, scope_kind, scope_id, problem_id, user_id, count(*) filter (where counts), min(accepted_at) as accepted_at
           from accepted_submissions_scoped group by 1, 2, 3, 4, 5) known using (tenant, scope_kind, scope_id, problem_id, user_id)
where f.first_accepted_at is not null
  and (f.accepted_count > coalesce(known.count, 0) or f.first_accepted_at < coalesce(known.accepted_at, 'infinity'));

-- For first_accepts.first_accepted_at: the earliest accept that counts, or else the earliest that once did. It is volatile, so it reads
-- with a new snapshot: a caller that has waited for the row's lock does not write an outdated time.
create function first_accept_time(text, text, text, text, text) returns timestamptz language plpgsql volatile as $$
begin
    return coalesce(
        (select submitted_at from accepted_submissions
         where tenant = $1 and user_id = $4 and problem_id = $5 and counts
           and $3 = case $2 when 'contest' then contest_id when 'course' then course_id else '' end
         order by submitted_at limit 1),
        (select min(submitted_at) from accepted_submissions_scoped
         where (tenant, scope_kind, scope_id, user_id, problem_id) = ($1, $2, $3, $4, $5)));
end
$$;

update first_accepts
set first_accepted_at = coalesce(first_accept_time(tenant, scope_kind, scope_id, user_id, problem_id), first_accepted_at);

-- Per problem and scope, the earliest submission that waits for a verdict. States have no index, so these are found through what holds
-- them: an intent, a live attempt or a dead letter.
create view earliest_unjudged as
with lane as (
    select 'judge:' || lane as destination, coalesce(m.settled_until, '-infinity') as settled_until
    from lane_clocks left join stream_marks m on m.destination = 'judge:' || lane
)
select tenant, scope_kind, scope_id, problem_id, min(created_at) as submitted_at
from submissions
cross join lateral (values ('all' collate "C", ''), ('contest', contest_id), ('course', course_id)) scope (scope_kind, scope_id)
where scope_id is not null and state in ('pending', 'judging', 'parked') and excluded_at is null and id = any(array(
    select aggregate_id from outbox_events where published_at is null and superseded_at is null and quarantined_at is null
    union all
    select aggregate_id from outbox_events where quarantined_at is not null
    union all
    -- The order and a limit of unknown size keep PostgreSQL on the index: it expects the mark to leave a third of all rows.
    select aggregate_id from lane cross join lateral (
        select aggregate_id from outbox_events o where o.destination = lane.destination and o.published_at >= lane.settled_until
        order by o.published_at limit (select null::bigint)) published
    union all
    select submission_id from judge_attempts where finished_at is null
    union all
    select submission_id from dead_letters where resolved_at is null))
group by 1, 2, 3, 4;

create or replace view first_accepts_now as
select c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id, c.accepted_count,
       coalesce(a.submitted_at, c.first_accepted_at) as first_accepted_at,
       case when a.counts then a.submission_id end as submission_id,
       coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select tenant, scope_kind, scope_id, user_id, problem_id, sum(accepted_count)::integer as accepted_count,
             min(first_accepted_at) as first_accepted_at
      from (select tenant, scope_kind, scope_id, user_id, problem_id, accepted_count, first_accepted_at from first_accepts
            union all
            select tenant, scope_kind, scope_id, user_id, problem_id, accepts, case when accepts > 0 then moved_at end
            from counter_moves_scoped where accepts <> 0) parts
      group by 1, 2, 3, 4, 5) c
left join lateral (
    select submitted_at, submission_id, counts from accepted_submissions_scoped s
    where (s.tenant, s.scope_kind, s.scope_id, s.user_id, s.problem_id) = (c.tenant, c.scope_kind, c.scope_id, c.user_id, c.problem_id)
    order by counts desc, submitted_at, submission_id limit 1) a on true
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);

-- Who solved each problem first.
create view first_solves_now as
select a.*, coalesce(u.submitted_at < a.submitted_at, false) as earlier_unjudged
from (select distinct on (1, 2, 3, 4) tenant, scope_kind, scope_id, problem_id, user_id, submission_id, submitted_at
      from accepted_submissions_scoped where counts order by 1, 2, 3, 4, submitted_at, submission_id) a
left join earliest_unjudged u using (tenant, scope_kind, scope_id, problem_id);

-- For notifications that must happen once: a row appears with a user's first accept of a problem, and stays.
create view balloons_now as
select tenant, scope_kind, scope_id, user_id, problem_id, min(accepted_at) as earned_at, bool_or(counts) as is_solved
from accepted_submissions_scoped where not starts_with(tenant, '~shadow:') group by 1, 2, 3, 4, 5;
