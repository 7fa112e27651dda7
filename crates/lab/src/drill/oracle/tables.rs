//! The rules about tables, each a statement that finds what breaks it. Nothing here asks a store.

/// Each query describes the rows that violate one rule. Retention deletes old history, so the sums include the deleted
/// amounts from the table `sweeps`.
pub(super) const RULES: &[&str] = &[
    // No submitted job is lost.
    "select format('submission %s is still %s', id, state) from submissions
     where state not in ('judged', 'parked', 'cancelled')",
    "select format('submission %s has no request of its generation %s', id, generation) from submissions s
     where not exists (select 1 from judge_requests r where r.submission_id = s.id and r.generation = s.generation)
       and not exists (select from imported_submissions i where i.submission_id = s.id and i.request_hash is null)",
    "select format('submission %s has no intent of its generation %s', id, generation) from submissions s
     where swept_at is null and not (generation = 1 and exists (select from imported_submissions i where i.submission_id = s.id))
       and not exists (select 1 from outbox_events o where o.aggregate_id = s.id and o.generation = s.generation
                                                       and o.event_type = 'JudgeRequested')",
    "select format('the submit of submission %s left %s intents', aggregate_id, count(*)) from outbox_events
     where event_type = 'JudgeRequested' and cause = 'submit' group by aggregate_id having count(*) > 1",
    "select format('dead letter %s of submission %s gives no reason', id, submission_id) from dead_letters
     where cause_class = '' or message = ''",
    // Exactly the parked submissions have an open dead letter.
    "select format('submission %s is parked without an open dead letter', id) from submissions s
     where state = 'parked' and not exists (
         select 1 from dead_letters d
         where d.submission_id = s.id and d.generation = s.generation and d.resolved_at is null)",
    "select format('submission %s is judged and has an open dead letter', s.id)
     from dead_letters d join submissions s on s.id = d.submission_id
     where d.resolved_at is null and d.stream is null and s.state = 'judged'",
    // A verdict takes effect once per generation: one result, one event, and one inbox row for every effect.
    "select format('generation %s of submission %s was judged %s times', generation, submission_id, count(*))
     from results where disposition = 'applied' group by submission_id, generation having count(*) > 1",
    "select format('generation %s of submission %s has %s verdict events for %s applied results',
                   generation, id, coalesce(events, 0), coalesce(applied, 0))
     from (select submission_id as id, generation, count(*) as applied from results
           where disposition = 'applied' group by 1, 2) r
     full join (select aggregate_id as id, generation, count(*) as events from outbox_events
                where event_type = 'SubmissionJudged' group by 1, 2) e using (id, generation)
     where applied is distinct from events
       and not exists (select 1 from submissions s where s.id = coalesce(r.id, e.id) and s.swept_at is not null)",
    "select format('%s effects have %s inbox rows', effects, inbox)
     from (select count(*) + (select removed from sweeps where kind = 'effects') as effects from results
           where disposition in ('applied', 'system_error')) r,
          (select count(*) + (select removed from sweeps where kind = 'inbox') as inbox from processed_events
           where consumer_name = 'judge-relay') p
     where effects <> inbox",
    "select format('attempt %s had %s effects of one kind', judge_id, count(*)) from results
     where disposition in ('applied', 'system_error') group by judge_id, disposition having count(*) > 1",
    // The current verdict is the newest applied result, and the one that was published.
    "select format('submission %s stands at generation %s, the newest applied one is %s',
                   s.id, coalesce(s.verdict_generation, 0), coalesce(newest, 0))
     from submissions s
     left join (select submission_id, max(generation) as newest from results where disposition = 'applied' group by 1) r
         on r.submission_id = s.id
     where s.verdict_generation is distinct from newest
       and not (newest is null and s.verdict_generation = 1 and exists (select from imported_submissions i where i.submission_id = s.id))
       and not (newest is null and s.swept_at is not null and exists (select 1 from sweeps where kind = 'reports' and removed > 0))",
    "select format('submission %s stands by attempt %s, which was not applied', id, verdict_judge_id) from submissions s
     where verdict is not null and not exists (
         select 1 from results r where r.submission_id = s.id and r.generation = s.verdict_generation
                                   and r.disposition = 'applied' and r.judge_id = s.verdict_judge_id)
       and not (s.verdict_generation = 1 and exists (select from imported_submissions i where i.submission_id = s.id))
       and not (s.swept_at is not null and exists (select 1 from sweeps where kind = 'reports' and removed > 0))",
    "select format('submission %s stands as %s, consumers were told %s', s.id, s.verdict, o.payload ->> 'verdict')
     from submissions s join outbox_events o on o.aggregate_id = s.id and o.generation = s.verdict_generation
     where o.event_type = 'SubmissionJudged' and o.payload ->> 'verdict' is distinct from s.verdict",
    "select format('the last event of submission %s is %s although it is %s', s.id, last.event_type, s.state)
     from submissions s join lateral (
         select event_type, generation from outbox_events o
         where o.aggregate_id = s.id and o.destination = 'events' and o.payload -> 'change' is null
         order by aggregate_sequence desc limit 1) last on true
     where (s.state, last.event_type) not in
           (('judged', 'SubmissionJudged'), ('parked', 'SubmissionParked'), ('cancelled', 'SubmissionCancelled'))
       -- A rejudge that was cancelled leaves what was judged before it.
       and not (s.state = 'judged' and last.event_type = 'SubmissionCancelled' and last.generation > s.generation)",
    // A shadow publishes no events, and its verdict takes effect only where an operator applied it.
    "select format('event %s of shadow %s was published', event_id, aggregate_id)
     from outbox_events o join submissions s on s.id = o.aggregate_id
     where s.tenant like '~shadow:%' and o.destination = 'events' and o.published_at is not null",
    "select format('submission %s has %s applied shadows of batch %s, and %s verdicts of theirs', submission_id, applied, batch_id, verdicts)
     from (select i.submission_id, i.batch_id, count(*) filter (where i.state = 'applied') as applied,
                  count(r.id) as verdicts
           from rejudge_items i
           left join results r on r.submission_id = i.submission_id and r.generation = i.generation and r.via = 'shadow'
           where i.shadow_id is not null group by 1, 2) c
     where applied <> verdicts",
    // Nothing waits to leave PostgreSQL, and nothing waits at the controller.
    "select format('event %s of submission %s has not left', event_id, aggregate_id) from outbox_events
     where published_at is null and superseded_at is null and quarantined_at is null",
    "select format('attempt %s of submission %s is still %s', judge_id, submission_id, state) from judge_attempts
     where state in ('sending', 'accepted', 'ambiguous')",
    "select format('generation %s of submission %s has %s finished attempts', generation, submission_id, count(*))
     from judge_attempts where state = 'finished' group by submission_id, generation having count(*) > 1",
    "select format('event %s of submission %s is still leased', event_id, aggregate_id) from outbox_events
     where claim_until is not null and (published_at is not null or superseded_at is not null)",
    // Events are numbered without a gap and entered their stream in that order.
    "select format('submission %s has %s events numbered %s to %s, and says %s; %s were removed',
                   s.id, count(o), min(o.aggregate_sequence), max(o.aggregate_sequence), s.last_sequence, s.swept_sequence)
     from submissions s left join outbox_events o on o.aggregate_id = s.id and o.aggregate_sequence > s.swept_sequence
     group by s.id having count(o) <> s.last_sequence - s.swept_sequence or min(o.aggregate_sequence) <> s.swept_sequence + 1
                          or max(o.aggregate_sequence) <> s.last_sequence",
    "select format('event %s tells of %s, which is not there', event_id, aggregate_id) from outbox_events o
     where not exists (select 1 from submissions s where s.id = o.aggregate_id)
       and not exists (select 1 from erased_submissions e where e.submission_id = o.aggregate_id)",
    "select format('event %s of submission %s entered its stream before event %s', later.aggregate_sequence,
                   later.aggregate_id, earlier.aggregate_sequence)
     from outbox_events earlier
     join outbox_events later on later.aggregate_id = earlier.aggregate_id
                             and later.aggregate_sequence > earlier.aggregate_sequence
     where earlier.destination = 'events' and later.destination = 'events'
       and string_to_array(later.stream_id, '-')::bigint[] <= string_to_array(earlier.stream_id, '-')::bigint[]",
];

/// Hides shadows from a rule about counters. They are not counted, but a database of an earlier version has counters of theirs.
pub(super) fn without_shadows(rule: &str) -> String {
    let tables = [
        "submissions",
        "problem_stats_now",
        "user_stats_now",
        "scope_user_stats_now",
        "first_accepts_now",
        "first_solves_now",
    ];
    let filtered = |table, tenant| {
        format!("{table} as not materialized (select * from {table} where {tenant} not like '~shadow:%')")
    };
    let events = filtered("outbox_events", "coalesce(payload ->> 'tenant', '')");
    format!("with {}, {events} select * from ({rule}) found", tables.map(|table| filtered(table, "tenant")).join(", "))
}

/// The counters, computed again from what is counted of every submission. A missing row is as good as one of zeros. Once submissions were
/// removed as wholes, which leaves the counters as they are, only the sums can be compared.
pub(super) const COUNTERS: &[&str] = &[
    "select format('%s standing verdicts, but problems count %s, users %s, and %s submissions have a verdict event',
                   standing, problems, users, told)
     from (select count(*) + (select removed from sweeps where kind = 'verdicts') as standing from submissions
           where counted_verdict is not null and excluded_at is null) s,
          (select coalesce(sum(submits), 0) as problems from problem_stats_now) p,
          (select coalesce(sum(submits), 0) as users from user_stats_now) u,
          (select count(distinct aggregate_id) + (select removed from sweeps where kind = 'verdicts')
                  - (select count(excluded_at) from submissions where counted_verdict is not null)
                  + (select count(*) from submissions s
                     where (swept_at is not null or exists (select from imported_submissions i where i.submission_id = s.id))
                       and counted_verdict is not null and not exists (
                         select 1 from outbox_events e where e.aggregate_id = s.id and e.event_type = 'SubmissionJudged')) as told
           from outbox_events where event_type = 'SubmissionJudged') o
     where standing <> problems or standing <> users or standing <> told",
    "select format('problem %s counts (%s) for (%s)', problem_id, kept, anew) from (
         select tenant, problem_id, format('%s %s', coalesce(k.submits, 0), coalesce(k.accepts, 0)) as kept,
                format('%s %s', coalesce(a.submits, 0), coalesce(a.accepts, 0)) as anew
         from problem_stats_now k full join (
             select tenant, problem_id, count(*) as submits, count(*) filter (where counted_verdict = 'accepted') as accepts
             from submissions where counted_verdict is not null and excluded_at is null group by 1, 2) a using (tenant, problem_id)) c
     where kept <> anew and not exists (select 1 from sweeps where kind = 'submissions' and removed > 0)",
    "select format('user %s counts (%s) for (%s)', user_id, kept, anew) from (
         select tenant, user_id, format('%s %s', coalesce(k.submits, 0), coalesce(k.accepts, 0)) as kept,
                format('%s %s', coalesce(a.submits, 0), coalesce(a.accepts, 0)) as anew
         from user_stats_now k full join (
             select tenant, user_id, count(*) as submits,
                    count(distinct problem_id) filter (where counted_verdict = 'accepted') as accepts
             from submissions where counted_verdict is not null and excluded_at is null group by 1, 2) a using (tenant, user_id)) c
     where kept <> anew and not exists (select 1 from sweeps where kind = 'submissions' and removed > 0)",
    "with counted as (select * from submissions where excluded_at is null), scoped as (
         select tenant, 'contest' as scope_kind, contest_id as scope_id, user_id, problem_id, counted_verdict from counted
         union all
         select tenant, 'course', course_id, user_id, problem_id, counted_verdict from counted)
     select format('user %s counts (%s) for (%s) in %s %s', user_id, kept, anew, scope_kind, scope_id) from (
         select tenant, scope_kind, scope_id, user_id,
                format('%s %s', coalesce(k.submits, 0), coalesce(k.accepts, 0)) as kept,
                format('%s %s', coalesce(a.submits, 0), coalesce(a.accepts, 0)) as anew
         from scope_user_stats_now k full join (
             select tenant, scope_kind, scope_id, user_id,
                    count(*) filter (where counted_verdict not like 'compile\\_%') as submits,
                    count(distinct problem_id) filter (where counted_verdict = 'accepted') as accepts
             from scoped where scope_id is not null and counted_verdict is not null group by 1, 2, 3, 4) a
         using (tenant, scope_kind, scope_id, user_id)) c
     where kept <> anew and not exists (select 1 from sweeps where kind = 'submissions' and removed > 0)",
    "with counted as (
         select * from submissions where excluded_at is null
           and id not in (select id from result_entries where source = 'submission' and (is_replaced or is_withheld))
     ), scoped as (
         select tenant, 'all' as scope_kind, '' as scope_id, user_id, problem_id, counted_verdict from counted
         union all
         select tenant, 'contest', contest_id, user_id, problem_id, counted_verdict from counted
         union all
         select tenant, 'course', course_id, user_id, problem_id, counted_verdict from counted)
     select format('problem %s has %s accepted submissions of user %s in %s %s, not %s',
                   problem_id, coalesce(anew, 0), user_id, scope_kind, scope_id, coalesce(accepted_count, 0))
     from first_accepts_now full join (
         select tenant, scope_kind, scope_id, user_id, problem_id, count(*) as anew
         from scoped where scope_id is not null and counted_verdict = 'accepted' group by 1, 2, 3, 4, 5) a
     using (tenant, scope_kind, scope_id, user_id, problem_id)
     where coalesce(anew, 0) <> coalesce(accepted_count, 0)
       and not exists (select 1 from sweeps where kind = 'submissions' and removed > 0)",
    // First to solve goes by the time of submission, for each user and among all users.
    "with accepted as (
         select tenant, scope_kind, scope_id, user_id, problem_id, id, coalesce(
                    -- An accept from before an upgrade keeps its place.
                    (select submitted_at from accepted_submissions a
                     where (a.tenant, a.problem_id, a.user_id, a.submission_id) = (s.tenant, s.problem_id, s.user_id, s.id)
                       and made_at is not null),
                    backdated_to, created_at) as created_at
         from submissions s,
                lateral (values ('all', ''), ('contest', contest_id), ('course', course_id)) scope (scope_kind, scope_id)
         where scope_id is not null and counted_verdict = 'accepted' and excluded_at is null
           and id not in (select id from result_entries where source = 'submission' and (is_replaced or is_withheld))
     ), anew as (
         select tenant, scope_kind, scope_id, problem_id, coalesce('user ' || user_id, 'all users') as whose,
                (array_agg(id order by created_at, id))[1] as id, min(created_at) as at
         from accepted group by tenant, scope_kind, scope_id, problem_id, rollup (user_id)
     ), kept (tenant, scope_kind, scope_id, problem_id, whose, id, at) as (
         select tenant, scope_kind, scope_id, problem_id, 'user ' || user_id, submission_id, first_accepted_at
         from first_accepts_now where accepted_count > 0
         union all
         select tenant, scope_kind, scope_id, problem_id, 'all users', submission_id, submitted_at from first_solves_now)
     select format('the first accept of %s for problem %s in %s %s is %s of %s, not %s of %s',
                   whose, problem_id, scope_kind, scope_id, anew.id, anew.at, kept.id, kept.at)
     from anew full join kept using (tenant, scope_kind, scope_id, problem_id, whose)
     where (anew.id, anew.at) is distinct from (kept.id, kept.at)
       and not exists (select 1 from sweeps where kind = 'submissions' and removed > 0)",
];

/// Compares the verdict that a source's comment requests with the current verdict.
pub(super) const AS_ASKED: &str = "
    select format('submission %s stands as %s, its source asks for %s', s.id, s.verdict, asked) from submissions s
    join lateral (select substring(r.body from 'verdict: ([a-z_]+)') as asked from judge_requests r
                  where r.submission_id = s.id and r.generation = s.verdict_generation) r on true
    where asked is not null and s.verdict is not null and asked <> s.verdict";

/// How much there is of everything, as one row of text columns.
pub(super) const COUNTS: &str = "
    select count(*) as submissions, count(*) filter (where state = 'judged') as judged,
           count(*) filter (where state = 'parked') as parked,
           count(*) filter (where state not in ('judged', 'parked', 'cancelled')) as unfinished,
           (select coalesce(sum(extra), 0) from (
                select count(*) - 1 as extra from results where disposition = 'applied' group by submission_id, generation) r)
           + (select coalesce(sum(extra), 0) from (
                select count(*) - 1 as extra from outbox_events where event_type = 'SubmissionJudged'
                group by aggregate_id, generation) o)
           + (select greatest(coalesce(sum(submits), 0) - (select count(*) from submissions where counted_verdict is not null), 0)
              from problem_stats_now)
           + (select greatest(coalesce(sum(submits), 0) - (select count(*) from submissions where counted_verdict is not null), 0)
              from user_stats_now) as doubled,
           sum(last_generation) as generations,
           extract(epoch from max(judged_at)) as last_verdict
    from submissions";
