//! Clean-up and derived data. No submission passes through these actors.

pub mod archive_writer;
pub mod counter_keeper;
pub mod event_trimmer;
pub mod retention_sweeper;
pub mod search_indexer;
pub mod statistics_keeper;
pub mod stream_eraser;
