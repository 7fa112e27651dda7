//! What is written down of an attempt after it was sent: how its POST ended, and its progress.

use std::time::Duration;

use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::begin::{LOCK, Rules};
use crate::protocol::controller::answer::SendOutcome;
use crate::protocol::controller::limit::Start;
use crate::protocol::controller::{Time, elapsed};
use crate::protocol::model::Cause;
use crate::protocol::retry::{Place, Retry};
use crate::protocol::submission::AttemptState;
use crate::protocol::{Generation, JudgeId, SubmissionId};
use crate::store::outbox::milliseconds;
use crate::store::statement::{command, statement};
use crate::store::transitions::{self, BudgetChange, Park, Requeue};
use crate::store::{Pool, StoreResult};

/// A POST that ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sent {
    /// Which attempt.
    pub judge_id: JudgeId,
    /// Of which submission.
    pub submission: SubmissionId,
    /// Of which generation.
    pub generation: Generation,
    /// How it ended.
    pub outcome: SendOutcome,
    /// The HTTP status, if one came.
    pub http_status: Option<u16>,
    /// How long it took.
    pub took: Duration,
}

/// Records how POSTs ended. An attempt that a callback has moved on already is left as it is.
pub async fn record(pool: &Pool, sent: &[Sent], rules: &Rules, random: f64) -> StoreResult<()> {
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

/// The rows are locked in the order in which a batch of verdicts locks them: their callbacks may come before this is written.
///
/// It does not wait for the disk: what a crash of PostgreSQL takes back says that a POST is under way, and the callback says more.
const RECORD_ANSWERED: &str = "
    with locked as materialized (
        select judge_id from judge_attempts where judge_id = any($1) and state = 'sending' order by judge_id for no key update
    )
    update judge_attempts a
    set answered_at = clock_timestamp(), state = ($2::text[])[array_position($1::uuid[], a.judge_id)],
        http_status = ($3::int[])[array_position($1::uuid[], a.judge_id)],
        answer = ($4::text[])[array_position($1::uuid[], a.judge_id)],
        answer_ms = ($5::int[])[array_position($1::uuid[], a.judge_id)]
    where a.judge_id = any(array(select judge_id from locked)) and a.state = 'sending'
      and (select set_config('synchronous_commit', 'off', true)) is not null";

async fn record_answered(connection: &mut AsyncPgConnection, sent: &[&Sent]) -> StoreResult<()> {
    let state = |sent: &&Sent| match sent.outcome {
        SendOutcome::Accepted => AttemptState::Accepted.as_str(),
        _ => AttemptState::Ambiguous.as_str(),
    };
    command(RECORD_ANSWERED)
        .bind::<Array<SqlUuid>, _>(sent.iter().map(|sent| sent.judge_id.0).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(sent.iter().map(state).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(sent.iter().map(|s| s.http_status.map(i32::from)).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(sent.iter().map(|sent| sent.outcome.message()).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(sent.iter().map(|sent| milliseconds(sent.took)).collect::<Vec<_>>())
        .execute(connection)
        .await?;
    Ok(())
}

/// Returns each closed attempt whose submission still waits for it, with the attempts that are used.
const CLOSE: &str = "
    with closed as (
        update judge_attempts a
        set state = 'closed', close_reason = r.reason, answered_at = clock_timestamp(), finished_at = clock_timestamp(),
            http_status = r.status, answer = r.message
        from unnest($1::uuid[], $2::text[], $3::int[], $4::text[]) as r (judge_id, reason, status, message)
        where a.judge_id = any($1) and a.judge_id = r.judge_id and a.state = 'sending'
        returning a.judge_id, a.submission_id, a.generation
    )
    select closed.judge_id, s.attempts_used
    from closed cross join lateral (select * from submissions where id = closed.submission_id offset 0) s
    where s.generation = closed.generation and s.state in ('pending', 'judging')";

async fn record_failed(
    connection: &mut AsyncPgConnection,
    sent: &[&Sent],
    rules: &Rules,
    random: f64,
) -> StoreResult<()> {
    let (ids, judge_ids): (Vec<Uuid>, Vec<Uuid>) = sent.iter().map(|sent| (sent.submission.0, sent.judge_id.0)).unzip();
    command(LOCK).bind::<Array<SqlUuid>, _>(ids).execute(connection).await?;
    let reason = |sent: &&Sent| if matches!(sent.outcome, SendOutcome::Unavailable(_)) { "door" } else { "refused" };
    let closed: Vec<(Uuid, i32)> = statement::<(SqlUuid, Integer)>(CLOSE)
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
                again.extend(Requeue::at_once(&[submission], Cause::NotSent, BudgetChange::Refund))
            }
            SendOutcome::Failed(_) if used < most => {
                // The controller is well, so the request most likely fails again: even its first retry lets others go first.
                let retry = Retry { place: Place::Behind, ..rules.retry.counted_retry(used, most, random) };
                again.push(Requeue { submission, cause: Cause::NotSent, budget: BudgetChange::Keep, retry });
            }
            _ => parks.push(Park {
                submission: sent.submission,
                generation: sent.generation,
                boundary: "JudgeDispatcher",
                cause_class: format!("refused_{}", sent.http_status.unwrap_or_default()),
                summary: "the controller refused the request",
                message: sent.outcome.message().unwrap_or_default().to_owned(),
                event_id: None,
            }),
        }
    }
    transitions::forget_withdrawn(connection, &judge_ids).await?;
    transitions::requeue(connection, &again).await?;
    transitions::park(connection, &parks).await
}

/// A progress update of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Which attempt.
    pub judge_id: JudgeId,
    /// The state that the judger reported.
    pub state: String,
    /// Does a judger work on it? Then the shorter running deadline starts.
    pub is_running: bool,
}

/// Stores progress of jobs in flight. An update proves that the controller has the job: sending and ambiguous attempts become accepted.
///
/// It waits for no lock, because all other writers lock the submissions first. Nor does it wait for the disk.
const PROGRESS: &str = "
    with wanted as materialized (
        select judge_id, started_at, answered_at, progress_at from judge_attempts a
        where judge_id = any($1)
          and (state in ('sending', 'accepted', 'ambiguous') or exists (select 1 from withdrawn_jobs w where w.judge_id = a.judge_id))
    ), stored as (
        update judge_attempts a
        set progress = ($2::text[])[array_position($1::uuid[], a.judge_id)], progress_at = clock_timestamp(),
            state = case when a.finished_at is null then 'accepted' else a.state end,
            answered_at = coalesce(a.answered_at, case when a.finished_at is null then clock_timestamp() end),
            deadline_at = case when ($3::bool[])[array_position($1::uuid[], a.judge_id)] and a.running_limit_ms is not null
                               then clock_timestamp() + a.running_limit_ms * interval '1 ms' else a.deadline_at end
        where a.judge_id = any(array(
                select judge_id from judge_attempts where judge_id = any(array(select judge_id from wanted))
                for no key update skip locked))
          and (select set_config('synchronous_commit', 'off', true)) is not null
        returning a.judge_id
    )
    select judge_id, judge_id in (select judge_id from stored), progress_at is null, started_at, coalesce(answered_at, clock_timestamp()),
           coalesce((select applied_at from results order by id desc limit 1), started_at), clock_timestamp()
    from wanted";

/// What became of progress updates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progressed {
    /// Jobs whose first callback this was.
    pub starts: Vec<Start>,
    /// Attempts whose row was locked; their progress is not stored yet.
    pub locked: Vec<JudgeId>,
}

/// Stores the newest progress of each attempt; at most one per attempt.
pub async fn progress(pool: &Pool, progress: &[Progress]) -> StoreResult<Progressed> {
    let rows: Vec<(Uuid, bool, bool, Time, Time, Time, Time)> =
        statement::<(SqlUuid, Bool, Bool, Timestamptz, Timestamptz, Timestamptz, Timestamptz)>(PROGRESS)
            .bind::<Array<SqlUuid>, _>(progress.iter().map(|row| row.judge_id.0).collect::<Vec<_>>())
            .bind::<Array<Text>, _>(progress.iter().map(|row| &*row.state).collect::<Vec<_>>())
            .bind::<Array<Bool>, _>(progress.iter().map(|row| row.is_running).collect::<Vec<_>>())
            .load(&mut pool.get().await?)
            .await?;
    let mut progressed = Progressed::default();
    for (judge_id, is_stored, is_first, sent_at, answered_at, last_finish_at, now) in rows {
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
