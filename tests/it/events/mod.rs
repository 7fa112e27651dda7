//! Events after their publication: the stream, the log, the feed, webhooks, replays and quarantine.

pub mod event_log;
pub mod feed;
mod own_events;
mod quarantine;
mod replays;
mod stream;
pub mod webhooks;
