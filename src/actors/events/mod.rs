//! The event log and its ways to consumers.

pub mod event_log_writer;
pub mod own_event_forwarder;
pub mod own_event_publisher;
pub mod webhook_sender;
