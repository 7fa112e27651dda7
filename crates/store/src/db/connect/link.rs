//! One open connection as other threads see it: whether it is in use, whether it waits for an answer, and a way to close it.

use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use diesel::connection::InstrumentationEvent;
use judge_relay_protocol::position::Timeline;
use tokio::sync::Notify;

/// One address of one host of the URL.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Server {
    /// Position in the URL.
    pub(super) endpoint: usize,
    /// None for a Unix socket.
    pub(super) address: Option<IpAddr>,
}

/// The part of a pool that a connection belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Owner {
    id: usize,
    /// It never gives up its last connection.
    pub(crate) is_reserved: bool,
}

impl Owner {
    pub(crate) fn new(is_reserved: bool) -> Owner {
        static OWNERS: AtomicUsize = AtomicUsize::new(0);
        Owner { id: OWNERS.fetch_add(1, Ordering::Relaxed), is_reserved }
    }
}

pub(super) struct Link {
    pub(super) server: Server,
    pub(super) owner: Option<Owner>,
    state: Mutex<State>,
    closing: Notify,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) timeline: Option<Timeline>,
    /// When the server was started. That identifies it, whatever its address.
    pub(super) server_started: String,
    /// Statements that were started and have no answer.
    pub(super) unanswered: usize,
    pub(super) answered_at: Option<Instant>,
    /// The `statement_timeout` of its present user, if that has set one; otherwise zero.
    pub(super) raised_limit: Duration,
    /// It is idle in its pool.
    pub(super) is_idle: bool,
    /// It is closed, or will be when it returns to its pool.
    pub(super) is_retired: bool,
}

impl Link {
    pub(super) fn new(server: Server, owner: Option<Owner>) -> Link {
        Link { server, owner, state: Mutex::default(), closing: Notify::new() }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// diesel reports no end of a statement whose future was dropped, so that one stays unanswered.
    pub(super) fn observe(&self, event: &InstrumentationEvent<'_>) {
        let mut state = self.state();
        match event {
            InstrumentationEvent::StartQuery { .. } => state.unanswered += 1,
            InstrumentationEvent::FinishQuery { .. } => {
                state.unanswered = state.unanswered.saturating_sub(1);
                state.answered_at = Some(Instant::now());
            }
            _ => {}
        }
    }

    /// Closes it now; running statements fail.
    pub(super) fn close(&self) {
        self.state().is_retired = true;
        self.closing.notify_one();
    }

    /// Closes it as soon as nobody uses it.
    pub(super) fn retire(&self) {
        let mut state = self.state();
        state.is_retired = true;
        if state.is_idle {
            self.closing.notify_one();
        }
    }

    pub(super) async fn closing(&self) {
        self.closing.notified().await;
    }
}
