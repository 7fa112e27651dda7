//! Detects a server that has gone silent, and closes the connections to it.
//!
//! Neither TCP keepalive nor `statement_timeout` can: the kernel of a hanging server still answers, and its timers do not run.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::link::{Link, Server};
use super::primaries::Usage;
use super::session::{Login, Purpose};
use super::{ConnectCause, Connector};

const TICK: Duration = Duration::from_millis(500);
/// If a statement is waiting and the server has answered on no connection for this long, a second connection probes it.
const PROBE_AFTER: Duration = Duration::from_secs(2);
/// Failed probes in a row after which the server counts as silent.
const PROBES: u32 = 2;
/// The server ends a statement at its limit. Its error may take this much longer.
const GRACE: Duration = Duration::from_secs(3);

/// Runs as long as the connection is open. `limit` is its `statement_timeout`.
pub(super) async fn watch(connector: Connector, link: Arc<Link>, limit: Option<Duration>) {
    let overdue = async {
        match limit {
            Some(limit) => unanswered_for(&link, || limit.max(link.state().raised_limit) + GRACE).await,
            None => std::future::pending().await,
        }
    };
    let unreachable = async {
        loop {
            unanswered_for(&link, || PROBE_AFTER).await;
            if is_silent(&connector, link.server, limit).await {
                return;
            }
        }
    };
    let why = tokio::select! {
        () = overdue => "a statement is past its time limit",
        () = unreachable => "a statement waits and new connections fail",
    };
    if link.state().is_retired {
        return link.close();
    }
    let endpoint = &connector.target().endpoints[link.server.endpoint];
    log::warn!("PostgreSQL at {endpoint} does not answer ({why}); replacing the silent connections");
    link.close();
    // A server that still answers on some connections is only slow, and replacing those would slow it further.
    for other in connector.links() {
        if other.server == link.server && !has_just_answered(&other) {
            other.close();
        }
    }
}

fn has_just_answered(link: &Link) -> bool {
    link.state().answered_at.is_some_and(|at| at.elapsed() < PROBE_AFTER)
}

/// Returns when the connection has waited this long for one answer.
async fn unanswered_for(link: &Link, limit: impl Fn() -> Duration) {
    let waiting = || {
        let state = link.state();
        (state.unanswered > 0).then_some(state.answered_at)
    };
    let mut waited = Duration::ZERO;
    while waited < limit() {
        let (before, began) = (waiting(), Instant::now());
        tokio::time::sleep(TICK).await;
        // At most a tick counts: a pause of this process is not the server's fault.
        waited =
            if before.is_some() && before == waiting() { waited + began.elapsed().min(TICK) } else { Duration::ZERO };
    }
}

async fn is_silent(connector: &Connector, server: Server, limit: Option<Duration>) -> bool {
    let answers_others = || connector.links().iter().any(|link| link.server == server && has_just_answered(link));
    // The connection budget has room for one probe.
    let Ok(_probing) = connector.0.probing.try_lock() else { return false };
    for _ in 0..PROBES {
        if answers_others() {
            return false;
        }
        match connector.limited(Login::to(connector.target(), server, Purpose::SINGLE)).await {
            Ok(login) => {
                // Behind one address there may be a new primary by now; that closes the connections to the old one.
                drop(connector.admit(&login.link, Usage::Used));
                return false;
            }
            // The pooler may only be full. If its server hangs, the statement will pass its limit.
            Err(error) if error.cause == ConnectCause::PoolerQueue && limit.is_some() => return false,
            // A refusal is an answer, too.
            Err(error) if !matches!(error.cause, ConnectCause::Unreachable | ConnectCause::PoolerQueue) => {
                return false;
            }
            Err(_) => tokio::time::sleep(TICK).await,
        }
    }
    !answers_others()
}
