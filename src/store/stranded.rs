//! Attempts that were being sent by a process that has died, and whose stream entry is gone with Redis: no reaper will ever find them.
//! Nothing here asks Redis.

use diesel::sql_types::{Array, Integer, Text, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, RunQueryDsl};
use uuid::Uuid;

use super::instances::DEAD_AFTER_SECONDS;
use super::statement::statement;
use super::transitions::{self, BudgetChange, Requeue};
use super::{Pool, StoreResult};
use crate::protocol::JudgeId;
use crate::protocol::model::Cause;

/// An attempt whose sender has died before it wrote the outcome down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unrecorded {
    /// Its name.
    pub judge_id: JudgeId,
    /// The intent that asked for it.
    pub event_id: Uuid,
    /// Where its entry was.
    pub destination: String,
    /// Its stream entry.
    pub stream_id: String,
}

/// How long after its last heartbeat a process is looked after here. Deadlines take care of what is left, and the look costs nothing
/// while nobody has died.
const LOOKED_AFTER_SECONDS: i32 = 600;

const UNRECORDED: &str = "
    with dead as materialized (
        select instance_id from instances
        where heartbeat_at between clock_timestamp() - $1 * interval '1 second' and clock_timestamp() - $2 * interval '1 second'
    )
    select a.judge_id, o.event_id, o.destination, a.stream_id
    from dead cross join lateral (
        select * from judge_attempts live
        where live.finished_at is null and live.instance_id = dead.instance_id and live.state = 'sending' and live.purpose = 'live'
          and live.stream_id is not null
        offset 0) a
    join outbox_events o using (event_id)
    join submissions s on s.id = a.submission_id
    where s.state = 'judging' and s.generation = a.generation and s.rescues_used < $3
    order by a.judge_id limit $4";

/// Attempts in `sending` of processes whose heartbeat has stopped within the last ten minutes, without those of submissions whose
/// budget of rescues is spent: their deadline ends them, counted.
pub async fn unrecorded(pool: &Pool, rescues_max: u32, limit: i32) -> StoreResult<Vec<Unrecorded>> {
    let rows: Vec<(Uuid, Uuid, String, String)> = statement::<(SqlUuid, SqlUuid, Text, Text)>(UNRECORDED)
        .bind::<Integer, _>(LOOKED_AFTER_SECONDS)
        .bind::<Integer, _>(DEAD_AFTER_SECONDS)
        .bind::<Integer, _>(i32::try_from(rescues_max).unwrap_or(i32::MAX))
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    let unrecorded = |(judge_id, event_id, destination, stream_id)| Unrecorded {
        judge_id: JudgeId(judge_id),
        event_id,
        destination,
        stream_id,
    };
    Ok(rows.into_iter().map(unrecorded).collect())
}

/// A row that another transaction has locked is left to the next pass.
const LOCK: &str = "
    select s.id, a.judge_id
    from judge_attempts a join submissions s on s.id = a.submission_id
    where a.judge_id = any($1) and a.state = 'sending' and s.state = 'judging' and s.generation = a.generation
      and s.rescues_used < $2
    for update of s, a skip locked";

/// Makes the submissions of stranded attempts due again, unless they have moved on; returns how many it was. A verdict of the closed
/// attempt still counts if the POST had arrived after all.
pub async fn due_again(pool: &Pool, stranded: &[JudgeId], rescues_max: u32) -> StoreResult<usize> {
    let locked = statement::<(SqlUuid, SqlUuid)>(LOCK)
        .bind::<Array<SqlUuid>, _>(stranded.iter().map(|judge_id| judge_id.0).collect::<Vec<_>>())
        .bind::<Integer, _>(i32::try_from(rescues_max).unwrap_or(i32::MAX));
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let (ids, judge_ids): (Vec<Uuid>, Vec<Uuid>) =
                locked.load::<(Uuid, Uuid)>(connection).await?.into_iter().unzip();
            transitions::close_attempts(connection, &judge_ids, "sender_died").await?;
            transitions::requeue(connection, &Requeue::at_once(&ids, Cause::Loss, BudgetChange::Rescue)).await
        })
        .await
}
