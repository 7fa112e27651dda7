//! Rows that go to their stream without waiting for a claim: the statement that writes them leases them to this process.
//!
//! Not an actor. What is written while nothing waits before it would be claimed at once, by a transaction of its own that its user waits
//! for. The lease is short: if this process dies after the commit, or whoever wrote the row is gone, others claim it soon.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use actix::Recipient;
use tokio::time::Instant;

use super::{Engine, PublishBatch, Wake};
use crate::store::outbox::{Lease, Leased};

/// A row that nobody has published is claimed after this.
const LEASE: Duration = Duration::from_secs(3);

/// What a process knows of whether rows may take the shortcut. These are hints: a wrong one changes the order of what came in one moment,
/// or costs a lease.
#[derive(Debug, Default)]
pub struct Shortcut {
    /// So many submissions may take it: nothing waits in any lane, and each stream has room for as many.
    room: AtomicUsize,
    /// The last batch did not reach its stream.
    is_blocked: AtomicBool,
    /// Events were written that somebody must claim.
    events_wait: AtomicBool,
    /// This process is about to end.
    is_closed: AtomicBool,
}

impl Shortcut {
    /// Nothing waits in any lane, and each lane's stream has room for so many.
    pub fn lanes_rest(&self, room: usize) {
        self.room.store(room, Ordering::Relaxed);
    }

    /// Something waits, or may: whoever comes now stands behind it.
    pub fn lanes_wait(&self) {
        self.lanes_rest(0);
    }

    /// May rows wait in PostgreSQL for room in a stream?
    pub fn may_lanes_wait(&self) -> bool {
        self.room.load(Ordering::Relaxed) == 0
    }

    /// Have events been written since the last time that are to be claimed?
    pub fn have_events_waited(&self) -> bool {
        self.events_wait.swap(false, Ordering::Relaxed)
    }

    /// Did a batch reach its stream?
    pub fn has_published(&self, did_reach: bool) {
        self.is_blocked.store(!did_reach, Ordering::Relaxed);
    }

    /// No more rows are leased by their writers: this process gives back what it has, and ends.
    pub fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }

    fn is_open(&self) -> bool {
        !self.is_blocked.load(Ordering::Relaxed) && !self.is_closed.load(Ordering::Relaxed)
    }

    fn takes_submission(&self) -> bool {
        let less = |room: usize| room.checked_sub(1);
        self.is_open() && self.room.fetch_update(Ordering::Relaxed, Ordering::Relaxed, less).is_ok()
    }
}

/// The ways on for rows that this process writes.
#[derive(Clone)]
pub struct Onward {
    /// What the actors share.
    pub engine: Arc<Engine>,
    /// Claims what was not leased by its writer.
    pub poller: Option<Recipient<Wake>>,
    /// Publishes the rest.
    pub publisher: Recipient<PublishBatch>,
    /// Told when a judging is in its stream.
    pub dispatcher: Option<Recipient<Wake>>,
}

impl Onward {
    /// For events that are written now; none: they are to be claimed.
    pub fn lease_for_events(&self) -> Option<Lease> {
        self.engine.shortcut.is_open().then(|| self.lease())
    }

    /// For one submission that is written now; none: it stands behind others.
    pub fn lease_for_submission(&self) -> Option<Lease> {
        self.engine.shortcut.takes_submission().then(|| self.lease())
    }

    fn lease(&self) -> Lease {
        Lease { owner: self.engine.instance, length: LEASE.min(self.engine.config.pace.lease) }
    }

    /// Has rows published that were leased by a statement that was begun at `written_at`. Nobody waits for the report: what does not go is
    /// claimed after its lease.
    pub fn publish(&self, rows: Vec<Leased>, written_at: Instant) {
        let lease = self.lease().length;
        let batch = PublishBatch { rows, claimed_at: written_at, lease, told: self.dispatcher.clone() };
        if self.publisher.try_send(batch).is_err() {
            self.engine.shortcut.has_published(false);
        }
    }

    /// Results have written `unleased` outbox rows that are to be claimed.
    pub fn have_ended(&self, unleased: usize) {
        if unleased == 0 {
            return;
        }
        self.engine.shortcut.events_wait.store(true, Ordering::Relaxed);
        if let Some(poller) = &self.poller {
            // A full mailbox holds a wake-up already.
            drop(poller.try_send(Wake));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn as_many_submissions_take_it_as_there_is_room_for_while_nothing_waits() {
        let shortcut = Shortcut::default();
        assert!(!shortcut.takes_submission(), "nobody has looked yet");
        shortcut.lanes_rest(2);
        assert_eq!([(); 3].map(|()| shortcut.takes_submission()), [true, true, false]);
        shortcut.lanes_rest(2);
        shortcut.lanes_wait();
        assert!(!shortcut.takes_submission());
    }

    #[test]
    fn nothing_takes_it_while_publishing_fails_or_when_the_process_ends() {
        let shortcut = Shortcut::default();
        shortcut.lanes_rest(9);
        shortcut.has_published(false);
        assert!(!shortcut.is_open() && !shortcut.takes_submission());
        shortcut.has_published(true);
        assert!(shortcut.is_open() && shortcut.takes_submission());
        shortcut.close();
        shortcut.has_published(true);
        assert!(!shortcut.is_open() && !shortcut.takes_submission());
    }
}
