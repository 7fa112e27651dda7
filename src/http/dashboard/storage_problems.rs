//! The problems of replication slots, tables, the disk and the archive. The alert rules use the same thresholds.

use chrono::TimeDelta;

use super::labels::{Label as L, fill};
use super::parts::{number, span};
use super::preferences::Preferences;
use super::problems::Problem;
use crate::store::storage::Storage;

const MIB: f64 = 1_048_576.0;
const RETAINED_BYTES_MAX: f64 = 1024.0 * MIB;
/// Bytes per second: about 1 GiB per hour.
const GROWTH_MAX: f64 = 300_000.0;
const DEAD_ROWS_MAX: i64 = 1_000_000;
const DISK_USED_MAX: f64 = 0.85;
const FULL_IN_SECONDS_MIN: f64 = 6.0 * 3600.0;
const ARCHIVE_SECONDS_MAX: f64 = 3600.0;

/// Only a disk that is about to be full is urgent.
pub(super) fn problems(storage: &Storage, preferences: Preferences) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut add = |code: &str, text: L, values: &[&str], advice: L| {
        let (text, advice) = (fill(preferences.label(text), values), preferences.label(advice));
        let urgent = code == "disk_filling";
        problems.push(Problem { urgent, text, advice, code: Some(code.to_owned()), detail: None, place: None });
    };
    let mib = |bytes: f64| number((bytes / MIB).round() as i64);
    let duration = |seconds: f64| span(preferences, TimeDelta::seconds(seconds as i64));
    for slot in &storage.slots {
        let growth = slot.growth.unwrap_or_default().max(0.0);
        if matches!(&*slot.wal_status, "lost" | "unreserved") {
            add("slot_losing_wal", L::SlotLosesWal, &[&slot.name, &slot.wal_status], L::LostSlotAdvice);
        } else if slot.bytes > RETAINED_BYTES_MAX || growth > GROWTH_MAX {
            add("slot_behind", L::SlotIsBehind, &[&slot.name, &mib(slot.bytes), &mib(growth * 3600.0)], L::SlotAdvice);
        }
        if !slot.is_active && slot.wal_status != "lost" {
            add("slot_inactive", L::SlotIsInactive, &[&slot.name, &mib(slot.bytes)], L::SlotAdvice);
        }
    }
    for table in storage.tables.iter().filter(|table| table.dead_rows > table.live_rows.max(DEAD_ROWS_MAX)) {
        add("dead_rows", L::TableHasDeadRows, &[&table.name, &number(table.dead_rows)], L::DeadRowsAdvice);
    }
    if let Some(disk) = storage.disk {
        if let Some(seconds) = disk.full_in_seconds().filter(|seconds| *seconds < FULL_IN_SECONDS_MIN) {
            add("disk_filling", L::DiskFills, &[&duration(seconds)], L::DiskAdvice);
        } else if disk.bytes > disk.capacity * DISK_USED_MAX {
            add("disk_nearly_full", L::DiskIsNearlyFull, &[&mib(disk.bytes), &mib(disk.capacity)], L::DiskAdvice);
        }
    }
    if storage.archive_oldest_seconds > ARCHIVE_SECONDS_MAX {
        add("archive_stalled", L::ArchiveIsStalled, &[&duration(storage.archive_oldest_seconds)], L::ArchiveAdvice);
    }
    problems
}
