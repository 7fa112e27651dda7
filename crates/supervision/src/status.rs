//! Snapshots of an actor's status for operators.
//!
//! They carry no handle to the actor, so reading them never waits for it.

use chrono::{DateTime, Utc};
use serde::Serialize;
use utoipa::ToSchema;

/// The lifecycle state of an actor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ActorState {
    /// Created, but it has not run yet.
    Starting,
    /// It is running, even if its passes fail: an outage is not a crash.
    Running,
    /// It failed and waits to be restarted.
    BackingOff,
    /// It failed more often than its policy allows and waits up to a minute to restart, until it is healthy again.
    Failing,
    /// It finishes its current work and starts no new pass.
    Draining,
    /// Its loop has ended after a drain, its thread has stopped, or it was given up.
    Stopped,
}

/// How an actor failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FailureKind {
    /// A handler, a future, a timer or a pass of it panicked.
    Panic,
    /// It stopped itself.
    Stop,
    /// It made no progress within its hang timeout.
    Hang,
}

/// The last failure of an actor.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct FailureStatus {
    /// The kind of failure.
    pub kind: FailureKind,
    /// The message.
    pub text: String,
    /// When it happened, according to this process's clock.
    pub at: DateTime<Utc>,
}

/// How a loop iteration ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PassOutcome {
    /// Something was done and more may be waiting.
    Progress,
    /// There was nothing (more) to do.
    Idle,
    /// The system that the actor depends on failed. The text says why.
    Error(String),
}

/// The last iteration of a loop.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct PassStatus {
    /// How it ended.
    pub outcome: PassOutcome,
    /// When it ended, according to this process's clock.
    pub at: DateTime<Utc>,
    /// How long ago it ended, in milliseconds, according to a monotonic clock.
    pub age_ms: u64,
}

/// A snapshot of an actor's status.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ActorStatus {
    /// Its name.
    pub name: String,
    /// Its lifecycle state.
    pub state: ActorState,
    /// A description of what the actor is waiting for.
    pub waits_for: String,
    /// The external cause that's blocking the actor, or null if there isn't one.
    #[serde(rename = "hindrance")]
    pub blocked_by: Option<String>,
    /// The number of restarts since the process started, including requested ones.
    pub restarts: u64,
    /// The delay before the pending restart, in milliseconds.
    pub back_off_ms: Option<u64>,
    /// Its last failure, if it has ever failed.
    pub last_failure: Option<FailureStatus>,
    /// Its last loop iteration, if it runs a loop and has completed one.
    pub last_pass: Option<PassStatus>,
    /// The number of consecutive loop iterations that ended in an error.
    pub consecutive_errors: u64,
    /// The number of loop iterations that have ended.
    pub passes: u64,
    /// The number of supervisor heartbeats that the actor has responded to.
    pub turns: u64,
}
