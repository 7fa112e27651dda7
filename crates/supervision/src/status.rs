//! Snapshots of an actor's status for operators.
//!
//! They carry no handle to the actor, so reading them never waits for it.

use chrono::{DateTime, Utc};
use judge_relay_protocol::states::ActorState;
use serde::Serialize;
use utoipa::ToSchema;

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
    /// When, by this process's clock.
    pub at: DateTime<Utc>,
}

/// How a pass ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PassOutcome {
    /// Something was done and more may be waiting.
    Progress,
    /// There was nothing (more) to do.
    Idle,
    /// The boundary failed; the text says why.
    Error(String),
}

/// The last pass of a loop.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct PassStatus {
    /// How it ended.
    pub outcome: PassOutcome,
    /// When it ended, by this process's clock.
    pub at: DateTime<Utc>,
    /// How long ago that was, in milliseconds, by a monotonic clock.
    pub age_ms: u64,
}

/// A snapshot of an actor's status.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ActorStatus {
    /// Its name.
    pub name: String,
    /// Its lifecycle state.
    pub state: ActorState,
    /// A description of what it waits for.
    pub waits_for: String,
    /// The external cause that it is blocked by; null if there is none.
    #[serde(rename = "hindrance")]
    pub blocked_by: Option<String>,
    /// Restarts since the process started, including requested ones.
    pub restarts: u64,
    /// The wait before the restart that is pending, in milliseconds.
    pub back_off_ms: Option<u64>,
    /// Its last failure, if it ever failed.
    pub last_failure: Option<FailureStatus>,
    /// Its last pass, if it runs a loop and one has ended.
    pub last_pass: Option<PassStatus>,
    /// Passes in a row that ended in an error.
    pub consecutive_errors: u64,
    /// Passes that have ended.
    pub passes: u64,
    /// The number of supervisor heartbeats that it has answered.
    pub turns: u64,
}
