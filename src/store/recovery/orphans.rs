//! Attempts that were being sent by a process that has died, and whose stream entry is gone with Redis: no reaper will ever find them.
//! Nothing here asks Redis.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, RunQueryDsl};
use uuid::Uuid;

use super::lost_intents::requeue_locked;
use crate::protocol::JudgeId;
use crate::protocol::model::Cause;
use crate::store::instances::DEAD_AFTER_SECONDS;
use crate::store::outbox::milliseconds;
use crate::store::statement::statement;
use crate::store::transitions::{self, BudgetChange, Requeue};
use crate::store::{Pool, StoreResult};

/// An attempt whose sender has died before it wrote the outcome down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnansweredAttempt {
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
pub async fn attempts_of_dead_senders(
    pool: &Pool,
    rescues_max: u32,
    limit: i32,
) -> StoreResult<Vec<UnansweredAttempt>> {
    let rows: Vec<(Uuid, Uuid, String, String)> = statement::<(SqlUuid, SqlUuid, Text, Text)>(UNRECORDED)
        .bind::<Integer, _>(LOOKED_AFTER_SECONDS)
        .bind::<Integer, _>(DEAD_AFTER_SECONDS)
        .bind::<Integer, _>(i32::try_from(rescues_max).unwrap_or(i32::MAX))
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    let unrecorded = |(judge_id, event_id, destination, stream_id)| UnansweredAttempt {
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
pub async fn requeue_attempts(pool: &Pool, stranded: &[JudgeId], rescues_max: u32) -> StoreResult<usize> {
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

/// An open submission that nothing holds any more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrphanedSubmission {
    /// Which one.
    pub submission: Uuid,
    /// The submission's newest event when this was read; whoever writes another one has moved it on.
    pub last_sequence: i64,
    /// When its row was last changed when this was read; an attempt that begins changes it.
    pub updated_at: DateTime<Utc>,
}

/// Of some submissions in the order of their ids, those that no attempt, no waiting intent and no stream holds. Every change that the
/// service makes leaves one of them behind, in one transaction; whoever repairs rows by hand may not.
const ASTRAY: &str = "
    with page as materialized (
        select id, state, generation, last_sequence, updated_at from submissions where id > $1 order by id limit $2
    )
    select (select id from page order by id desc limit 1), (select count(*) from page), s.id, s.last_sequence, s.updated_at
    from (select 1) one left join (
        select s.id, s.last_sequence, s.updated_at
        from page s
        where s.state in ('pending', 'judging') and s.updated_at < clock_timestamp() - $3 * interval '1 ms'
          and not exists (
              select 1 from judge_attempts a
              where a.submission_id = s.id and a.purpose = 'live' and a.finished_at is null)
          and not exists (
              select 1 from outbox_events o left join stream_marks m using (destination)
              where o.aggregate_id = s.id and o.generation = s.generation and o.destination <> 'events'
                and o.superseded_at is null
                and (o.published_at is null
                     or s.state = 'pending' and o.published_at >= coalesce(m.settled_until, '-infinity')
                     or exists (select 1 from dead_letters d
                                where substring(d.stream from 'judge:[a-z0-9_-]+$') = o.destination and d.stream_id = o.stream_id
                                  and d.resolved_at is null)))
    ) s on true";

type AstrayTypes = (Nullable<SqlUuid>, BigInt, Nullable<SqlUuid>, Nullable<BigInt>, Nullable<Timestamptz>);
type AstrayRow = (Option<Uuid>, i64, Option<Uuid>, Option<i64>, Option<DateTime<Utc>>);

/// Looks at the next `limit` submissions after `after` that have not changed for `age`. Returns those that are astray, and where the
/// next look begins: from the start again after the last one.
pub async fn scan_submissions(
    pool: &Pool,
    after: Uuid,
    age: Duration,
    limit: i32,
) -> StoreResult<(Vec<OrphanedSubmission>, Uuid)> {
    let rows: Vec<AstrayRow> = statement::<AstrayTypes>(ASTRAY)
        .bind::<SqlUuid, _>(after)
        .bind::<Integer, _>(limit)
        .bind::<Integer, _>(milliseconds(age))
        .load(&mut pool.get().await?)
        .await?;
    let next = match rows.as_slice() {
        [(Some(last), count, ..), ..] if *count >= i64::from(limit) => *last,
        _ => Uuid::nil(),
    };
    let astray = |row: AstrayRow| match row {
        (_, _, Some(submission), Some(last_sequence), Some(updated_at)) => {
            Some(OrphanedSubmission { submission, last_sequence, updated_at })
        }
        _ => None,
    };
    Ok((rows.into_iter().filter_map(astray).collect(), next))
}

const UNCHANGED: &str = "
    select s.id from submissions s
    join unnest($1::uuid[], $2::bigint[], $3::timestamptz[]) as seen (id, last_sequence, updated_at)
        using (id, last_sequence, updated_at)
    where s.state in ('pending', 'judging') order by s.id for update of s";

/// Makes them due again unless they have changed since; returns how many it was.
pub async fn requeue_submissions(pool: &Pool, astray: &[OrphanedSubmission]) -> StoreResult<usize> {
    let locked = statement::<SqlUuid>(UNCHANGED)
        .bind::<Array<SqlUuid>, _>(astray.iter().map(|one| one.submission).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(astray.iter().map(|one| one.last_sequence).collect::<Vec<_>>())
        .bind::<Array<Timestamptz>, _>(astray.iter().map(|one| one.updated_at).collect::<Vec<_>>());
    pool.get()
        .await?
        .transaction(async |connection| requeue_locked(&locked.load(connection).await?, connection).await)
        .await
}
