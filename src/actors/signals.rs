//! Hints between the actors of one process: wake-ups, and news of the controller between two readings of the shared model.
//!
//! Not an actor. Any of it may be lost: PostgreSQL's next count corrects the numbers, and the next request finds a fault again.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use actix::Recipient;
use judge_relay_protocol::controller::answer::Fault;
use judge_relay_protocol::controller::limit::{News, Start};
use judge_relay_store::outbox::Heads;

use super::Wake;

/// Starts beyond this are dropped while the dispatcher takes none.
const STARTS_MAX: usize = 20_000;

/// The signals of one process.
#[derive(Default)]
pub struct Signals {
    pending: Mutex<Pending>,
    /// Woken when intents were published, or there may be room at the controller.
    pub dispatcher: Waker,
    /// Woken when outbox rows were written, or there is room in the streams.
    pub poller: Waker,
    /// Woken when a stream is missing, or there are jobs to watch again.
    pub reconciler: Waker,
    /// Woken when the event log has grown.
    pub own_events: Waker,
    /// Woken when events were committed.
    pub event_log: Waker,
    /// Tells the open waits of the HTTP server that events were logged.
    pub logged: Arc<tokio::sync::Notify>,
    /// Woken when events were logged, or a webhook request has ended.
    pub webhooks: Waker,
    /// Did more than a batch of intents wait in a lane when the OutboxPoller last looked? Other work then yields to judging.
    pub has_backlog: Arc<AtomicBool>,
}

/// What is known and not yet stored or acted on.
#[derive(Debug, Default)]
pub struct Pending {
    /// Callbacks that are not yet in the model; `None` if there were none.
    pub news: Option<News>,
    /// Starts that the dispatcher has not seen.
    pub starts: Vec<Start>,
    /// Attempts that ended here since PostgreSQL last counted.
    pub ended: i64,
    /// The limit on unstarted jobs, as last read.
    pub limit: usize,
    /// Why this process's own last request failed. It may be the only one with a wrong key or a broken route.
    pub own_fault: Option<Fault>,
    /// Why requests fail according to the model, as last read.
    pub shared_fault: Option<Fault>,
    /// A POST timed out: the ControllerMonitor is to send the check request.
    pub needs_check: bool,
    /// Were jobs in flight, of any replica, when PostgreSQL last counted?
    pub has_jobs: bool,
    /// The result of the Reconciler's last full scan of the outbox, for the OutboxPoller.
    pub rescanned: Option<Heads>,
}

impl Pending {
    /// Why this process sends no job.
    pub fn turned_away(&self) -> Option<&Fault> {
        self.own_fault.as_ref().or(self.shared_fault.as_ref())
    }

    /// Notes that a callback has arrived.
    pub fn heard(&mut self) -> &mut News {
        self.news.get_or_insert_default()
    }
}

impl Signals {
    /// Locks the signals; hold the guard only briefly.
    pub fn lock(&self) -> MutexGuard<'_, Pending> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Jobs have started or ended, and PostgreSQL knows: the dispatcher may send the next ones.
    pub fn make_room(&self, starts: &[Start], ended: usize) {
        if starts.is_empty() && ended == 0 {
            return;
        }
        let mut pending = self.lock();
        pending.ended += i64::try_from(ended).unwrap_or_default();
        if pending.starts.len() < STARTS_MAX {
            pending.starts.extend(starts);
            pending.heard().starts.extend(starts);
        }
        drop(pending);
        self.dispatcher.wake();
        if ended > 0 {
            self.event_log.wake();
        }
    }
}

/// The address of an actor that starts after those that wake it.
#[derive(Default)]
pub struct Waker(OnceLock<Recipient<Wake>>);

impl Waker {
    /// The actor has started.
    pub fn connect(&self, actor: Recipient<Wake>) {
        self.0.get_or_init(|| actor);
    }

    /// Wakes it. A full mailbox holds a wake-up already.
    pub fn wake(&self) {
        if let Some(actor) = self.0.get() {
            drop(actor.try_send(Wake));
        }
    }
}
