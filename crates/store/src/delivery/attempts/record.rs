//! Records what happens to an attempt after it is sent: the outcome of its POST, and its progress.

use std::time::Duration;

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::controller::answer::SendOutcome;
use judge_relay_protocol::controller::{Time, elapsed};
use judge_relay_protocol::flow::deferral::{BLIND_WAIT, Missing};
use judge_relay_protocol::flow::limit::Start;
use judge_relay_protocol::link::{DEFERRED, FREE_ATTEMPTS};
use judge_relay_protocol::retry::{Retry, RetryPlace};
use judge_relay_protocol::submission::AttemptState;
use judge_relay_protocol::{Generation, JudgeId, OutboxCause, SubmissionId};
use uuid::Uuid;

use super::begin::{AttemptRules, lock_submissions};
use crate::db::sql::{column, row, sql_file};
use crate::delivery::controller;
use crate::delivery::dead_letters::LANGUAGE_NOT_OFFERED;
use crate::delivery::live_status::CaseProgress;
use crate::delivery::outbox::milliseconds;
use crate::delivery::transitions::{self, BudgetChange, Park, Requeue};
use crate::{Pool, StoreResult};

/// The wait of a job after a proxy has failed, or a language has just returned.
const SHORT_WAIT: Retry = Retry::after(Duration::from_secs(5));
/// The wait of a deferred job, if the judger does not say what it lacks.
const DEFERRAL: Retry = Retry::after(BLIND_WAIT);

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
    let statement = sql_file!(
        "record_answered.sql",
        judge_ids = column(sent, |sent| sent.judge_id.0),
        states = column(sent, state),
        http_statuses = column(sent, |s| s.http_status.map(i32::from)),
        messages = column(sent, |sent| sent.outcome.message()),
        took_ms = column(sent, |sent| milliseconds(sent.took))
    );
    statement.execute(connection).await?;
    Ok(())
}

row! {
    struct ClosedAttempt {
        judge_id: Uuid,
        attempts_used: i32,
        attempts: i64,
    }
}

async fn record_failed(
    connection: &mut AsyncPgConnection,
    sent: &[&Sent],
    rules: &AttemptRules,
    random: f64,
) -> StoreResult<()> {
    let (ids, judge_ids): (Vec<Uuid>, Vec<Uuid>) = sent.iter().map(|sent| (sent.submission.0, sent.judge_id.0)).unzip();
    lock_submissions(&ids).execute(connection).await?;
    let is_refused = |sent: &Sent| {
        matches!(sent.outcome, SendOutcome::Refused(_) | SendOutcome::LanguageNotOffered(_))
            && sent.http_status == Some(400)
    };
    let has_refusal = sent.iter().any(|sent| is_refused(sent));
    let deferral = if has_refusal { deferral_after_takeover(connection).await? } else { None };
    let is_deferred = |sent: &Sent| deferral.is_some() && is_refused(sent);
    let reason = |sent: &&Sent| match sent.outcome {
        SendOutcome::Unavailable(_) | SendOutcome::Intercepted(_) | SendOutcome::Deferred(..) => "door",
        _ if is_deferred(sent) => "door",
        _ => "refused",
    };
    let statement = sql_file!(
        "record_failed.sql",
        judge_ids = &judge_ids,
        deferred = i32::from(DEFERRED),
        close_reasons = column(sent, reason),
        http_statuses = column(sent, |s| s.http_status.map(i32::from)),
        messages = column(sent, |sent| sent.outcome.message())
    );
    let closed: Vec<ClosedAttempt> = statement.load(connection).await?;
    let mut again = Vec::new();
    let mut parks = Vec::new();
    for ClosedAttempt { judge_id, attempts_used, attempts } in closed {
        let Some(sent) = sent.iter().find(|sent| sent.judge_id.0 == judge_id) else { continue };
        let submission = sent.submission.0;
        let used = attempts_used.unsigned_abs();
        let most = rules.budget.attempts_max;
        let refunded = |retry| Requeue { submission, cause: OutboxCause::NotSent, budget: BudgetChange::Refund, retry };
        match sent.outcome {
            SendOutcome::Unavailable(_) => {
                again.extend(Requeue::at_once(&[submission], OutboxCause::NotSent, BudgetChange::Refund))
            }
            SendOutcome::Deferred(_, missing) => again.push(refunded(missing.map_or(DEFERRAL, until_repair))),
            SendOutcome::Intercepted(_) if attempts <= FREE_ATTEMPTS => again.push(refunded(SHORT_WAIT)),
            SendOutcome::Failed(_) | SendOutcome::Intercepted(_) if used < most => {
                // The controller is healthy, so this request will probably fail again. Even its first retry queues
                // behind the others.
                let retry = Retry { place: RetryPlace::Behind, ..rules.retry.counted_retry(used, most, random) };
                again.push(Requeue { submission, cause: OutboxCause::NotSent, budget: BudgetChange::Keep, retry });
            }
            _ if is_deferred(sent) => again.extend(deferral.map(refunded)),
            _ => parks.push(park(sent)),
        }
    }
    transitions::forget_withdrawn(connection, &judge_ids).await?;
    transitions::requeue(connection, &again).await?;
    transitions::park(connection, &parks).await
}

fn until_repair(missing: Missing) -> Retry {
    Retry { place: RetryPlace::Deferred(missing), ..DEFERRAL }
}

/// The wait of a refused job while the active judger lacks a language of the former one, or did so a moment ago.
async fn deferral_after_takeover(connection: &mut AsyncPgConnection) -> StoreResult<Option<Retry>> {
    let (evidence, now) = controller::current_evidence(connection).await?;
    let retry = Missing::after_takeover(&evidence, now).map_or(SHORT_WAIT, until_repair);
    Ok(evidence.defers_refusals(now).then_some(retry))
}

fn park(sent: &Sent) -> Park {
    let message = sent.outcome.message().unwrap_or_default();
    let is_for_language = matches!(sent.outcome, SendOutcome::LanguageNotOffered(_));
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
    row! {
        struct Row {
            judge_id: Uuid,
            is_stored: bool,
            is_first: bool,
            sent_at: Time,
            answered_at: Time,
            last_finish_at: Time,
            now: Time,
        }
    }
    let statement = sql_file!(
        "record_progress.sql",
        judge_ids = column(progress, |row| row.judge_id.0),
        states = column(progress, |row| &*row.state),
        are_running = column(progress, |row| row.is_running),
        cases_done = column(progress, |row| Some(row.cases?.cases_done)),
        cases_total = column(progress, |row| Some(row.cases?.cases_total))
    );
    let rows: Vec<Row> = statement.load(&mut pool.get().await?).await?;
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
