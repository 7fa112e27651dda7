//! The actors: one file, one failure boundary, in the order in which a submission meets them, and the messages between them.
//!
//! A message never carries the only copy of anything: the row, its lease, the stream entry and its pending list, and the
//! controller's own retry are the truth, so an actor may die at any await.

pub mod outbox_poller;

pub mod stream_publisher;

pub mod judge_dispatcher;

pub mod controller_monitor;

pub mod pel_reaper;

pub mod callback_verifier;

pub mod result_applier;

pub mod event_log_writer;

pub mod webhook_sender;

pub mod reconciler;

pub mod loss_detector;

pub mod health_reporter;

pub mod rejudge_runner;

pub mod retention_sweeper;

pub mod heartbeat;

pub mod steward;

pub mod gauge_collector;

pub mod counter_keeper;

pub mod statistics_keeper;

mod isolation;

pub mod periodic;

pub(crate) mod start;

pub mod signals;

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use actix::Message;
use actix_web::web::Bytes;
// The runtime's clock, not std's, in all actors: a test can stop it and put it forward.
use tokio::time::Instant;
use uuid::Uuid;

use self::signals::Signals;
use crate::config::Config;
use crate::protocol::callback_url::AuthenticCallback;
use crate::protocol::submission::Applied;
use crate::store::Pool;
use crate::store::outbox::Leased;
use crate::store::results::Incoming;
use crate::stream::{Entry, Streams};
use crate::supervision::{Escalation, Policy};

/// What every actor of a process shares: configuration and adapters, and hints that may be lost.
pub struct Engine {
    /// The configuration.
    pub config: Arc<Config>,
    /// Connections of the engine; the HTTP edge has its own, so that neither starves the other.
    pub pool: Pool,
    /// The streams.
    pub streams: Streams,
    /// This process: the owner of leases, the name of its consumers.
    pub instance: Uuid,
    /// Batches whose POSTs or outcomes are under way.
    pub dispatching: AtomicUsize,
    /// What this process knows of the controller beyond the shared model.
    pub signals: Signals,
    /// What this process remembers in case PostgreSQL loses data.
    pub evidence: loss_detector::Evidence,
    /// Why it refuses submissions or cannot use Redis; shared with the HTTP edge.
    pub health: Arc<crate::health::Health>,
}

impl Engine {
    /// The name of this process's consumers.
    pub fn consumer(&self) -> String {
        self.instance.to_string()
    }
}

/// Leased rows to publish. The instant lies before their claim: what is older than the lease allows is not sent any more.
#[derive(Message)]
#[rtype(result = "PublishReport")]
pub struct PublishBatch {
    /// The rows.
    pub rows: Vec<Leased>,
    /// Before they were claimed.
    pub claimed_at: Instant,
    /// For how long they were.
    pub lease: Duration,
}

/// What became of a batch.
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

/// A callback whose tag is authentic; its body has not been looked at.
#[derive(Message)]
#[rtype(result = "Result<Stored, NotStored>")]
pub struct VerifyCallback {
    /// What its URL says.
    pub callback: AuthenticCallback,
    /// Its body as it came.
    pub body: Bytes,
    /// When its last byte came.
    pub received_at: Instant,
}

/// Where an authentic callback is, or what it did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// An update, kept in memory as the hint that it is.
    Noted,
    /// A finish whose transaction has committed.
    Applied,
    /// A finish that PostgreSQL refuses, as a dead letter.
    Buried,
    /// A finish that waits in Redis.
    Spilled,
}

impl Stored {
    /// The word used in the metrics.
    pub const fn as_str(self) -> &'static str {
        match self {
            Stored::Noted => "noted",
            Stored::Applied => "applied",
            Stored::Buried => "buried",
            Stored::Spilled => "spilled",
        }
    }
}

/// Neither PostgreSQL nor Redis has it: the controller must come again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotStored;

/// Verified finishes to apply; the answer comes after their transaction has committed.
#[derive(Message)]
#[rtype(result = "Result<Vec<Effect>, NotApplied>")]
pub struct ApplyResults {
    /// The finishes.
    pub incoming: Vec<Incoming>,
    /// The sender waits so long and no longer.
    pub limit: Duration,
}

/// What became of a finish that needs no further try.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It was applied, and did this.
    Applied(Applied),
    /// PostgreSQL refuses it: it is kept whole as a dead letter.
    Buried,
}

impl Effect {
    /// The word used in the metrics.
    pub fn disposition(&self) -> &'static str {
        match self {
            Effect::Applied(applied) => applied.disposition(),
            Effect::Buried => "buried",
        }
    }
}

/// The transaction did not commit, or nobody knows.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not applied: {0}")]
pub struct NotApplied(pub String);

/// Work has arrived: look now instead of at the next poll. Losing it costs latency only.
#[derive(Message, Clone, Copy)]
#[rtype(result = "()")]
pub struct Wake;

/// The limits that all actors share; each file changes what is its own.
fn policy(name: &'static str, escalation: Escalation) -> Policy {
    let mut policy = Policy::new(name, escalation);
    policy.hang_after = Duration::from_secs(60);
    policy.passes.limit = Duration::from_secs(20);
    // Work must resume within seconds of a failover, however long the outage was.
    policy.passes.back_off_max = Duration::from_secs(2);
    policy
}
