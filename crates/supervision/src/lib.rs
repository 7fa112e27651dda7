//! Runs actix actors and restarts them when they panic, stop or hang. See this crate's README.md.

mod back_off;
mod cell;
mod escalation;
mod outage;
mod panics;
mod pass_loop;
mod policy;
mod registry;
mod status;
mod supervisor;
mod watchdog;

pub use cell::{ActorHandle, InFlight};
pub use escalation::{EXIT_RESTARTS_EXHAUSTED, EXIT_THREAD_STUCK, Escalation, exit_process_hook, exit_stuck_process};
pub use panics::{PanicText, catch_item, crash};
pub use pass_loop::{PassLoop, Progress, Unavailable};
pub use policy::{CheckedPolicy, PassPolicy, Policy, PolicyError, rest_after};
pub use registry::{InjectedFault, Registry};
pub use status::{ActorState, ActorStatus, FailureKind, FailureStatus, PassOutcome, PassStatus};
pub use supervisor::supervise;
pub use watchdog::Watchdog;
