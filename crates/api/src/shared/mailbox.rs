//! The way in to an actor of the API. Unlike actix's mailbox, it is fair, and a caller can withdraw its request.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::fair_queue::{Demand, FairQueue};
use judge_relay_store::{StoreError, StoreResult};
use tokio::sync::Notify;

/// An actor is woken by a request at the front of its queue, and each time this many more wait. Waking it for each
/// would cost a switch of threads for each.
pub(super) const WAKE_EVERY: usize = 32;

/// The actor must answer each request that it pops, within a time limit of its own.
pub(super) struct Mailbox<Request, Answer> {
    pub(super) queue: FairQueue<Request, StoreResult<Answer>>,
    /// See [`WAKE_EVERY`].
    pub(super) filled: Notify,
}

impl<Request, Answer> Mailbox<Request, Answer> {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Mailbox { queue: FairQueue::default(), filled: Notify::new() })
    }

    /// Queues the request for up to `limit`, and returns the actor's answer. Cancel-safe.
    pub(super) async fn ask(&self, demand: Demand<'_>, request: Request, limit: Duration) -> StoreResult<Answer> {
        let error = |refusal| StoreError::of_queue(refusal, limit);
        let ticket = self.queue.push(demand, request).map_err(error)?;
        if ticket.is_next || ticket.queue_length.is_multiple_of(WAKE_EVERY) {
            self.filled.notify_one();
        }
        ticket.answer(limit).await.map_err(error)?
    }
}
