//! Judgings that were published and have begun no attempt: which of them to look up in their stream, and how one that is not there
//! becomes due again. Nothing here asks Redis.

use chrono::{DateTime, Utc};
use diesel::sql_types::{Array, BigInt, Bool, Integer, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use std::time::Duration;
use uuid::Uuid;

use super::outbox::milliseconds;
use super::statement::{command, statement};
use super::transitions::{self, BudgetChange, Requeue};
use super::{Pool, StoreResult};
use crate::protocol::model::Cause;

/// A published judging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Suspect {
    /// Its outbox row.
    pub event_id: Uuid,
    /// Its stream entry.
    pub stream_id: String,
    /// When it was marked as published.
    pub published_at: DateTime<Utc>,
    /// Its submission still waits for it: nothing else holds it.
    pub is_waiting: bool,
    /// The submission's newest event when this was read; whoever writes another one has moved it on.
    pub last_sequence: i64,
}

/// From the mark or the given time on, oldest first. What lies in the future was published before a failover's clock jumped back: a
/// mark there would hide what comes until the clock has caught up. An entry that is a dead letter was not lost.
const SUSPECTS: &str = "
    select o.event_id, o.stream_id, o.published_at,
           s.state = 'pending' and s.generation = o.generation
           and not exists (
               select 1 from outbox_events later
               where later.aggregate_id = o.aggregate_id and later.aggregate_sequence > o.aggregate_sequence
                 and later.destination <> 'events' and later.superseded_at is null)
           and not exists (
               select 1 from dead_letters d
               where substring(d.stream from 'judge:[a-z0-9_-]+$') = o.destination and d.stream_id = o.stream_id and d.resolved_at is null)
           and not exists (
               select 1 from judge_attempts a
               where a.submission_id = s.id and a.purpose = 'live' and a.finished_at is null),
           s.last_sequence
    from outbox_events o join submissions s on s.id = o.aggregate_id
    where o.destination = $1 and o.published_at is not null and o.destination <> 'events'
      and o.published_at >= coalesce(
          $4,
          (select case when settled_until > clock_timestamp() + interval '1 minute'
                       then clock_timestamp() - interval '1 hour' else settled_until end
           from stream_marks where destination = $1),
          '-infinity')
      and (o.published_at < clock_timestamp() - $3 * interval '1 ms'
           or o.published_at > clock_timestamp() + interval '1 minute')
    order by o.published_at limit $2";

/// The next judgings of a destination whose fate is not settled: published `age` ago or earlier, and at `from` or later if given.
pub async fn suspects(
    pool: &Pool,
    destination: &str,
    age: Duration,
    from: Option<DateTime<Utc>>,
    limit: i32,
) -> StoreResult<Vec<Suspect>> {
    type Types = (SqlUuid, Text, Timestamptz, Bool, BigInt);
    let rows: Vec<(Uuid, String, DateTime<Utc>, bool, i64)> = statement::<Types>(SUSPECTS)
        .bind::<Text, _>(destination)
        .bind::<Integer, _>(limit)
        .bind::<Integer, _>(milliseconds(age))
        .bind::<Nullable<Timestamptz>, _>(from)
        .load(&mut pool.get().await?)
        .await?;
    let suspect = |(event_id, stream_id, published_at, is_waiting, last_sequence)| Suspect {
        event_id,
        stream_id,
        published_at,
        is_waiting,
        last_sequence,
    };
    Ok(rows.into_iter().map(suspect).collect())
}

/// Everything published to the destination before this needs no look any more. The mark only moves forward, unless a clock that
/// jumped left it in the future.
pub async fn settle_until(pool: &Pool, destination: &str, until: DateTime<Utc>) -> StoreResult<()> {
    let sql = "insert into stream_marks (destination, settled_until) values ($1, least($2, clock_timestamp()))
               on conflict (destination) do update set settled_until = excluded.settled_until
               where stream_marks.settled_until < excluded.settled_until
                  or stream_marks.settled_until > clock_timestamp() + interval '1 minute'";
    command(sql).bind::<Text, _>(destination).bind::<Timestamptz, _>(until).execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Locks the submissions that still wait for these rows. One that began an attempt meanwhile has left `pending`.
const STILL_WAITING: &str = "
    select s.id
    from unnest($1::uuid[], $2::bigint[]) as suspect (event_id, last_sequence)
    join outbox_events o using (event_id)
    join submissions s on s.id = o.aggregate_id
    where s.generation = o.generation and s.state = 'pending' and s.last_sequence = suspect.last_sequence
      and not exists (
          select 1 from judge_attempts a where a.submission_id = s.id and a.purpose = 'live' and a.finished_at is null)
    order by s.id for update of s";

/// Makes the work of lost entries due again; returns how many submissions it was.
pub async fn due_again(pool: &Pool, lost: &[&Suspect]) -> StoreResult<usize> {
    let locked = statement::<SqlUuid>(STILL_WAITING)
        .bind::<Array<SqlUuid>, _>(lost.iter().map(|suspect| suspect.event_id).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(lost.iter().map(|suspect| suspect.last_sequence).collect::<Vec<_>>());
    pool.get().await?.transaction(async |connection| requeue(&locked.load(connection).await?, connection).await).await
}

async fn requeue(ids: &[Uuid], connection: &mut AsyncPgConnection) -> StoreResult<usize> {
    transitions::requeue(connection, &Requeue::at_once(ids, Cause::Loss, BudgetChange::Keep)).await
}

/// An open submission that nothing holds any more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Astray {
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
pub async fn astray(pool: &Pool, after: Uuid, age: Duration, limit: i32) -> StoreResult<(Vec<Astray>, Uuid)> {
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
            Some(Astray { submission, last_sequence, updated_at })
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
pub async fn back(pool: &Pool, astray: &[Astray]) -> StoreResult<usize> {
    let locked = statement::<SqlUuid>(UNCHANGED)
        .bind::<Array<SqlUuid>, _>(astray.iter().map(|one| one.submission).collect::<Vec<_>>())
        .bind::<Array<BigInt>, _>(astray.iter().map(|one| one.last_sequence).collect::<Vec<_>>())
        .bind::<Array<Timestamptz>, _>(astray.iter().map(|one| one.updated_at).collect::<Vec<_>>());
    pool.get().await?.transaction(async |connection| requeue(&locked.load(connection).await?, connection).await).await
}
