//! The actors: one per failure boundary, in five groups, and the messages between them.
//!
//! A message never carries the only copy of anything: the row, its lease, the stream entry and its pending list, and
//! the controller's own retry hold the work, so an actor may die at any await.

pub mod delivery;
pub mod events;
mod isolation;
pub mod operator;
pub mod periodic;
pub mod recovery;
pub mod signals;
pub(crate) mod start;
pub mod upkeep;

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use actix::Message;
use bytes::Bytes;
use judge_relay_config::Config;
use judge_relay_protocol::callback_url::AuthenticCallback;
use judge_relay_protocol::submission::Applied;
use judge_relay_store::Pool;
use judge_relay_store::outbox::Leased;
use judge_relay_store::results::Incoming;
use judge_relay_stream::{Entry, Streams};
use judge_relay_supervision::{Escalation, Policy};
// All actors use tokio's clock, which tests can pause and advance.
use tokio::time::Instant;
use uuid::Uuid;

use self::signals::Signals;

/// What every actor of a process shares: configuration and adapters, and hints that may be lost.
pub struct Engine {
    /// The configuration.
    pub config: Arc<Config>,
    /// Connections of the engine; the HTTP server has its own, so that neither starves the other.
    pub pool: Pool,
    /// The streams.
    pub streams: Streams,
    /// This process: the owner of leases, the name of its consumers.
    pub instance: Uuid,
    /// Batches whose POSTs or outcomes are in progress.
    pub dispatching: AtomicUsize,
    /// What this process knows of the controller beyond the shared model.
    pub signals: Signals,
    /// What this process remembers in case PostgreSQL loses data.
    pub evidence: recovery::loss_detector::Evidence,
    /// Why it refuses submissions or cannot use Redis; shared with the HTTP server.
    pub health: Arc<judge_relay_operations::health::Health>,
}

impl Engine {
    /// The name of this process's consumers.
    pub fn consumer(&self) -> String {
        self.instance.to_string()
    }
}

/// Leased rows to publish. The batch is not sent if its lease is about to expire.
#[derive(Message)]
#[rtype(result = "PublishReport")]
pub struct PublishBatch {
    /// The rows.
    pub rows: Vec<Leased>,
    /// An instant just before the claim.
    pub claimed_at: Instant,
    /// The duration of the lease.
    pub lease: Duration,
}

/// The outcome of publishing a batch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PublishReport {
    /// Rows published and marked.
    pub published: usize,
    /// Rows put into quarantine.
    pub quarantined: usize,
    /// Why the rest was not published, if it was for a reason outside the rows.
    pub outage: Option<String>,
}

/// Entries of a lane's stream, read or taken over, that ask for a judging. The sender waits until they are handled.
#[derive(Message)]
#[rtype(result = "()")]
pub struct Dispatch(pub Vec<Entry>);

/// An authentic callback whose body has not been parsed.
#[derive(Message)]
#[rtype(result = "Result<Stored, NotStored>")]
pub struct VerifyCallback {
    /// What its URL says.
    pub callback: AuthenticCallback,
    /// Its raw body.
    pub body: Bytes,
    /// When its last byte came.
    pub received_at: Instant,
}

/// How an authentic callback was stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// An update, kept in memory because it is only a hint.
    Noted,
    /// A finish whose transaction has committed.
    Applied,
    /// A finish that PostgreSQL refused, stored as a dead letter.
    DeadLettered,
    /// A finish buffered in Redis.
    Buffered,
}

impl Stored {
    /// The label value in the metrics.
    pub const fn as_str(self) -> &'static str {
        match self {
            Stored::Noted => "noted",
            Stored::Applied => "applied",
            Stored::DeadLettered => "buried",
            Stored::Buffered => "spilled",
        }
    }
}

/// Neither PostgreSQL nor Redis has stored the callback, so the controller has to retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotStored;

/// Verified finishes to apply; the answer comes after their transaction has committed.
#[derive(Message)]
#[rtype(result = "Result<Vec<Effect>, NotApplied>")]
pub struct ApplyResults {
    /// The finishes.
    pub incoming: Vec<Incoming>,
    /// The sender's timeout.
    pub limit: Duration,
}

/// The final outcome of a finish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It was applied, with this effect.
    Applied(Applied),
    /// PostgreSQL refuses it: it is kept whole as a dead letter.
    DeadLettered,
}

impl Effect {
    /// The label value in the metrics.
    pub fn disposition(&self) -> &'static str {
        match self {
            Effect::Applied(applied) => applied.disposition(),
            Effect::DeadLettered => "buried",
        }
    }
}

/// The transaction did not commit, or its outcome is unknown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not applied: {0}")]
pub struct NotApplied(pub String);

/// Starts a pass now instead of at the next poll. Losing this message only adds latency.
#[derive(Message, Clone, Copy)]
#[rtype(result = "()")]
pub struct Wake;

/// The default policy, which each actor adjusts.
fn policy(name: &'static str, escalation: Escalation) -> Policy {
    let mut policy = Policy::new(name, escalation);
    policy.hang_after = Duration::from_secs(60);
    policy.passes.limit = Duration::from_secs(20);
    // Work must resume within seconds of a failover, however long the outage was.
    policy.passes.back_off_max = Duration::from_secs(2);
    policy
}
