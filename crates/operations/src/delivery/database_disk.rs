//! PostgreSQL's disk, if it is on this machine, as it is under `up`.
//!
//! A full disk has many symptoms that don't mention it: PostgreSQL fails logins with an internal error, or crashes and
//! can't start. So the service and the commands measure the disk themselves.

use std::path::PathBuf;

use judge_relay_base::disk::DiskUsage;
use judge_relay_config::up;

/// With less free space, writes fail.
const FULL_BELOW: u64 = 1 << 20;
/// PostgreSQL crashes if it can't create a 16 MiB file for its write-ahead log, and then deletes the unfinished file.
const CRASHES_BELOW: u64 = 17 << 20;

/// A folder on the disk.
pub fn path() -> Option<PathBuf> {
    let path = std::env::var("JUDGE_RELAY_DATABASE_DISK_PATH").ok()?;
    judge_relay_base::environment::clean(&path).ok().filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// The same, if `up` runs PostgreSQL.
pub fn path_under_up() -> Option<PathBuf> {
    path().filter(|_| up::has_set("DATABASE_URL"))
}

fn has_less_than(bytes: u64) -> bool {
    path().and_then(|path| DiskUsage::of(&path).ok()?).is_some_and(|usage| usage.free_bytes < bytes)
}

pub fn is_full() -> bool {
    has_less_than(FULL_BELOW)
}

/// Whether it is full enough to explain why PostgreSQL is down.
pub fn explains_crash() -> bool {
    has_less_than(CRASHES_BELOW)
}
