//! A borrowed connection, and its way back to the pool.
//!
//! A caller that times out leaves its connection with an answer outstanding. Closing that connection would not stop the
//! statement, and a slow server would have to start a process and prepare every statement again, which makes more
//! callers time out. So the connection first gets some time to finish.

use std::ops::{Deref, DerefMut};
use std::time::Duration;

use diesel_async::AsyncPgConnection;
use judge_relay_base::fair_semaphore::FairPermit;
use judge_relay_base::pool_gate::Turn;
use tokio::runtime::Handle;

use super::part::Manager;

/// The time for an outstanding answer. The server ends a request's statement sooner than this.
const FINISH_LIMIT: Duration = Duration::from_secs(2);

/// A borrowed connection. When dropped it goes back, or is closed if it is broken or in a transaction.
pub struct Connection(Option<Borrowed>);

struct Borrowed {
    session: bb8::PooledConnection<'static, Manager>,
    _turn: Turn,
    /// One for each [limited](super::Pool::limited) pool that it came through.
    permits: Vec<FairPermit>,
}

impl Connection {
    pub(super) fn new(session: bb8::PooledConnection<'static, Manager>, turn: Turn) -> Self {
        Connection(Some(Borrowed { session, _turn: turn, permits: Vec::new() }))
    }

    /// Keeps the permit until the connection is back in its pool.
    pub(super) fn holding(mut self, permit: Option<FairPermit>) -> Self {
        if let Some(borrowed) = &mut self.0 {
            borrowed.permits.extend(permit);
        }
        self
    }

    /// Announces that the caller raises `statement_timeout`, so that a long statement is not taken for a silent server.
    pub(crate) fn expect_statements_up_to(&self, limit: Duration) {
        if let Some(borrowed) = &self.0 {
            borrowed.session.raise_limit(limit);
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        let Some(mut borrowed) = self.0.take() else { return };
        if borrowed.session.has_answered() {
            borrowed.permits.iter().for_each(FairPermit::note_completed);
        } else if borrowed.session.only_owes_answers()
            && let Ok(runtime) = Handle::try_current()
        {
            runtime.spawn(async move {
                // The pool closes a connection that has not finished.
                tokio::time::timeout(FINISH_LIMIT, borrowed.session.discard_answers()).await.ok();
                drop(borrowed);
            });
        }
    }
}

impl Deref for Connection {
    type Target = AsyncPgConnection;

    fn deref(&self) -> &AsyncPgConnection {
        let Some(borrowed) = &self.0 else { unreachable!("only drop takes the connection") };
        &borrowed.session
    }
}

impl DerefMut for Connection {
    fn deref_mut(&mut self) -> &mut AsyncPgConnection {
        let Some(borrowed) = &mut self.0 else { unreachable!("only drop takes the connection") };
        &mut borrowed.session
    }
}
