//! What the tables hold in sum, for whoever checks a whole run: each effect counted where it was written.
//!
//! Only SELECTs, and whole scans: for demos and drills on stores of their own, not for a service under load. Nothing here decides
//! which counts must agree.

use std::collections::BTreeMap;

use diesel::sql_types::{Nullable, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::store::statement::statement;
use crate::store::{Pool, StoreError, StoreResult};

/// How far a run is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Submissions committed.
    pub submitted: i64,
    /// Those whose verdict stands.
    pub judged: i64,
    /// Those that a person must look at.
    pub parked: i64,
    /// Attempts begun; grows while anything moves.
    pub attempts: i64,
    /// Outbox rows that are still to be published.
    pub unpublished: i64,
}

/// Every count of a run, of one snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Totals {
    /// Submissions committed.
    pub submitted: i64,
    /// Those whose verdict stands.
    pub judged: i64,
    /// Those that a person must look at.
    pub parked: i64,
    /// Judged submissions by verdict.
    pub verdicts: BTreeMap<String, i64>,
    /// Outbox rows `SubmissionJudged`.
    pub judged_events: i64,
    /// Submissions that have such a row.
    pub submissions_with_judged_event: i64,
    /// Outbox rows for the `events` stream, of every type.
    pub events: i64,
    /// Outbox rows that are still to be published.
    pub unpublished: i64,
    /// Sum of `problem_stats_now.submits`.
    pub problem_submits: i64,
    /// Sum of `problem_stats_now.accepts`.
    pub problem_accepts: i64,
    /// Sum of `user_stats_now.submits`.
    pub user_submits: i64,
    /// Sum of `scope_user_stats_now.submits`, contests and courses.
    pub scope_submits: i64,
    /// What that sum must be: judged submissions whose program ran, once per contest and once per course.
    pub scope_submits_expected: i64,
    /// Attempts begun.
    pub attempts: i64,
    /// Attempts whose POST was answered 201, or not at all: the controller may have the job.
    pub attempts_at_controller: i64,
    /// Attempts that are not over.
    pub live_attempts: i64,
    /// Finishes that became a verdict.
    pub applied: i64,
    /// Finishes that said that the judge failed.
    pub system_errors: i64,
    /// Finishes that came again, the same.
    pub duplicates: i64,
    /// Finishes that came after the verdict and said something else.
    pub conflicts: i64,
    /// Finishes kept for other reasons.
    pub other_results: i64,
    /// Dead letters that nobody has resolved.
    pub open_letters: i64,
    /// Median time from commit to the first POST, milliseconds.
    pub to_post_p50_ms: Option<f64>,
    /// 99th percentile of it.
    pub to_post_p99_ms: Option<f64>,
    /// Median time from commit to the verdict, milliseconds.
    pub to_verdict_p50_ms: Option<f64>,
    /// 99th percentile of it.
    pub to_verdict_p99_ms: Option<f64>,
    /// First commit to last verdict, seconds.
    pub span_seconds: Option<f64>,
}

/// Counts how far a run is.
pub async fn progress(pool: &Pool) -> StoreResult<Progress> {
    let sql = "
        select json_build_object(
            'submitted', count(*),
            'judged', count(*) filter (where state = 'judged'),
            'parked', count(*) filter (where state = 'parked'),
            'attempts', (select count(*) from judge_attempts),
            'unpublished', (select count(*) from outbox_events where published_at is null and superseded_at is null)
        )::text from submissions";
    let text: String = statement::<Text>(sql).get_result(&mut pool.get().await?).await?;
    decoded(&text)
}

/// One statement, so that all counts are of one snapshot.
const TALLY: &str = "
    select json_build_object(
        'submitted', s.submitted, 'judged', s.judged, 'parked', s.parked,
        'verdicts', (select coalesce(json_object_agg(verdict, number), '{}') from (
            select verdict, count(*) as number from submissions where state = 'judged' group by verdict) v),
        'judged_events', o.judged_events, 'submissions_with_judged_event', o.submissions_with_judged_event,
        'events', o.events, 'unpublished', o.unpublished,
        'problem_submits', p.submits, 'problem_accepts', p.accepts,
        'user_submits', (select coalesce(sum(submits), 0) from user_stats_now),
        'scope_submits', (select coalesce(sum(submits), 0) from scope_user_stats_now),
        'scope_submits_expected', s.scope_submits_expected,
        'attempts', a.attempts, 'attempts_at_controller', a.at_controller, 'live_attempts', a.live,
        'applied', r.applied, 'system_errors', r.system_errors, 'duplicates', a.duplicates, 'conflicts', r.conflicts,
        'other_results', r.others,
        'open_letters', (select count(*) from dead_letters where resolved_at is null),
        'to_post_p50_ms', t.post[1], 'to_post_p99_ms', t.post[2],
        'to_verdict_p50_ms', s.verdict[1], 'to_verdict_p99_ms', s.verdict[2], 'span_seconds', s.span
    )::text
    from (
        select count(*) as submitted,
               count(*) filter (where state = 'judged') as judged,
               count(*) filter (where state = 'parked') as parked,
               coalesce(sum(num_nonnulls(contest_id, course_id))
                        filter (where state = 'judged' and verdict not like 'compile%'), 0) as scope_submits_expected,
               percentile_cont(array[0.5, 0.99])
                   within group (order by extract(epoch from judged_at - created_at)::float8 * 1000) as verdict,
               extract(epoch from max(judged_at) - min(created_at))::float8 as span
        from submissions
    ) s
    cross join (
        select count(*) filter (where event_type = 'SubmissionJudged') as judged_events,
               count(distinct aggregate_id) filter (where event_type = 'SubmissionJudged')
                   as submissions_with_judged_event,
               count(*) filter (where destination = 'events') as events,
               count(*) filter (where published_at is null and superseded_at is null) as unpublished
        from outbox_events
    ) o
    cross join (
        select coalesce(sum(submits), 0) as submits, coalesce(sum(accepts), 0) as accepts from problem_stats_now
    ) p
    cross join (
        select count(*) as attempts,
               count(*) filter (where http_status is null or http_status = 201) as at_controller,
               count(*) filter (where finished_at is null) as live,
               coalesce(sum(duplicate_count), 0) as duplicates
        from judge_attempts
    ) a
    cross join (
        select count(*) filter (where disposition = 'applied') as applied,
               count(*) filter (where disposition = 'system_error') as system_errors,
               count(*) filter (where disposition = 'conflicting') as conflicts,
               count(*) filter (where disposition not in ('applied', 'system_error', 'conflicting')) as others
        from results
    ) r
    cross join (
        select percentile_cont(array[0.5, 0.99]) within group (order by waited) as post from (
            select extract(epoch from min(a.started_at) - s.created_at)::float8 * 1000 as waited
            from submissions s join judge_attempts a on a.submission_id = s.id group by s.id
        ) first
    ) t";

/// Counts everything.
pub async fn read(pool: &Pool) -> StoreResult<Totals> {
    let text: String = statement::<Text>(TALLY).get_result(&mut pool.get().await?).await?;
    decoded(&text)
}

/// Every submission with its state and the verdict that stands.
pub async fn standings(pool: &Pool) -> StoreResult<Vec<(Uuid, String, Option<String>)>> {
    let sql = "select id, state, verdict from submissions";
    Ok(statement::<(SqlUuid, Text, Nullable<Text>)>(sql).load(&mut pool.get().await?).await?)
}

fn decoded<T: serde::de::DeserializeOwned>(text: &str) -> StoreResult<T> {
    serde_json::from_str(text).map_err(|error| StoreError::Refused(format!("the counts cannot be read: {error}")))
}
