//! Divides `JUDGE_RELAY_DATABASE_CONNECTIONS` among the kinds of work of one process, so that none can starve another.
//!
//! Each kind keeps one connection open, and those for submissions and results are opened first.

use std::time::Duration;

use judge_relay_api::STORE_LIMIT;
use judge_relay_config::{CONNECTIONS_MIN, Config};
use judge_relay_store::db::pool::{Part, PartKind, PoolOptions, connector};
use judge_relay_store::{Pool, StoreResult};

/// The threads of the actors, in the order of their parts of the engine's pool.
pub(crate) const ACTOR_THREADS: [&str; 3] = ["relay", "dispatch", "results"];

/// Connections for each kind of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shares {
    /// Taking submissions.
    pub intake: u32,
    /// Applying callbacks.
    pub results: u32,
    /// Sending jobs to the controller.
    pub dispatch: u32,
    /// Every other route, and the dashboard.
    pub reads: u32,
    /// The outbox and all periodic actors.
    pub relay: u32,
}

impl Shares {
    /// Each gets one, and the rest is divided 3 : 1 : 2 : 3 : 4.
    pub fn of(total: u32) -> Shares {
        let rest = total.saturating_sub(CONNECTIONS_MIN);
        let [intake, results, dispatch, reads] = [3, 1, 2, 3].map(|weight| rest * weight / 13);
        let relay = rest - intake - results - dispatch - reads;
        Shares { intake: intake + 1, results: results + 1, dispatch: dispatch + 1, reads: reads + 1, relay: relay + 1 }
    }
}

/// The pools of one process.
pub(crate) struct Pools {
    pub(crate) engine: Pool,
    /// Of the HTTP server; intake uses its reserved pool.
    pub(crate) edge: Pool,
    pub(crate) heartbeat: Pool,
}

impl Pools {
    pub(crate) fn new(config: &Config) -> StoreResult<Pools> {
        let connector = connector(config.database_url.expose())?;
        let shares = Shares::of(config.database_connections);
        let part = |application_name, statement_limit, size, kind| {
            let connect_limit = Duration::from_millis(1_500) * config.store_timeout_factor;
            Part::new(&connector, PoolOptions { application_name, size, connect_limit, statement_limit }, kind)
        };
        let engine = |size, kind| part("judge-relay engine", Duration::from_secs(10), size, kind);
        let edge_limit = STORE_LIMIT * config.store_timeout_factor;
        let edge = |size, kind| part("judge-relay edge", edge_limit, size, kind);
        let heartbeat = part("judge-relay heartbeat", Duration::from_secs(2), 1, PartKind::Periodic);
        let actors = vec![
            engine(shares.relay, PartKind::Periodic),
            engine(shares.dispatch, PartKind::Periodic),
            engine(shares.results, PartKind::Reserved),
        ];
        let pool = |parts, reserved| Pool::divided(&connector, parts, reserved);
        Ok(Pools {
            engine: pool(actors, None),
            edge: pool(
                vec![edge(shares.reads, PartKind::Requests)],
                Some(pool(vec![edge(shares.intake, PartKind::Reserved)], None)),
            ),
            heartbeat: pool(vec![heartbeat], None),
        })
    }
}
