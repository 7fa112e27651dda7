//! Retention, and the actors that keep counters and the search index up to date.

mod counter_keeper;
mod erased_events;
pub mod erasure;
mod retention;
mod retention_sweeper;
mod search_indexer;
