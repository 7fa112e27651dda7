//! Open work that nothing refers to any more.
//!
//! An attempt is orphaned if its sender died and Redis lost its stream entry, so that PelReaper cannot find it. A
//! submission is orphaned if a manual change removed its intent or attempt.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, RunQueryDsl};
use judge_relay_protocol::{JudgeId, OutboxCause};
use uuid::Uuid;

use super::lost_intents::requeue_locked;
use crate::instances::DEAD_AFTER_SECONDS;
use crate::outbox::milliseconds;
use crate::statement::statement;
use crate::transitions::{self, BudgetChange, Requeue};
use crate::{Pool, StoreResult};

/// An attempt whose sender died before it recorded the answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnansweredAttempt {
    pub judge_id: JudgeId,
    /// The intent that asked for it.
    pub event_id: Uuid,
    /// The destination of its stream entry.
    pub destination: String,
    /// Its stream entry.
    pub stream_id: String,
}

/// How long after its last heartbeat a replica's attempts are checked here. Deadlines handle the rest. The limit makes
/// the check free while no replica has died.
const RECENTLY_DEAD_SECONDS: i32 = 600;

/// Attempts in `sending` whose replica died within the last ten minutes. Submissions with a spent rescue budget are
/// left out: their attempt ends at its deadline and counts.
pub async fn attempts_of_dead_senders(
    pool: &Pool,
    rescues_max: u32,
    limit: i32,
) -> StoreResult<Vec<UnansweredAttempt>> {
    let rows: Vec<(Uuid, Uuid, String, String)> =
        statement::<(SqlUuid, SqlUuid, Text, Text)>(include_str!("orphans_attempts.sql"))
            .bind::<Integer, _>(RECENTLY_DEAD_SECONDS)
            .bind::<Integer, _>(DEAD_AFTER_SECONDS)
            .bind::<Integer, _>(i32::try_from(rescues_max).unwrap_or(i32::MAX))
            .bind::<Integer, _>(limit)
            .load(&mut pool.get().await?)
            .await?;
    let attempt = |(judge_id, event_id, destination, stream_id)| UnansweredAttempt {
        judge_id: JudgeId(judge_id),
        event_id,
        destination,
        stream_id,
    };
    Ok(rows.into_iter().map(attempt).collect())
}

/// A row that another transaction has locked is left to the next pass.
const LOCK: &str = "
    select s.id, a.judge_id
    from judge_attempts a join submissions s on s.id = a.submission_id
    where a.judge_id = any($1) and a.state = 'sending' and s.state = 'judging' and s.generation = a.generation
      and s.rescues_used < $2
    for update of s, a skip locked";

/// Closes orphaned attempts and requeues their submissions, unless these have changed. Returns their number. If the
/// POST did arrive, its verdict still counts.
pub async fn requeue_attempts(pool: &Pool, orphans: &[JudgeId], rescues_max: u32) -> StoreResult<usize> {
    let locked = statement::<(SqlUuid, SqlUuid)>(LOCK)
        .bind::<Array<SqlUuid>, _>(orphans.iter().map(|judge_id| judge_id.0).collect::<Vec<_>>())
        .bind::<Integer, _>(i32::try_from(rescues_max).unwrap_or(i32::MAX));
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let (ids, judge_ids): (Vec<Uuid>, Vec<Uuid>) =
                locked.load::<(Uuid, Uuid)>(connection).await?.into_iter().unzip();
            transitions::close_attempts(connection, &judge_ids, "sender_died").await?;
            transitions::requeue(connection, &Requeue::at_once(&ids, OutboxCause::Loss, BudgetChange::Rescue)).await
        })
        .await
}

/// An open submission without an intent, a stream entry or an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrphanedSubmission {
    /// Its id.
    pub submission: Uuid,
    /// The submission's last sequence number when this was read. A higher one means that the submission has changed
    /// since.
    pub last_sequence: i64,
    /// Its `updated_at` when this was read. Starting an attempt changes it.
    pub updated_at: DateTime<Utc>,
}

type ScanTypes = (Nullable<SqlUuid>, BigInt, Nullable<SqlUuid>, Nullable<BigInt>, Nullable<Timestamptz>);
type ScanRow = (Option<Uuid>, i64, Option<Uuid>, Option<i64>, Option<DateTime<Utc>>);

/// Scans `limit` submissions after `after` for orphans that have not changed for `age`. Returns them and the next
/// cursor, which wraps around at the end of the table.
pub async fn scan_submissions(
    pool: &Pool,
    after: Uuid,
    age: Duration,
    limit: i32,
) -> StoreResult<(Vec<OrphanedSubmission>, Uuid)> {
    let rows: Vec<ScanRow> = statement::<ScanTypes>(include_str!("orphans_submissions.sql"))
        .bind::<SqlUuid, _>(after)
        .bind::<Integer, _>(limit)
        .bind::<Integer, _>(milliseconds(age))
        .load(&mut pool.get().await?)
        .await?;
    let next = match rows.as_slice() {
        [(Some(last), count, ..), ..] if *count >= i64::from(limit) => *last,
        _ => Uuid::nil(),
    };
    let orphan = |row: ScanRow| match row {
        (_, _, Some(submission), Some(last_sequence), Some(updated_at)) => {
            Some(OrphanedSubmission { submission, last_sequence, updated_at })
        }
        _ => None,
    };
    Ok((rows.into_iter().filter_map(orphan).collect(), next))
}

const LOCK_UNCHANGED: &str = "
    select s.id from submissions s
    join unnest($1::uuid[], $2::bigint[], $3::timestamptz[]) as seen (id, last_sequence, updated_at)
        using (id, last_sequence, updated_at)
    where s.state in ('pending', 'judging') order by s.id for update of s";

/// Requeues the orphans that have not changed since the scan, and returns their number.
pub async fn requeue_submissions(pool: &Pool, orphans: &[OrphanedSubmission]) -> StoreResult<usize> {
    let locked = statement::<SqlUuid>(LOCK_UNCHANGED)
        .bind::<Array<SqlUuid>, _>(orphans.iter().map(|one| one.submission).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(orphans.iter().map(|one| one.last_sequence).collect::<Vec<_>>())
        .bind::<Array<Timestamptz>, _>(orphans.iter().map(|one| one.updated_at).collect::<Vec<_>>());
    pool.get()
        .await?
        .transaction(async |connection| requeue_locked(&locked.load(connection).await?, connection).await)
        .await
}
