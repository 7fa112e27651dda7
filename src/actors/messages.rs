//! What the actors tell each other. actors.md lists the messages whose sender waits for a response. The others are
//! hints, which are dropped if the mailbox is full. In their names, *controller* means the judge.

use std::time::Duration;

use actix::Message;
use bytes::Bytes;
use judge_relay_protocol::callback_url::AuthenticCallback;
use judge_relay_protocol::controller::answer::RequestFault;
use judge_relay_protocol::flow::Publishing;
use judge_relay_protocol::flow::limit::News;
use judge_relay_protocol::submission::Applied;
use judge_relay_protocol::{JudgeId, named_enum};
use judge_relay_store::delivery::judge_results::Incoming;
use judge_relay_store::delivery::outbox::{FoundRow, Leased};
use judge_relay_stream::Entry;
// All actors use tokio's clock, which tests can pause and advance.
use tokio::time::Instant;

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

named_enum! {
    /// How an authentic callback was stored.
    pub enum Stored {
        /// An update, kept in memory because it is only a hint.
        Noted = "noted",
        /// A finish whose transaction has committed.
        Applied = "applied",
        /// A finish that PostgreSQL refused, stored as a dead letter.
        DeadLettered = "buried",
        /// A finish buffered in Redis.
        Buffered = "spilled",
    }
}

/// Neither PostgreSQL nor Redis has stored the callback, so the judge has to retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotStored;

/// A verified finish to apply; the answer comes after its transaction has committed.
#[derive(Message)]
#[rtype(result = "Result<Effect, NotApplied>")]
pub struct ApplyResult {
    /// The finish.
    pub incoming: Incoming,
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
///
/// The API or any actor sends it to the next actor.
#[derive(Message, Clone, Copy)]
#[rtype(result = "()")]
pub struct Wake;

/// A message without an answer, whose only effect is to update its recipient's state. It starts no pass.
pub trait Hint: Message<Result = ()> + Send + 'static {}

/// A periodic actor that takes this hint between two passes.
pub trait Receives<M: Hint> {
    fn receive(&mut self, hint: M);
}

/// What callbacks have shown. One message covers a whole transaction.
///
/// CallbackVerifier and ResultApplier send it to JudgeDispatcher. It's safe to lose, because the dispatcher also counts
/// the jobs in PostgreSQL.
#[derive(Message, Debug, Default)]
#[rtype(result = "()")]
pub struct CallbackNews {
    pub news: News,
    /// The jobs whose finish it has stored.
    pub ended: Vec<JudgeId>,
}

/// What the ControllerMonitor has found; `None` means that requests work.
///
/// It goes to JudgeDispatcher. It's safe to lose, because the dispatcher also reads the judge's state from PostgreSQL.
#[derive(Message, Debug)]
#[rtype(result = "()")]
pub enum ControllerFault {
    /// The result of this replica's check request.
    Checked(Option<RequestFault>),
    /// What the shared model says.
    Stored(Option<RequestFault>),
}

/// The dispatcher's view of the controller. It is repeated, so a recipient keeps only the latest.
///
/// It goes to ControllerMonitor, OutboxPoller, PelReaper, Reconciler, StatisticsKeeper and SearchIndexer. It's safe to
/// lose, because it's resent regularly.
#[derive(Message, Clone, Debug)]
#[rtype(result = "()")]
pub struct DispatcherStatus {
    /// Why this replica's last request failed.
    pub own_fault: Option<RequestFault>,
    /// The dispatcher sends no job, because of its own fault or that of the shared model.
    pub is_blocked: bool,
    pub publishing: Publishing,
    /// Jobs of any replica were in flight at the last count.
    pub has_jobs: bool,
}

/// A POST timed out, so the controller needs the check request.
///
/// JudgeDispatcher sends it to ControllerMonitor. It's safe to lose, because the next timeout sends another one.
#[derive(Message, Debug)]
#[rtype(result = "()")]
pub struct PostTimedOut;

/// A page of Reconciler's scan of the waiting outbox rows.
///
/// It goes to OutboxPoller. It's safe to lose, because it's resent regularly.
#[derive(Message, Debug)]
#[rtype(result = "()")]
pub struct OutboxScanned(pub Vec<FoundRow>);

/// Whether more than a batch of intents waits in a lane. Other work then yields to judging.
///
/// OutboxPoller sends it to SearchIndexer. It's safe to lose, because it's resent regularly.
#[derive(Message, Debug)]
#[rtype(result = "()")]
pub struct Backlog(pub bool);

impl Hint for CallbackNews {}
impl Hint for ControllerFault {}
impl Hint for DispatcherStatus {}
impl Hint for PostTimedOut {}
impl Hint for OutboxScanned {}
impl Hint for Backlog {}
