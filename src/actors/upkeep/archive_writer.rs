//! ArchiveWriter: moves deleted history from `archive_queue` into files. Without an archive directory it does nothing.
//!
//! Boundary: an archive file is written, but its rows are still queued.
//! Takes: the oldest rows of `archive_queue`.
//! Leaves: one verified file; then the rows deleted.
//! If it dies here: the same rows are written to a second file.
//! Poison: none; while the directory fails, all rows wait.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_operations::upkeep::archive;
use judge_relay_supervision::Progress;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

pub const NAME: &str = "ArchiveWriter";
/// The interval between passes without a wake-up. They find the rows that other replicas or people have deleted.
const EVERY: Duration = Duration::from_secs(60);

pub struct ArchiveWriter(pub Arc<Engine>);

impl Periodic for ArchiveWriter {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).back_off_up_to(EVERY);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let engine = &self.0;
        let Some(directory) = &engine.config.archive_directory else { return Ok(Progress::Idle) };
        if archive::write_next(&engine.pool, directory).await? > 0 {
            return Ok(Progress::More);
        }
        engine.addresses.sweeper.wake();
        Ok(Progress::Idle)
    }
}
