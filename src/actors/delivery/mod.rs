//! The way of a submission to the judge, and of its result back.

pub mod callback_verifier;
pub mod controller_monitor;
pub mod judge_dispatcher;
pub mod outbox_poller;
pub mod result_applier;
pub mod stream_publisher;
