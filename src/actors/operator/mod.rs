//! The actors that execute operator commands and report the state of the service.

pub mod callback_prober;
pub mod gauge_collector;
pub mod grading_reviewer;
pub mod health_reporter;
pub mod rejudge_runner;
pub mod steward;
pub mod storage_monitor;
pub mod user_change_finisher;
pub mod verification_runner;
