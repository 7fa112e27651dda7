//! Each actor at its boundary: rows before, one pass, rows after; poison among good, outages, repetition, and a crash at every await.

mod controller_monitor;
mod gauge_collector;
mod judge_dispatcher;
mod outbox_poller;
mod pel_reaper;
mod reconciler;
mod result_applier;
mod retention_sweeper;
mod statistics_keeper;
mod stream_publisher;
