//! Kills a judger or service that is frozen. Any HTTP response shows life, so an overload or an outage of a store
//! kills nothing.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::time::timeout;

use crate::probe::get;
use crate::replica::Replica;

const FROZEN_AFTER: Duration = Duration::from_secs(60);
const PROBE_INTERVAL: Duration = Duration::from_secs(5);
const PROBE_LIMIT: Duration = Duration::from_secs(5);

/// The probes of one process. It adds up their times and reads no clock, so a suspended machine kills nothing either.
#[derive(Default)]
pub(crate) struct Liveness {
    process_id: Option<u32>,
    since_probe: Duration,
    failed_for: Duration,
}

impl Liveness {
    /// `pause` is the time since the last call.
    pub(crate) async fn kill_if_frozen(&mut self, process: Option<(&mut Replica, SocketAddr)>, pause: Duration) {
        let Some((process, address)) = process else { return };
        let responds = async { get(address, "/healthz").await.is_ok() };
        if self.is_frozen(process.process_id(), pause, responds).await {
            log::error!("{} has not responded for {} s; restarting it", process.name(), FROZEN_AFTER.as_secs());
            if let Err(error) = process.kill() {
                log::error!("{} cannot be killed: {error}", process.name());
            }
        }
    }

    async fn is_frozen(
        &mut self,
        process_id: Option<u32>,
        pause: Duration,
        responds: impl Future<Output = bool>,
    ) -> bool {
        if process_id.is_none() || process_id != self.process_id {
            *self = Liveness { process_id, ..Liveness::default() };
            return false;
        }
        self.since_probe += pause;
        if self.since_probe >= PROBE_INTERVAL {
            let waited = std::mem::take(&mut self.since_probe);
            self.failed_for = match timeout(PROBE_LIMIT, responds).await {
                Ok(true) => Duration::ZERO,
                Ok(false) => self.failed_for + waited,
                Err(_) => self.failed_for + waited + PROBE_LIMIT,
            };
        }
        self.failed_for >= FROZEN_AFTER
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    #[tokio::test]
    async fn a_response_or_a_restart_begins_a_new_minute() {
        let mut liveness = Liveness::default();
        for (process_id, seconds, responds, is_frozen) in [
            (1, 99, false, false),
            (1, 59, false, false),
            (1, 5, true, false),
            (1, 55, false, false),
            (1, 5, false, true),
            (2, 5, false, false),
            (2, 59, false, false),
        ] {
            let found = liveness.is_frozen(Some(process_id), Duration::from_secs(seconds), ready(responds)).await;
            assert_eq!(found, is_frozen, "{process_id} {seconds}");
        }
    }
}
