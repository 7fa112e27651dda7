//! What is written down of an attempt after it was sent: how its POST ended, and its progress.

use std::time::Duration;

use diesel::sql_types::{Array, Bool, Integer, Nullable, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::begin::LOCK;
use crate::protocol::submission::AttemptState;
use crate::protocol::{Generation, JudgeId, SubmissionId};
use crate::store::door;
use crate::store::outbox::milliseconds;
use crate::store::statement::command;
use crate::store::transitions::{self, Park};
use crate::store::{Pool, StoreResult};

/// How a POST ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SendOutcome {
    /// 201: the controller has it.
    Accepted,
    /// Sent, and nobody knows: the attempt stays valid and waits for its callback.
    Ambiguous(String),
    /// The controller's door was shut: nothing was begun there, the row is blameless and due again after the delay.
    Door(String, Duration),
    /// The controller refused this very request; the same again would be refused again.
    Refused(String),
}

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
pub async fn record(pool: &Pool, sent: &[Sent]) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    let answered: Vec<&Sent> =
        sent.iter().filter(|s| matches!(s.outcome, SendOutcome::Accepted | SendOutcome::Ambiguous(_))).collect();
    if answered.len() == sent.len() {
        return record_answered(&mut connection, RECORD_ANSWERED_ONLY, &answered).await;
    }
    connection
        .transaction(async |connection| {
            lock_submissions(connection, sent).await?;
            if !answered.is_empty() {
                record_answered(connection, RECORD_ANSWERED, &answered).await?;
            }
            door::record(connection, sent).await?;
            record_refused(connection, sent).await
        })
        .await
}

async fn lock_submissions(connection: &mut AsyncPgConnection, sent: &[Sent]) -> StoreResult<()> {
    let ids: Vec<Uuid> = sent.iter().map(|sent| sent.submission.0).collect();
    command(LOCK).bind::<Array<SqlUuid>, _>(ids).execute(connection).await?;
    Ok(())
}

/// The rows are locked in the order in which a batch of verdicts locks them: their callbacks may come before this is written.
macro_rules! record_answered_sql {
    ($more:literal) => {
        concat!(
            "with locked as materialized (
                select judge_id from judge_attempts where judge_id = any($1) and state = 'sending' order by judge_id for no key update
            )
            update judge_attempts a
            set answered_at = clock_timestamp(), state = ($2::text[])[array_position($1::uuid[], a.judge_id)],
                http_status = ($3::int[])[array_position($1::uuid[], a.judge_id)],
                answer = ($4::text[])[array_position($1::uuid[], a.judge_id)],
                answer_ms = ($5::int[])[array_position($1::uuid[], a.judge_id)]
            where a.judge_id = any(array(select judge_id from locked)) and a.state = 'sending'",
            $more
        )
    };
}

const RECORD_ANSWERED: &str = record_answered_sql!("");
/// The same in a transaction of its own, which does not wait for the disk: what a crash of PostgreSQL takes back says that a POST is under way,
/// and the callback or the deadline says more.
const RECORD_ANSWERED_ONLY: &str =
    record_answered_sql!(" and (select set_config('synchronous_commit', 'off', true)) is not null");

async fn record_answered(connection: &mut AsyncPgConnection, sql: &'static str, sent: &[&Sent]) -> StoreResult<()> {
    let state = |sent: &&Sent| match sent.outcome {
        SendOutcome::Accepted => AttemptState::Accepted.as_str(),
        _ => AttemptState::Ambiguous.as_str(),
    };
    let answer = |sent: &&Sent| match &sent.outcome {
        SendOutcome::Ambiguous(reason) => Some(reason.clone()),
        _ => None,
    };
    command(sql)
        .bind::<Array<SqlUuid>, _>(sent.iter().map(|sent| sent.judge_id.0).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(sent.iter().map(state).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(sent.iter().map(|s| s.http_status.map(i32::from)).collect::<Vec<_>>())
        .bind::<Array<Nullable<Text>>, _>(sent.iter().map(answer).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(sent.iter().map(|sent| milliseconds(sent.took)).collect::<Vec<_>>())
        .execute(connection)
        .await?;
    Ok(())
}

async fn record_refused(connection: &mut AsyncPgConnection, sent: &[Sent]) -> StoreResult<()> {
    let refused = |sent: &Sent| match &sent.outcome {
        SendOutcome::Refused(message) => Some((
            sent.judge_id.0,
            Park {
                submission: sent.submission,
                generation: sent.generation,
                boundary: "JudgeDispatcher",
                cause_class: format!("refused_{}", sent.http_status.unwrap_or_default()),
                message: message.clone(),
                event_id: None,
            },
            sent.http_status.map(i32::from),
        )),
        _ => None,
    };
    let rows: Vec<_> = sent.iter().filter_map(refused).collect();
    if rows.is_empty() {
        return Ok(());
    }
    let sql = "update judge_attempts a
               set state = 'closed', close_reason = 'refused', answered_at = clock_timestamp(),
                   finished_at = clock_timestamp(), http_status = r.status, answer = r.message
               from unnest($1::uuid[], $2::int[], $3::text[]) as r (judge_id, status, message)
               where a.judge_id = r.judge_id and a.state = 'sending'";
    command(sql)
        .bind::<Array<SqlUuid>, _>(rows.iter().map(|row| row.0).collect::<Vec<_>>())
        .bind::<Array<Nullable<Integer>>, _>(rows.iter().map(|row| row.2).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(rows.iter().map(|row| &*row.1.message).collect::<Vec<_>>())
        .execute(connection)
        .await?;
    let parks: Vec<Park> = rows.into_iter().map(|row| row.1).collect();
    transitions::park(connection, &parks).await
}

/// A progress update of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Which attempt.
    pub judge_id: JudgeId,
    /// The state that the judger reported.
    pub state: String,
    /// Has judging begun? Then the shorter running deadline starts.
    pub is_running: bool,
}

/// Stores progress of live attempts. An update proves that the controller has the attempt: sending and ambiguous ones become
/// accepted. Progress of anything else is dropped, it is a hint.
///
/// Everybody else takes the submissions' locks first, in one order; progress would have no other reason to. So it waits for nobody:
/// a row that is just being written, by its answer or its result, does without.
const PROGRESS: &str = "
    with free as materialized (
        select a.judge_id, p.state, p.running
        from unnest($1::uuid[], $2::text[], $3::bool[]) as p (judge_id, state, running)
        join judge_attempts a on a.judge_id = p.judge_id
        where a.judge_id = any($1) and a.state in ('sending', 'accepted', 'ambiguous')
        for no key update of a skip locked
    )
    update judge_attempts a
    set progress = free.state, progress_at = clock_timestamp(),
        state = 'accepted', answered_at = coalesce(a.answered_at, clock_timestamp()),
        deadline_at = case when free.running and a.running_limit_ms is not null
                           then clock_timestamp() + a.running_limit_ms * interval '1 ms' else a.deadline_at end
    from free where a.judge_id = any($1) and a.judge_id = free.judge_id";

/// Stores the newest progress of each attempt; at most one per attempt.
pub async fn progress(pool: &Pool, progress: &[Progress]) -> StoreResult<usize> {
    let stored = command(PROGRESS)
        .bind::<Array<SqlUuid>, _>(progress.iter().map(|row| row.judge_id.0).collect::<Vec<_>>())
        .bind::<Array<Text>, _>(progress.iter().map(|row| &*row.state).collect::<Vec<_>>())
        .bind::<Array<Bool>, _>(progress.iter().map(|row| row.is_running).collect::<Vec<_>>())
        .execute(&mut pool.get().await?)
        .await?;
    Ok(stored)
}
