//! What the benches need of SQL: rows to relay, the same work by plain set-based statements, and the counts that show whether
//! anything was lost or doubled.
//!
//! Not part of the service: its floors leave out what the service is for (order, fairness, fences against a second holder), so
//! that the distance between the two is the price of that.

mod lifecycle;
mod relay;
mod seeds;

use diesel::sql_types::{BigInt, Text};
use diesel_async::{RunQueryDsl, SimpleAsyncConnection};

pub use lifecycle::{
    Judged, SubmissionSet, applied, buffered_results, dispatched, judged, publish_all_events, publish_events, sent,
    submitted,
};
pub use relay::{Relayed, claim, relayed, seed_events};
pub use seeds::{ROWS_OF_FINISHED, add_lanes, delete_submissions, finished, pending, settle};

use crate::store::statement::{command, statement};
use crate::store::{Pool, StoreResult};

/// The tenant of the floor's own submissions.
pub const TENANT: &str = "floor";
/// Where the floor's own outbox rows go: the service claims for its lanes and for `events` only.
pub const DESTINATION: &str = "floor";

/// Gives both sides of a comparison the same start: no dead index entries of earlier rounds, fresh statistics.
pub async fn vacuum(pool: &Pool) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    let tables = ["submissions", "judge_requests", "outbox_events", "judge_attempts", "results", "processed_events"];
    for table in tables {
        connection.batch_execute(&format!("vacuum (analyze) {table}")).await?;
    }
    Ok(())
}

/// Gives a new server the files of write-ahead log that one has that ran for a while. Whoever commits when a file is full makes the next one,
/// 16 MiB of zeros, and everybody else waits for 15 to 140 ms; later on old files are used again. Forty are more than one checkpoint's distance.
pub async fn grow_log(pool: &Pool) -> StoreResult<()> {
    let mut connection = pool.get().await?;
    let sql = "do $$ begin
                   for file in 1..40 loop
                       perform pg_logical_emit_message(false, 'bench', '');
                       perform pg_switch_wal();
                   end loop;
               end $$";
    connection.batch_execute(sql).await?;
    connection.batch_execute("checkpoint").await?;
    Ok(())
}

/// Rows of a destination that wait; cheap enough to be asked while they are relayed.
pub async fn waiting(pool: &Pool, destination: &str) -> StoreResult<i64> {
    let sql = "select count(*) from outbox_events
               where destination = $1 and published_at is null and superseded_at is null and quarantined_at is null";
    Ok(statement::<BigInt>(sql).bind::<Text, _>(destination).get_result(&mut pool.get().await?).await?)
}

/// What PostgreSQL has written since it was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Written {
    /// Bytes of write-ahead log.
    pub wal_bytes: i64,
    /// Transactions that wrote something. The statistics' own count of commits is up to ten seconds old.
    pub transactions: i64,
}

/// Reads what was written up to now.
pub async fn written(pool: &Pool) -> StoreResult<Written> {
    let sql = "select pg_wal_lsn_diff(pg_current_wal_insert_lsn(), '0/0')::bigint,
                      pg_snapshot_xmax(pg_current_snapshot())::text::bigint";
    let (wal_bytes, transactions) = statement::<(BigInt, BigInt)>(sql).get_result(&mut pool.get().await?).await?;
    Ok(Written { wal_bytes, transactions })
}

/// Something that every submission must have a fixed number of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Count {
    /// What is counted.
    pub what: String,
    /// How many there are.
    pub found: i64,
    /// How many a submission must have.
    pub each: i64,
}

/// How far submissions must have come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Committed with their intents.
    Submitted,
    /// At the controller, which has said so.
    Sent,
    /// Judged, counted and told of.
    Judged,
}

const SUBMITTED: &str = "
    with s as (select id, state from submissions where tenant = $1)
    select 'submissions', count(*), 1::bigint from s
    union all select 'pending submissions', count(*), 1 from s where state = 'pending'
    union all select 'requests', count(*), 1 from judge_requests r join s on s.id = r.submission_id
    union all select 'intents', count(*), 1 from outbox_events o join s on s.id = o.aggregate_id";

const SENT: &str = "
    with s as (select id, state from submissions where tenant = $1),
         a as (select a.state from judge_attempts a join s on s.id = a.submission_id)
    select 'submissions', count(*), 1::bigint from s
    union all select 'submissions in judging', count(*), 1 from s where state = 'judging'
    union all select 'attempts', count(*), 1 from a
    union all select 'accepted attempts', count(*), 1 from a where state = 'accepted'
    union all select 'intents', count(*), 1 from outbox_events o join s on s.id = o.aggregate_id";

const JUDGED: &str = "
    with s as (select id, state from submissions where tenant = $1),
         a as (select a.state from judge_attempts a join s on s.id = a.submission_id),
         r as (select r.disposition from results r join s on s.id = r.submission_id),
         o as (select o.cause, o.published_at from outbox_events o join s on s.id = o.aggregate_id)
    select 'submissions', count(*), 1::bigint from s
    union all select 'verdicts', count(*), 1 from s where state = 'judged'
    union all select 'attempts', count(*), 1 from a
    union all select 'finished attempts', count(*), 1 from a where state = 'finished'
    union all select 'results', count(*), 1 from r
    union all select 'applied results', count(*), 1 from r where disposition = 'applied'
    union all select 'outbox rows', count(*), 2 from o
    union all select 'published intents', count(published_at), 1 from o where cause <> 'verdict'
    union all select 'published events', count(published_at), 1 from o where cause = 'verdict'
    union all select 'submissions counted for users', coalesce(sum(submits), 0)::bigint, 1 from user_stats_now where tenant = $1
    union all select 'submissions counted for problems', coalesce(sum(submits), 0)::bigint, 1
        from problem_stats_now where tenant = $1";

/// Everything that a submission of this stage must have so many times and no more.
pub async fn counts(pool: &Pool, tenant: &str, stage: Stage) -> StoreResult<Vec<Count>> {
    let sql = match stage {
        Stage::Submitted => SUBMITTED,
        Stage::Sent => SENT,
        Stage::Judged => JUDGED,
    };
    let rows: Vec<(String, i64, i64)> =
        statement::<(Text, BigInt, BigInt)>(sql).bind::<Text, _>(tenant).load(&mut pool.get().await?).await?;
    Ok(rows.into_iter().map(|(what, found, each)| Count { what, found, each }).collect())
}

/// A transaction that does nothing and keeps every dead row of the server from being removed, until it is dropped.
pub struct HeldOpen(crate::store::connect::Session);

impl HeldOpen {
    /// Opens it.
    pub async fn begin(url: &str) -> StoreResult<HeldOpen> {
        let mut connection = crate::store::pool::single(url).await?;
        // The service's own connections end a transaction that idles.
        connection
            .batch_execute(
                "set idle_in_transaction_session_timeout = 0; begin isolation level repeatable read; select count(*) from lanes",
            )
            .await?;
        Ok(HeldOpen(connection))
    }

    /// Ends it. Errors: it had ended before, so it has not held anything.
    pub async fn end(mut self) -> StoreResult<()> {
        command("select count(*) from lanes").execute(&mut self.0).await?;
        Ok(self.0.batch_execute("commit").await?)
    }
}

/// Makes a second, empty database on the same server; the caller gives it tables.
pub async fn create_database(pool: &Pool, name: &str) -> StoreResult<()> {
    Ok(pool.get().await?.batch_execute(&format!("create database {name}")).await?)
}
