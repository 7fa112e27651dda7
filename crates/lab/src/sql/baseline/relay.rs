//! Seed data and the baseline claim for the outbox benchmark.

use diesel::sql_types::{Array, BigInt, Double, Integer, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use judge_relay_store::outbox::{Leased, LeasedRow, LeasedTypes};
use judge_relay_store::statement::{command, statement};
use judge_relay_store::{Pool, StoreResult};
use uuid::Uuid;

use super::TENANT;

/// Commits `count` judged submissions and the event of each, unpublished, in one transaction. Returns an id that is not after
/// any of the events.
pub async fn seed_events(pool: &Pool, destination: &str, count: usize) -> StoreResult<Uuid> {
    let first = Uuid::now_v7();
    let ids = || (0..count).map(|_| Uuid::now_v7()).collect::<Vec<_>>();
    command(include_str!("seed_events.sql"))
        .bind::<Text, _>(TENANT)
        .bind::<Text, _>(destination)
        .bind::<Array<SqlUuid>, _>(ids())
        .bind::<Array<SqlUuid>, _>(ids())
        .execute(&mut pool.get().await?)
        .await?;
    Ok(first)
}

/// Leases up to `limit` rows of a destination, ignoring due times and the order within a submission.
pub async fn claim(pool: &Pool, owner: Uuid, destination: &str, limit: i32) -> StoreResult<Vec<Leased>> {
    let rows: Vec<LeasedRow> = statement::<LeasedTypes>(include_str!("claim.sql"))
        .bind::<SqlUuid, _>(owner)
        .bind::<Text, _>(destination)
        .bind::<Integer, _>(limit)
        .load(&mut pool.get().await?)
        .await?;
    Ok(rows.into_iter().map(Leased::from).collect())
}

/// The publishing progress of one destination.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Relayed {
    /// Rows that are marked.
    pub published: i64,
    /// Different stream entries that they name.
    pub entries: i64,
    /// Rows that are not marked.
    pub unpublished: i64,
    /// From the first claim to the last mark, seconds.
    pub seconds: f64,
}

/// The rows of a destination from the id `first` on.
pub async fn relayed(pool: &Pool, destination: &str, first: Uuid) -> StoreResult<Relayed> {
    let sql = "select count(published_at), count(distinct stream_id), count(*) filter (where published_at is null),
                      coalesce(extract(epoch from max(published_at) - min(claimed_at))::float8, 0)
               from outbox_events where destination = $1 and event_id >= $2";
    let (published, entries, unpublished, seconds) = statement::<(BigInt, BigInt, BigInt, Double)>(sql)
        .bind::<Text, _>(destination)
        .bind::<SqlUuid, _>(first)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(Relayed { published, entries, unpublished, seconds })
}
