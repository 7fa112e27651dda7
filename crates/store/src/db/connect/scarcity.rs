//! Shares connections out when PostgreSQL or a pooler allows fewer than configured.
//!
//! Connections are opened in the order of their [`Rank`]. After a refusal, no part of a pool grows beyond one connection
//! for a while, and a part that has none gets one that another part gives up. A pooler that lets clients wait stops the
//! growth too. But nothing is closed for it, because a slow server looks the same.

use std::time::{Duration, Instant};

use super::session::{Purpose, ReadyConnection};
use super::{ConnectCause, ConnectError, Connector, Owner};

/// No part grows for this long after a refusal.
const NO_GROWTH: Duration = Duration::from_secs(10);
/// The server frees a connection slot shortly after the connection is closed.
const RETRY_AFTER: Duration = Duration::from_millis(50);
const RETRIES: u32 = 3;
/// A login waits at most this long for those of a higher rank, which may be failing.
const PRECEDENCE_LIMIT: Duration = Duration::from_millis(500);
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// How much the next connection of a part matters, least first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Further,
    First,
    FirstReserved,
}

impl Connector {
    /// Opens a connection for a part of a pool.
    pub(crate) async fn open_pooled(&self, purpose: Purpose) -> Result<ReadyConnection, ConnectError> {
        let has_one = || self.open_count(purpose.owner) > 0;
        if let Some(owner) = purpose.owner {
            tokio::time::timeout(PRECEDENCE_LIMIT, self.let_higher_ranks_connect(owner)).await.ok();
        }
        if let Some(error) = self.recent_refusal()
            && has_one()
        {
            return Err(error);
        }
        let mut retries = 0;
        loop {
            let error = match self.open(purpose).await {
                Err(error) if error.cause.is_connection_limit() => error,
                other => return other,
            };
            if self.known().refusal.replace((Instant::now(), error.clone())).is_none() {
                log::warn!("continuing with fewer connections than configured: {error}");
            }
            if error.cause == ConnectCause::PoolerQueue || has_one() || retries == RETRIES || !self.give_one_up() {
                return Err(error);
            }
            retries += 1;
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }

    /// Notes that this part opens a connection even without work.
    pub(crate) fn keep_one_for(&self, owner: Owner) {
        self.known().keepers.push(owner);
    }

    /// While connections are scarce, only a reserved part opens one without having work for it.
    pub(crate) fn may_keep_one(&self, owner: Owner) -> bool {
        self.on_hold().is_none() && (self.rank(owner) != Rank::First || self.recent_refusal().is_none())
    }

    /// Returns when a login waits for the parts that have no connection.
    pub(crate) async fn first_connections_wanted(&self) {
        self.0.first_connections_wanted.notified().await;
    }

    async fn let_higher_ranks_connect(&self, owner: Owner) {
        let keepers = self.known().keepers.clone();
        while keepers.iter().any(|other| self.rank(*other) > self.rank(owner)) {
            self.0.first_connections_wanted.notify_waiters();
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    fn rank(&self, owner: Owner) -> Rank {
        match self.open_count(Some(owner)) {
            0 if owner.is_reserved => Rank::FirstReserved,
            0 => Rank::First,
            _ => Rank::Further,
        }
    }

    fn recent_refusal(&self) -> Option<ConnectError> {
        let (at, error) = self.known().refusal.clone()?;
        (at.elapsed() < NO_GROWTH).then_some(error)
    }

    fn open_count(&self, owner: Option<Owner>) -> usize {
        self.links().iter().filter(|link| link.owner == owner && !link.state().is_retired).count()
    }

    /// Closes a connection of the largest part, preferably an idle one. Returns false if no part can spare one.
    fn give_one_up(&self) -> bool {
        let spare = self.links().into_iter().filter_map(|link| {
            let (owner, count) = (link.owner?, self.open_count(link.owner));
            let (is_idle, is_retired) = {
                let state = link.state();
                (state.is_idle, state.is_retired)
            };
            (!is_retired && (count > 1 || !owner.is_reserved)).then_some(((is_idle, count), link))
        });
        spare.max_by_key(|(rank, _)| *rank).map(|(_, link)| link.retire()).is_some()
    }
}
