//! Deletes expired data ([`retention`]), and keeps a copy of it for the [`archive`]. An [`erasure`] deletes
//! one user's data at once.
//!
//! Tables: `sweeps`, `expired_periods`, `archive_switch`, `archive_queue`,
//! `restored_events`, `recent_erasures`, `erased_submissions`. Gradings fill `hand_ins`, which this area only expires
//! and erases, and `grading_confirmations`, which go with their version.
//!
//! Invariants:
//!
//! * Unfinished work, and everything that it depends on, is never deleted.
//! * Each deletion is a small batch.
//! * While the archive is on, a trigger queues each row of the history in the transaction that deletes it. Only
//!   runs and erased users pass the archive.

pub mod archive;
pub mod erasure;
pub mod retention;
