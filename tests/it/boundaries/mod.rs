//! Each actor at its boundary: rows before, one pass, rows after; poison among good, outages, repetition, and a crash at every await.

mod controller_monitor;
mod counter_keeper;
mod gauge_collector;
mod judge_dispatcher;
mod judger;
mod listed_jobs;
mod notices;
mod outbox_poller;
mod pel_reaper;
mod reconciler;
mod result_applier;
mod retention_sweeper;
mod search_indexer;
mod stream_publisher;
