//! Clean-up and derived data. No submission waits for these actors.

pub mod archive_writer;
pub mod counter_keeper;
pub mod retention_sweeper;
pub mod search_indexer;
pub mod statistics_keeper;
