//! A supervised task with a queue of requests.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use actix_rt::ArbiterHandle;
use judge_relay_base::fair_queue::FairQueue;
use judge_relay_store::{StoreError, StoreResult};
use judge_relay_supervision::catch_item;
use tokio::sync::{Notify, oneshot};

const RESTART_AFTER: Duration = Duration::from_millis(100);
/// An owner is woken by the first request in its queue, and then each time this many more wait. Waking it for each
/// would cost a switch of threads for each.
pub(super) const WAKE_EVERY: usize = 32;

/// A task that is restarted after a panic. It ends when this is dropped.
pub(crate) struct Task {
    _stop: oneshot::Sender<Infallible>,
}

impl Task {
    pub(crate) fn start(
        name: &'static str,
        thread: &ArbiterHandle,
        run: impl AsyncFn() -> Infallible + Send + 'static,
    ) -> Task {
        let (stop, stopped) = oneshot::channel();
        thread.spawn_fn(move || {
            let supervise = async move {
                loop {
                    let Err(panic) = catch_item(run()).await;
                    log::error!("{name} {panic}; it is restarted");
                    tokio::time::sleep(RESTART_AFTER).await;
                }
            };
            #[expect(clippy::disallowed_methods, reason = "the loop catches every panic")]
            actix_rt::spawn(async move {
                tokio::select! {
                    _ = stopped => {}
                    () = supervise => {}
                }
            });
        });
        Task { _stop: stop }
    }
}

/// What callers and their owner share.
pub(super) struct Mailbox<Request, Answer> {
    pub(super) queue: FairQueue<Request, StoreResult<Answer>>,
    /// See [`WAKE_EVERY`].
    pub(super) filled: Notify,
}

/// The callers' side of an owner.
pub(super) struct Owner<Request, Answer> {
    mailbox: Arc<Mailbox<Request, Answer>>,
    _task: Task,
}

impl<Request: Send + 'static, Answer: Send + 'static> Owner<Request, Answer> {
    /// `serve` must answer each request that it pops, within a time limit of its own.
    pub(super) fn start(
        name: &'static str,
        thread: &ArbiterHandle,
        serve: impl AsyncFn(&Mailbox<Request, Answer>) -> Infallible + Send + 'static,
    ) -> Self {
        let mailbox = Arc::new(Mailbox { queue: FairQueue::default(), filled: Notify::new() });
        let served = Arc::clone(&mailbox);
        Owner { mailbox, _task: Task::start(name, thread, async move || serve(&served).await) }
    }

    pub(super) fn has_room(&self, party: &str) -> bool {
        self.mailbox.queue.has_room(party)
    }

    /// Queues the request for up to `limit`, and returns the owner's answer. Cancel-safe.
    pub(super) async fn ask(&self, party: &str, request: Request, limit: Duration) -> StoreResult<Answer> {
        let error = |refusal| StoreError::of_queue(refusal, limit);
        let ticket = self.mailbox.queue.push(party, request).map_err(error)?;
        if ticket.queue_length == 1 || ticket.queue_length.is_multiple_of(WAKE_EVERY) {
            self.mailbox.filled.notify_one();
        }
        ticket.answer(limit).await.map_err(error)?
    }
}

#[cfg(test)]
mod tests {
    use actix_rt::Arbiter;
    use judge_relay_supervision::crash;

    use super::*;

    #[actix_web::test]
    async fn a_panic_costs_only_its_request() {
        let halve = async |mailbox: &Mailbox<u8, u8>| loop {
            match mailbox.queue.pop() {
                Some(waiting) if waiting.request % 2 == 1 => crash("an odd number"),
                Some(waiting) => drop(waiting.reply.send(Ok(waiting.request / 2))),
                None => mailbox.filled.notified().await,
            }
        };
        let owner = Owner::start("the test's owner", &Arbiter::current(), halve);
        let ask = |number| owner.ask("a", number, Duration::from_secs(600));
        let (odd, even) = tokio::join!(biased; ask(1), ask(4));
        assert!(odd.unwrap_err().is_outage());
        assert_eq!(even.unwrap(), 2);
    }
}
