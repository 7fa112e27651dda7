//! Clean-up and derived data. No submission waits for these actors.

pub mod counter_keeper;
pub mod retention_sweeper;
pub mod statistics_keeper;
