//! Connection pools for PostgreSQL.
//!
//! The thread that opened a connection drives it. If another thread uses it, each answer wakes both threads, which
//! takes longer than most statements. A pool is therefore divided into parts, and each thread uses only one.

mod connection;
mod part;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_base::fair_queue::Refusal;
use judge_relay_base::fair_semaphore::{FairPermit, FairSemaphore};
use judge_relay_base::stale_connections::StaleConnectionCheck;
use judge_relay_protocol::position::Timeline;
use thread_local::ThreadLocal;
use tokio::time::sleep;

pub use self::connection::Connection;
use self::part::no_connection;
pub use self::part::{Part, PartKind};
use crate::db::connect::{Connector, ReadyConnection};
use crate::db::sql::sql;
use crate::{StoreError, StoreResult};

/// Connections may lead to a server that a failover has made a standby.
pub(crate) static NO_WRITES: StaleConnectionCheck = StaleConnectionCheck::none();

/// A pool with a [fallback](Pool::or_else) also tries that after this wait for a connection of its own.
const FALL_BACK_AFTER: Duration = Duration::from_millis(20);

/// How a pool is made.
#[derive(Clone, Debug)]
pub struct PoolOptions {
    /// Shown by PostgreSQL in `pg_stat_activity`.
    pub application_name: &'static str,
    /// Most connections.
    pub size: u32,
    /// Longest wait for a connection.
    pub connect_limit: Duration,
    /// Longest run of one statement; the server ends it.
    pub statement_limit: Duration,
}

/// Connections with a limit on every wait. Clones share them.
#[derive(Clone)]
pub struct Pool {
    shared: Arc<Shared>,
    limit: Option<Limit>,
    fallback: Option<Arc<Pool>>,
}

#[derive(Clone)]
struct Limit {
    /// One for each connection that the pool may hold.
    permits: Arc<FairSemaphore>,
    party_of_caller: fn() -> Arc<str>,
}

struct Shared {
    connector: Connector,
    parts: Vec<Part>,
    part_of_thread: ThreadLocal<usize>,
    next_part: AtomicUsize,
    reserved: Option<Pool>,
}

impl Pool {
    /// A pool of one part that connects when first asked: PostgreSQL may be down now.
    pub fn new(url: &str, options: &PoolOptions) -> StoreResult<Pool> {
        let connector = connector(url)?;
        Ok(Pool::divided(&connector, vec![Part::new(&connector, options.clone(), PartKind::Tool)], None))
    }

    /// A pool of one or more parts, which threads get in turn unless they are [assigned](Pool::assign_thread).
    pub fn divided(connector: &Connector, parts: Vec<Part>, reserved: Option<Pool>) -> Pool {
        let (part_of_thread, next_part) = Default::default();
        let shared = Shared { connector: connector.clone(), parts, part_of_thread, next_part, reserved };
        Pool { shared: Arc::new(shared), limit: None, fallback: None }
    }

    /// A pool of the same connections that holds at most `most` of them at once. Parties get them in turn, and one that
    /// asks for more than can be served is refused with [`StoreError::overloaded`].
    pub fn limited(&self, most: usize, party_of_caller: fn() -> Arc<str>) -> Pool {
        Pool { limit: Some(Limit { permits: FairSemaphore::new(most), party_of_caller }), ..self.clone() }
    }

    /// The same pool, which borrows from `fallback` while other pools hold its connections.
    pub fn or_else(self, fallback: Pool) -> Pool {
        Pool { fallback: Some(Arc::new(fallback)), ..self }
    }

    /// The most connections of all its parts.
    pub fn size(&self) -> usize {
        self.shared.parts.iter().map(|part| part.options.size as usize).sum()
    }

    /// Gives this thread that part. Call it before the thread's first use of the pool.
    pub fn assign_thread(&self, part: usize) {
        self.shared.part_of_thread.get_or(|| part);
    }

    /// Keeps one connection of this thread's part open, and never returns. The work then goes on while no new connection
    /// can be had: behind a full pooler, or while PostgreSQL shuts down.
    pub async fn maintain(self) {
        self.part().maintain().await;
    }

    /// The connections that are kept for taking submissions; the pool itself if there are none.
    pub fn reserved(&self) -> &Pool {
        self.shared.reserved.as_ref().unwrap_or(self)
    }

    /// A connection, within the pool's limit. Never call it while holding one: a part may have only one.
    pub async fn get(&self) -> StoreResult<Connection> {
        if let Some(reason) = self.connector().on_hold() {
            return Err(reason);
        }
        let permit = self.permit().await?;
        let connection = match &self.fallback {
            Some(fallback) => Box::pin(self.own_or_borrowed(fallback)).await?,
            None => self.part().get().await?,
        };
        Ok(connection.holding(permit))
    }

    async fn own_or_borrowed(&self, fallback: &Pool) -> StoreResult<Connection> {
        let borrow = async {
            sleep(FALL_BACK_AFTER).await;
            let permit = fallback.permit().await?;
            StoreResult::Ok(fallback.part().get().await?.holding(permit))
        };
        tokio::select! {
            biased;
            own = self.part().get() => own,
            Ok(borrowed) = borrow => Ok(borrowed),
        }
    }

    fn part(&self) -> &Part {
        let Shared { parts, part_of_thread, next_part, .. } = &*self.shared;
        &parts[part_of_thread.get_or(|| next_part.fetch_add(1, Ordering::Relaxed)) % parts.len()]
    }

    async fn permit(&self) -> StoreResult<Option<FairPermit>> {
        let Some(Limit { permits, party_of_caller }) = &self.limit else { return Ok(None) };
        let part = self.part();
        match permits.acquire(&party_of_caller(), part.options.connect_limit).await {
            Ok(permit) => Ok(Some(permit)),
            Err(Refusal::Overloaded) => Err(StoreError::overloaded()),
            Err(Refusal::Stalled | Refusal::Abandoned) => {
                Err(no_connection(part.last_failure().unwrap_or_else(|| part.all_busy())))
            }
        }
    }

    /// Whether PostgreSQL answers `select 1`.
    pub async fn answers(&self) -> bool {
        let Ok(mut connection) = self.get().await else { return false };
        sql!("select 1").execute(&mut connection).await.is_ok()
    }

    /// Connections open and idle.
    pub fn usage(&self) -> (u32, u32) {
        let states = self.shared.parts.iter().filter_map(Part::state);
        states.fold((0, 0), |(open, idle), state| (open + state.connections, idle + state.idle_connections))
    }

    /// What opens its connections.
    pub fn connector(&self) -> &Connector {
        &self.shared.connector
    }

    /// See [`Connector::require_timeline`].
    pub fn require_timeline(&self, timeline: Timeline) {
        self.connector().require_timeline(timeline);
    }

    /// See [`Connector::accept_timeline`].
    pub fn accept_timeline(&self, timeline: Timeline) {
        self.connector().accept_timeline(timeline);
    }

    /// See [`Connector::known_timeline`].
    pub fn known_timeline(&self) -> Option<Timeline> {
        self.connector().known_timeline()
    }

    /// See [`Connector::outdated_server`].
    pub fn outdated_server(&self) -> Option<Timeline> {
        self.connector().outdated_server()
    }
}

/// The connector of a URL.
pub fn connector(url: &str) -> StoreResult<Connector> {
    Connector::new(url).map_err(|problem| StoreError::unexpected(format!("DATABASE_URL {problem}")))
}

/// A single connection outside any pool, for tools.
pub async fn single(url: &str) -> StoreResult<ReadyConnection> {
    Ok(connector(url)?.single().await?)
}
