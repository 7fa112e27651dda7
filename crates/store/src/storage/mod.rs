//! What fills PostgreSQL's disk: the replication slots of the whole server, and this service's tables.

use diesel::sql_types::{Array, BigInt, Text};
use diesel_async::RunQueryDsl;
use serde::Deserialize;

use super::reports::decoded;
use super::sql::template;
use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// A replication slot.
#[derive(Clone, Debug, Deserialize)]
pub struct Slot {
    pub name: String,
    /// Whether a reader is connected.
    pub is_active: bool,
    /// PostgreSQL's `wal_status`; `unused` before the slot's first use.
    pub wal_status: String,
    /// The write-ahead log that it retains.
    pub bytes: f64,
    /// Bytes per second, from the second sample on.
    pub growth: Option<f64>,
}

/// The estimated use of the disk.
#[derive(Clone, Copy, Debug, Deserialize)]
pub struct Disk {
    /// Bytes in use.
    pub bytes: f64,
    /// Its configured size.
    pub capacity: f64,
    growth: Option<f64>,
}

impl Disk {
    /// Seconds until it is full at the current growth; none if it does not grow.
    pub fn full_in_seconds(&self) -> Option<f64> {
        let free = self.capacity - self.bytes;
        if free <= 0.0 { Some(0.0) } else { self.growth.filter(|growth| *growth > 0.0).map(|growth| free / growth) }
    }
}

/// One of this service's tables, by PostgreSQL's statistics.
#[derive(Clone, Debug, Deserialize)]
pub struct Table {
    pub name: String,
    /// Live rows.
    pub live_rows: i64,
    /// Dead rows that vacuum has not removed.
    pub dead_rows: i64,
}

/// The current state.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Storage {
    /// The slots of all databases.
    pub slots: Vec<Slot>,
    /// The disk, if a replica knows its size.
    pub disk: Option<Disk>,
    pub tables: Vec<Table>,
    /// For how long the oldest row has waited for the archive.
    #[serde(skip)]
    pub archive_oldest_seconds: f64,
}

/// Updates the samples that are a minute old. `disk_bytes` is the size of the disk, or 0.
pub async fn sample(pool: &Pool, disk_bytes: i64) -> StoreResult<()> {
    let sample = command(template!("sample.sql", slots = include_str!("slots.sql"))).bind::<BigInt, _>(disk_bytes);
    sample.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Reads the current state.
pub async fn read(pool: &Pool) -> StoreResult<Storage> {
    let text: String = statement::<Text>(template!("read.sql", slots = include_str!("slots.sql")))
        .bind::<Array<Text>, _>(crate::schema::TABLES)
        .get_result(&mut pool.get().await?)
        .await?;
    Ok(Storage { archive_oldest_seconds: super::archive::oldest_seconds(pool).await?, ..decoded(&text)? })
}

/// The size of each table with its indexes. Not part of [`read`], because it waits for exclusive locks.
pub async fn table_bytes(pool: &Pool) -> StoreResult<Vec<(String, i64)>> {
    let sql = "select name, coalesce(pg_total_relation_size(to_regclass(name)), 0) from unnest($1::text[]) as name";
    Ok(statement::<(Text, BigInt)>(sql)
        .bind::<Array<Text>, _>(crate::schema::TABLES)
        .load(&mut pool.get().await?)
        .await?)
}
