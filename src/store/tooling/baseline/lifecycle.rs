//! The SQL of submissions' lives, set by set: what the service's own statements are measured against, and what prepares work for it.

use diesel::sql_types::{Array, BigInt, Binary, Double, Text, Uuid as SqlUuid};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::DESTINATION;
use crate::protocol::{JudgeId, SubmissionId};
use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreResult};

/// The names of some submissions and of everything that will belong to them.
#[derive(Clone, Debug)]
pub struct SubmissionSet {
    tenant: String,
    submissions: Vec<Uuid>,
    intents: Vec<Uuid>,
    attempts: Vec<Uuid>,
    events: Vec<Uuid>,
    users: Vec<String>,
    problems: Vec<String>,
}

impl SubmissionSet {
    /// `count` of them, with users and problems that repeat as they do in a contest.
    pub fn new(tenant: &str, from: usize, count: usize) -> SubmissionSet {
        let ids = || (0..count).map(|_| Uuid::now_v7()).collect::<Vec<_>>();
        let numbers = from..from + count;
        SubmissionSet {
            tenant: tenant.to_owned(),
            submissions: ids(),
            intents: ids(),
            attempts: ids(),
            events: ids(),
            users: numbers.clone().map(|number| format!("user-{}", number % 500)).collect(),
            problems: numbers.map(|number| format!("problem-{}", number / 7 % 100)).collect(),
        }
    }

    /// Each of them alone.
    pub fn singles(&self) -> Vec<SubmissionSet> {
        let one = |index: usize| SubmissionSet {
            tenant: self.tenant.clone(),
            submissions: vec![self.submissions[index]],
            intents: vec![self.intents[index]],
            attempts: vec![self.attempts[index]],
            events: vec![self.events[index]],
            users: vec![self.users[index].clone()],
            problems: vec![self.problems[index].clone()],
        };
        (0..self.submissions.len()).map(one).collect()
    }

    /// Each submission with its attempt.
    pub fn attempts(&self) -> impl Iterator<Item = (SubmissionId, JudgeId)> {
        self.submissions
            .iter()
            .zip(&self.attempts)
            .map(|(submission, attempt)| (SubmissionId(*submission), JudgeId(*attempt)))
    }
}

const SUBMITTED: &str = "
    with item as (
        select * from unnest($2::uuid[], $3::uuid[], $4::text[], $5::text[]) as item (id, event_id, user_id, problem_id)
    ), added as (
        insert into submissions (id, tenant, idempotency_key, body_hash, user_id, problem_id, lane)
        select id, $1, id::text, sha256(convert_to(id::text, 'UTF8')), user_id, problem_id, 'default' from item
    ), requests as (
        insert into judge_requests (submission_id, generation, body, case_count, cpu_time_ms, compile_time_ms)
        select id, 1, $6, 2, 1000, 10000 from item
    )
    insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause)
    select event_id, id, 1, 1, $7, 'JudgeRequested', 'submit' from item";

/// Commits the submissions, each with its request's text and its intent.
pub async fn submitted(connection: &mut AsyncPgConnection, lives: &SubmissionSet, request: &str) -> StoreResult<()> {
    command(SUBMITTED)
        .bind::<Text, _>(&lives.tenant)
        .bind::<Array<SqlUuid>, _>(&lives.submissions)
        .bind::<Array<SqlUuid>, _>(&lives.intents)
        .bind::<Array<Text>, _>(&lives.users)
        .bind::<Array<Text>, _>(&lives.problems)
        .bind::<Text, _>(request)
        .bind::<Text, _>(DESTINATION)
        .execute(connection)
        .await?;
    Ok(())
}

const SENT: &str = "
    with item as (
        select * from unnest($1::uuid[], $2::uuid[], $3::uuid[]) as item (id, event_id, judge_id)
    ), published as (
        update outbox_events set published_at = clock_timestamp(), stream_id = event_id::text where event_id = any($2)
    ), attempts as (
        insert into judge_attempts (judge_id, submission_id, generation, event_id, state, answered_at, http_status, deadline_at)
        select judge_id, id, 1, event_id, 'accepted', clock_timestamp(), 201, clock_timestamp() + interval '1 hour' from item
    )
    update submissions set state = 'judging', attempts_used = 1, updated_at = clock_timestamp() where id = any($1)";

/// Commits that the intents were published, and an attempt of each.
pub async fn sent(connection: &mut AsyncPgConnection, lives: &SubmissionSet) -> StoreResult<()> {
    command(SENT)
        .bind::<Array<SqlUuid>, _>(&lives.submissions)
        .bind::<Array<SqlUuid>, _>(&lives.intents)
        .bind::<Array<SqlUuid>, _>(&lives.attempts)
        .execute(connection)
        .await?;
    Ok(())
}

const APPLIED: &str = "
    with item as (
        select * from unnest($2::uuid[], $3::uuid[], $4::uuid[], $5::text[], $6::text[])
            as item (id, judge_id, event_id, user_id, problem_id)
    ), inbox as (
        insert into processed_events (consumer_name, event_id) select 'judge-relay', judge_id from item
    ), ended as (
        update judge_attempts set state = 'finished', finished_at = clock_timestamp(), finish_hash = sha256($7)
        where judge_id = any($3)
    ), kept as (
        insert into results (id, judge_id, submission_id, generation, disposition, body, body_hash, report, via, received_at)
        select gen_random_uuid(), judge_id, id, 1, 'applied', $7, sha256($7), convert_from($7, 'UTF8')::jsonb, 'callback',
               clock_timestamp()
        from item
    ), judged as (
        update submissions s
        set state = 'judged', verdict = 'accepted', counted_verdict = 'accepted', verdict_generation = 1,
            verdict_judge_id = item.judge_id, time_max_ms = 15, time_total_ms = 30, memory_max_bytes = 3518464,
            judged_at = clock_timestamp(), updated_at = clock_timestamp(), last_sequence = 2
        from item where s.id = item.id
    ), events as (
        insert into outbox_events (event_id, aggregate_id, aggregate_sequence, generation, destination, event_type, cause,
                                   payload)
        select event_id, id, 2, 1, $8, 'SubmissionJudged', 'verdict',
               jsonb_build_object('tenant', $1, 'submission_id', id, 'user_id', user_id, 'problem_id', problem_id,
                                  'generation', 1, 'sequence', 2, 'verdict', 'accepted', 'time_max_ms', 15)
        from item
    ), firsts as (
        insert into first_accepts as f (tenant, scope_kind, scope_id, user_id, problem_id, accepted_count)
        select $1, 'all', '', user_id, problem_id, count(*) from item group by 4, 5 order by 4, 5
        on conflict (tenant, scope_kind, scope_id, user_id, problem_id) do update
        set accepted_count = f.accepted_count + excluded.accepted_count
        returning f.user_id, (f.xmax = 0)::int as is_new
    ), solved as (
        select user_id, sum(is_new) as accepts from firsts group by 1
    ), users as (
        insert into user_stats as u (tenant, user_id, submits, accepts)
        select $1, item.user_id, count(*), max(solved.accepts) from item join solved using (user_id) group by 2 order by 2
        on conflict (tenant, user_id) do update
        set submits = u.submits + excluded.submits, accepts = u.accepts + excluded.accepts
    )
    insert into problem_stats as p (tenant, problem_id, submits, accepts)
    select $1, problem_id, count(*), count(*) from item group by 2 order by 2
    on conflict (tenant, problem_id) do update
    set submits = p.submits + excluded.submits, accepts = p.accepts + excluded.accepts";

/// Commits a verdict for each: inbox, attempt, result, submission, event, counters.
pub async fn applied(connection: &mut AsyncPgConnection, lives: &SubmissionSet, finish: &[u8]) -> StoreResult<()> {
    command(APPLIED)
        .bind::<Text, _>(&lives.tenant)
        .bind::<Array<SqlUuid>, _>(&lives.submissions)
        .bind::<Array<SqlUuid>, _>(&lives.attempts)
        .bind::<Array<SqlUuid>, _>(&lives.events)
        .bind::<Array<Text>, _>(&lives.users)
        .bind::<Array<Text>, _>(&lives.problems)
        .bind::<Binary, _>(finish)
        .bind::<Text, _>(DESTINATION)
        .execute(connection)
        .await?;
    Ok(())
}

/// Commits that the events were published.
pub async fn publish_events(connection: &mut AsyncPgConnection, lives: &SubmissionSet) -> StoreResult<()> {
    let sql = "update outbox_events set published_at = clock_timestamp(), stream_id = event_id::text where event_id = any($1)";
    command(sql).bind::<Array<SqlUuid>, _>(&lives.events).execute(connection).await?;
    Ok(())
}

/// Commits that every event was published, where no service does that.
pub async fn publish_all_events(pool: &Pool) -> StoreResult<()> {
    let sql = "update outbox_events set published_at = clock_timestamp(), stream_id = event_id::text
               where published_at is null and event_type = 'SubmissionJudged'";
    command(sql).execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Results that waited in Redis before they took effect.
pub async fn buffered_results(pool: &Pool) -> StoreResult<i64> {
    Ok(statement::<BigInt>("select count(*) from results where via = 'stream'")
        .get_result(&mut pool.get().await?)
        .await?)
}

/// How many attempts of a tenant were answered, and the seconds from the beginning of the first to the answer of the last.
pub async fn dispatched(pool: &Pool, tenant: &str) -> StoreResult<(i64, f64)> {
    let sql =
        "select count(a.answered_at), coalesce(extract(epoch from max(a.answered_at) - min(a.started_at))::float8, 0)
               from judge_attempts a join submissions s on s.id = a.submission_id where s.tenant = $1";
    Ok(statement::<(BigInt, Double)>(sql).bind::<Text, _>(tenant).get_result(&mut pool.get().await?).await?)
}

/// When the submissions of a tenant were made and judged.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Judged {
    /// Submissions that have a verdict.
    pub judged: i64,
    /// From the first submission to the last verdict, seconds.
    pub seconds: f64,
    /// From the first submission to the last, seconds.
    pub intake_seconds: f64,
    /// Submission to verdict, milliseconds.
    pub p50_ms: f64,
    /// The same, the slowest of a hundred.
    pub p99_ms: f64,
}

/// The submissions of a tenant from the id `first` on, by PostgreSQL's clock.
pub async fn judged(pool: &Pool, tenant: &str, first: Uuid) -> StoreResult<Judged> {
    let sql = "
        select count(judged_at),
               coalesce(extract(epoch from max(judged_at) - min(created_at))::float8, 0),
               coalesce(extract(epoch from max(created_at) - min(created_at))::float8, 0),
               coalesce(percentile_cont(0.5) within group (order by ms), 0)::float8,
               coalesce(percentile_cont(0.99) within group (order by ms), 0)::float8
        from (select created_at, judged_at, extract(epoch from judged_at - created_at)::float8 * 1000 as ms
              from submissions where tenant = $1 and id >= $2) s";
    let (judged, seconds, intake_seconds, p50_ms, p99_ms) = statement::<(BigInt, Double, Double, Double, Double)>(sql)
        .bind::<Text, _>(tenant)
        .bind::<SqlUuid, _>(first)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(Judged { judged, seconds, intake_seconds, p50_ms, p99_ms })
}
