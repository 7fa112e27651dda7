//! The actors: one per failure boundary, in five groups, and the messages between them.
//!
//! A message never carries the only copy of any work: the row, its lease, the stream entry and its pending list, and
//! the controller's own retry hold it, so an actor may die at any await.

pub mod addresses;
mod dead_entry;
pub mod delivery;
mod errors;
pub mod events;
mod gathering;
mod isolation;
mod messages;
pub mod operator;
pub mod periodic;
pub mod recovery;
pub(crate) mod start;
pub mod upkeep;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use judge_relay_config::Config;
use judge_relay_operations::delivery::health::Health;
use judge_relay_protocol::release::Release;
use judge_relay_store::Pool;
use judge_relay_stream::Streams;
use judge_relay_supervision::{Escalation, Policy};
use tokio::sync::{Notify, SetOnce};
use uuid::Uuid;

use self::addresses::Addresses;
use self::errors::ActorErrors;
use self::gathering::Gathering;
pub use self::messages::*;
use self::recovery::loss_detector::Evidence;

/// What the actors of a process share: configuration, adapters, addresses, and the little state that must outlive an
/// actor or that the HTTP server and the shutdown read. Each of the five core actors gets only its `Resources` from it.
///
/// Those are OutboxPoller, StreamPublisher, PelReaper, CallbackVerifier and ResultApplier. Each `Resources` struct is
/// declared next to its actor, with only the stores, addresses, shared state and settings that the actor uses.
pub struct Engine {
    pub config: Arc<Config>,
    /// Connections of the engine; the HTTP server has its own, so that neither starves the other.
    pub pool: Pool,
    pub streams: Streams,
    /// This process: the owner of leases, the name of its consumers.
    pub instance: Uuid,
    pub addresses: Addresses,
    /// The JudgeDispatcher's batches whose POSTs or outcomes are in progress. The shutdown waits for them, and cannot
    /// ask an actor that may hang.
    pub dispatching: AtomicUsize,
    /// What this process remembers in case PostgreSQL loses data. It must survive restarts and full mailboxes.
    pub evidence: Arc<Evidence>,
    /// Why it refuses submissions or cannot use Redis. The HTTP server must report that while actors are down.
    pub health: Arc<Health>,
    /// Why the actors of the journey have last failed.
    errors: Arc<ActorErrors>,
    /// JudgeDispatcher sets it at each count. Two of its readers take no hints, so that nothing delays their callbacks.
    gathering: Arc<Gathering>,
    /// The OutboxPoller's latest [`Backlog`], for the HTTP server.
    pub has_backlog: Arc<AtomicBool>,
    /// The database may be a copy, so no job and no webhook is sent. Start-up sets and clears it, because an actor
    /// must know it before its first pass.
    pub may_be_copy: Arc<AtomicBool>,
    /// The EventLogWriter tells the open waits of the HTTP server that events were logged.
    pub logged: Arc<Notify>,
    /// This replica isn't ready yet, but Kubernetes may retire an older one for it. Start-up sets and clears it.
    pub is_upgrading: Arc<AtomicBool>,
    /// The Heartbeat sets it if a newer release has taken the database over. The process then exits.
    pub newer_release: Arc<SetOnce<Release>>,
}

impl Engine {
    /// The engine of a process whose actors have not started.
    pub fn new(config: Arc<Config>, pool: Pool, streams: Streams, instance: Uuid) -> Engine {
        Engine {
            config,
            pool,
            streams,
            instance,
            addresses: Addresses::default(),
            dispatching: AtomicUsize::new(0),
            evidence: Arc::new(Evidence::default()),
            health: Arc::new(Health::default()),
            errors: Arc::new(ActorErrors::default()),
            gathering: Arc::default(),
            has_backlog: Arc::new(AtomicBool::new(false)),
            may_be_copy: Arc::new(AtomicBool::new(false)),
            logged: Arc::new(Notify::new()),
            is_upgrading: Arc::new(AtomicBool::new(false)),
            newer_release: Arc::new(SetOnce::new()),
        }
    }

    /// Whether jobs and webhooks wait for an operator to say that the database is the original or a copy.
    pub fn awaits_decision(&self) -> bool {
        self.may_be_copy.load(Ordering::Relaxed)
    }

    /// The name of this process's consumers.
    pub fn consumer(&self) -> String {
        self.instance.to_string()
    }
}

/// The default policy, which each actor adjusts.
fn policy(name: &'static str, escalation: Escalation) -> Policy {
    let mut policy = Policy::new(name, escalation);
    policy.hang_after = Duration::from_secs(60);
    policy.passes.limit = Duration::from_secs(20);
    // Work must resume within seconds of a failover, however long the outage was.
    policy.passes.back_off_max = Duration::from_secs(2);
    policy
}
