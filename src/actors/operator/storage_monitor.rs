//! StorageMonitor: measures replication slots, tables and the disk.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: PostgreSQL's statistics, and the file system's if the disk is on this machine.
//! Leaves: gauges, and a sample per minute in `storage_samples`. After a failure the gauges are absent, not stale.
//! If it dies here: the next pass measures again.
//! Poison: none.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use judge_relay_base::disk::DiskUsage;
use judge_relay_base::telemetry::{METRICS, Metrics};
use judge_relay_store::reports::storage;
use judge_relay_store::{Pool, StoreResult};
use judge_relay_supervision::Progress;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "StorageMonitor";

/// The actor.
pub struct StorageMonitor(pub Arc<Engine>);

impl Periodic for StorageMonitor {
    const SCHEDULE: Schedule = Schedule::new(NAME, Duration::from_secs(20));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let Engine { pool, config, .. } = &*self.0;
        let recorded = match &config.database_disk_path {
            Some(path) if config.database_disk_bytes == 0 => record_disk(pool, path).await,
            _ => Ok(()),
        };
        measure(pool, config.database_disk_bytes, &METRICS).await?;
        recorded.map(|()| Progress::Idle)
    }
}

async fn record_disk(pool: &Pool, path: &Path) -> anyhow::Result<()> {
    let usage = DiskUsage::of(path).context("JUDGE_RELAY_DATABASE_DISK_PATH cannot be measured")?;
    if let Some(DiskUsage { used_bytes, free_bytes }) = usage {
        storage::record_disk(pool, used_bytes.try_into()?, (used_bytes + free_bytes).try_into()?).await?;
    }
    Ok(())
}

/// Samples and reads what PostgreSQL knows.
pub async fn measure(pool: &Pool, disk_bytes: i64, metrics: &Metrics) -> StoreResult<()> {
    // The gauges matter most when the disk is too full for the sample.
    let sampled = storage::sample(pool, disk_bytes).await;
    let read = async { StoreResult::Ok((storage::read(pool).await?, storage::table_bytes(pool).await?)) }.await;
    clear(metrics);
    let (storage, table_bytes) = read?;
    for slot in &storage.slots {
        metrics.slot_retained_bytes.with_label_values(&[&slot.name]).set(slot.bytes);
        metrics.slot_active.with_label_values(&[&slot.name]).set(slot.is_active.into());
        metrics.slot_wal_status.with_label_values(&[&slot.name, &slot.wal_status]).set(1);
        if let Some(growth) = slot.growth {
            metrics.slot_growth_bytes_per_second.with_label_values(&[&slot.name]).set(growth);
        }
    }
    for table in &storage.tables {
        metrics.table_live_rows.with_label_values(&[&table.name]).set(table.live_rows);
        metrics.table_dead_rows.with_label_values(&[&table.name]).set(table.dead_rows);
    }
    for (table, bytes) in &table_bytes {
        metrics.table_bytes.with_label_values(&[table]).set(*bytes);
    }
    if let Some(disk) = storage.disk {
        let no_labels: &[&str] = &[];
        metrics.disk_used_ratio.with_label_values(no_labels).set(disk.bytes / disk.capacity);
        if let Some(seconds) = disk.full_in_seconds() {
            metrics.disk_full_seconds.with_label_values(no_labels).set(seconds);
        }
    }
    metrics.archive_oldest_seconds.set(storage.archive_oldest_seconds);
    sampled
}

fn clear(metrics: &Metrics) {
    metrics.slot_retained_bytes.reset();
    metrics.slot_growth_bytes_per_second.reset();
    metrics.slot_active.reset();
    metrics.slot_wal_status.reset();
    metrics.table_bytes.reset();
    metrics.table_live_rows.reset();
    metrics.table_dead_rows.reset();
    metrics.disk_used_ratio.reset();
    metrics.disk_full_seconds.reset();
    metrics.archive_oldest_seconds.set(f64::NAN);
}
