//! The protocol with everything around it that can fail, explored exhaustively for small numbers. Not a test of the
//! stores or the actors: those run in `tests/it`. The rows change by the transition function in `crates/lab/src/model`,
//! which decides with the service's own functions.
//!
//! The tests also remove the safeguards one at a time and expect each removal to cause a violation. To explore two
//! faults in the same run, use `env JUDGE_RELAY_MODEL=large cargo test --release --test model`.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "all of it is tests, and the number of states is worth a line"
)]

mod actions;
mod decisions;
mod event_log;
mod processes;
mod promises;
mod protocol;
mod removals;
mod steps;
mod webhooks;
mod world;
