//! Records what happens to an attempt after it is sent: the outcome of its POST, and its progress.

use std::time::Duration;

use diesel::Queryable;
use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::controller::answer::SendOutcome;
use judge_relay_protocol::controller::limit::Start;
use judge_relay_protocol::controller::{Time, elapsed};
use judge_relay_protocol::judger_status::{UNKNOWN_LANGUAGE, UNUSED_LANGUAGE};
use judge_relay_protocol::retry::{Retry, RetryPlace};
use judge_relay_protocol::submission::AttemptState;
use judge_relay_protocol::{Generation, JudgeId, OutboxCause, SubmissionId};
use uuid::Uuid;

use super::begin::{AttemptRules, LOCK};
use crate::dead_letters::LANGUAGE_NOT_OFFERED;
use crate::live_status::CaseProgress;
use crate::outbox::milliseconds;
use crate::statement::{command, statement};
use crate::transitions::{self, BudgetChange, Park, Requeue};
use crate::{Pool, StoreResult};

/// A POST that ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sent {
    /// The attempt.
    pub judge_id: JudgeId,
    pub submission: SubmissionId,
    pub generation: Generation,
    /// How it ended.
    pub outcome: SendOutcome,
    /// The HTTP status, if one came.
    pub http_status: Option<u16>,
    /// How long it took.
    pub took: Duration,
}

/// Records the outcomes of POSTs. An attempt that a callback has already advanced is not changed.
pub async fn record(pool: &Pool, sent: &[Sent], rules: &AttemptRules, random: f64) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    let (answered, failed): (Vec<&Sent>, Vec<&Sent>) = sent.iter().partition(|sent| sent.outcome.is_in_flight());
    if !answered.is_empty() {
        record_answered(&mut connection, &answered).await?;
    }
    if !failed.is_empty() {
        connection.transaction(async |connection| record_failed(connection, &failed, rules, random).await).await?;
    }
    Ok(())
}

async fn record_answered(connection: &mut AsyncPgConnection, sent: &[&Sent]) -> StoreResult<()> {
    let state = |sent: &&Sent| match sent.outcome {
        SendOutcome::Accepted => AttemptState::Accepted.as_str(),
        _ => AttemptState::Ambiguous.as_str(),
    };
    command(include_str!("record_answered.sql"))
        .bind::<Array<SqlUuid>, _>(sent.iter().map(|sent| sent.judge_id.0).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(sent.iter().map(state).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(sent.iter().map(|s| s.http_status.map(i32::from)).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(sent.iter().map(|sent| sent.outcome.message()).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(sent.iter().map(|sent| milliseconds(sent.took)).collect::<Vec<_>>())
        .execute(connection)
        .await?;
    Ok(())
}

async fn record_failed(
    connection: &mut AsyncPgConnection,
    sent: &[&Sent],
    rules: &AttemptRules,
    random: f64,
) -> StoreResult<()> {
    let (ids, judge_ids): (Vec<Uuid>, Vec<Uuid>) = sent.iter().map(|sent| (sent.submission.0, sent.judge_id.0)).unzip();
    command(LOCK).bind::<Array<SqlUuid>, _>(ids).execute(connection).await?;
    let reason = |sent: &&Sent| if matches!(sent.outcome, SendOutcome::Unavailable(_)) { "door" } else { "refused" };
    let closed: Vec<(Uuid, i32)> = statement::<(SqlUuid, Integer)>(include_str!("record_failed.sql"))
        .bind::<Array<SqlUuid>, _>(&judge_ids)
        .bind::<Array<Text>, _>(sent.iter().map(reason).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(sent.iter().map(|s| s.http_status.map(i32::from)).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(sent.iter().map(|sent| sent.outcome.message()).collect::<Vec<_>>())
        .load(connection)
        .await?;
    let (mut again, mut parks) = (Vec::new(), Vec::new());
    for (judge_id, used) in closed {
        let Some(sent) = sent.iter().find(|sent| sent.judge_id.0 == judge_id) else { continue };
        let (submission, used, most) = (sent.submission.0, used.unsigned_abs(), rules.budget.attempts_max);
        match sent.outcome {
            SendOutcome::Unavailable(_) => {
                again.extend(Requeue::at_once(&[submission], OutboxCause::NotSent, BudgetChange::Refund))
            }
            SendOutcome::Failed(_) if used < most => {
                // The controller is healthy, so this request will probably fail again. Even its first retry queues
                // behind the others.
                let retry = Retry { place: RetryPlace::Behind, ..rules.retry.counted_retry(used, most, random) };
                again.push(Requeue { submission, cause: OutboxCause::NotSent, budget: BudgetChange::Keep, retry });
            }
            _ => parks.push(park(sent)),
        }
    }
    transitions::forget_withdrawn(connection, &judge_ids).await?;
    transitions::requeue(connection, &again).await?;
    transitions::park(connection, &parks).await
}

fn park(sent: &Sent) -> Park {
    let message = sent.outcome.message().unwrap_or_default();
    let is_for_language = message.contains(UNKNOWN_LANGUAGE) || message.contains(UNUSED_LANGUAGE);
    let (cause_class, summary) = match sent.http_status {
        Some(status) if is_for_language => (format!("refused_{status}"), LANGUAGE_NOT_OFFERED),
        Some(status) => (format!("refused_{status}"), "the judge refused the request"),
        None => ("unusable_problem".to_owned(), "no request can be made for its problem"),
    };
    Park {
        submission: sent.submission,
        generation: sent.generation,
        boundary: "JudgeDispatcher",
        cause_class,
        summary,
        message: message.to_owned(),
        event_id: None,
    }
}

/// A progress update of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AttemptProgress {
    /// The attempt.
    pub judge_id: JudgeId,
    /// The state that the judger reported.
    pub state: String,
    /// Does a judger work on it? Then the shorter running deadline starts.
    pub is_running: bool,
    /// How far the job has come, if the judge counts its cases.
    pub cases: Option<CaseProgress>,
}

/// The outcome of storing progress updates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progressed {
    /// Jobs whose first callback this was.
    pub starts: Vec<Start>,
    /// Attempts whose row was locked; their progress is not stored yet.
    pub locked: Vec<JudgeId>,
}

/// Stores the newest progress of each attempt; at most one per attempt.
pub async fn progress(pool: &Pool, progress: &[AttemptProgress]) -> StoreResult<Progressed> {
    #[derive(Queryable)]
    struct Row {
        judge_id: Uuid,
        is_stored: bool,
        is_first: bool,
        sent_at: Time,
        answered_at: Time,
        last_finish_at: Time,
        now: Time,
    }
    let rows: Vec<Row> = statement::<(SqlUuid, Bool, Bool, Timestamptz, Timestamptz, Timestamptz, Timestamptz)>(
        include_str!("record_progress.sql"),
    )
    .bind::<Array<SqlUuid>, _>(progress.iter().map(|row| row.judge_id.0).collect::<Vec<_>>())
    .bind::<Array<Text>, _>(progress.iter().map(|row| &*row.state).collect::<Vec<_>>())
    .bind::<Array<Bool>, _>(progress.iter().map(|row| row.is_running).collect::<Vec<_>>())
    .bind::<Array<Nullable<Integer>>, _>(progress.iter().map(|row| Some(row.cases?.cases_done)).collect::<Vec<_>>())
    .bind::<Array<Nullable<Integer>>, _>(progress.iter().map(|row| Some(row.cases?.cases_total)).collect::<Vec<_>>())
    .load(&mut pool.get().await?)
    .await?;
    let mut progressed = Progressed::default();
    for Row { judge_id, is_stored, is_first, sent_at, answered_at, last_finish_at, now } in rows {
        if !is_stored {
            progressed.locked.push(JudgeId(judge_id));
        } else if is_first {
            progressed.starts.push(Start {
                judge_id,
                sent_at,
                waited: elapsed(answered_at, now),
                since_finish: elapsed(last_finish_at, now),
            });
        }
    }
    Ok(progressed)
}
