//! The judger's actors. Their work is to wait for sandboxes and servers.
//!
//! JobScheduler and SandboxMonitor share a thread. A second thread runs CallbackSender and transfers large files to and
//! from the sandboxes, so this work doesn't have to wait behind thousands of cases. SandboxMonitor also deletes the
//! files that dead judgers left behind, and CallbackSender's test requests tell the service whether this judger can
//! reach it.

pub mod callback_sender;
pub mod job_scheduler;
pub mod sandbox_monitor;

use std::sync::Arc;
use std::time::Duration;

use actix::{Addr, ArbiterHandle};
use callback_sender::CallbackSender;
use job_scheduler::JobScheduler;
use judge_relay_supervision::{Escalation, Policy, Registry, supervise};
use sandbox_monitor::SandboxMonitor;

use crate::settings::Settings;

/// Beyond so many sandboxes, each is checked and probed less often. These requests would else crowd out the cases.
const SANDBOXES_AT_FULL_RATE: usize = 250;
/// The intervals grow no further, because a check also renews the claims on files, and a takeover waits for it.
const SANDBOXES_AT_LOWEST_RATE: usize = 1_000;

/// The interval between the checks or the probes of one of so many sandboxes.
fn spread(interval: Duration, sandboxes: usize) -> Duration {
    let counted = sandboxes.clamp(SANDBOXES_AT_FULL_RATE, SANDBOXES_AT_LOWEST_RATE);
    interval * counted as u32 / SANDBOXES_AT_FULL_RATE as u32
}

/// The actors that the HTTP server talks to.
pub struct Actors {
    pub scheduler: Addr<JobScheduler>,
    pub sender: Addr<CallbackSender>,
}

/// CallbackSender runs on the thread `network`, and the others on `arbiter`.
pub fn start(
    arbiter: &ArbiterHandle,
    network: &ArbiterHandle,
    registry: &Registry,
    settings: &Arc<Settings>,
) -> anyhow::Result<Actors> {
    let policy = |name: &str| Policy::new(name, Escalation::EndProcess).checked();
    let sender = supervise(network, registry, policy("callback-sender")?, {
        let settings = Arc::clone(settings);
        move |_| CallbackSender::new(&settings)
    });
    let scheduler = supervise(arbiter, registry, policy("job-scheduler")?, {
        let (settings, sender) = (Arc::clone(settings), sender.clone());
        move |_| JobScheduler::new(settings, sender)
    });
    supervise(arbiter, registry, policy("sandbox-monitor")?, {
        let (settings, scheduler) = (Arc::clone(settings), scheduler.clone());
        move |_| SandboxMonitor::new(settings, scheduler)
    });
    Ok(Actors { scheduler, sender })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_sandboxes_are_checked_less_often() {
        for (sandboxes, expected_ms) in [(0, 1_000), (250, 1_000), (251, 1_004), (1_000, 4_000), (1_001, 4_000)] {
            assert_eq!(spread(Duration::from_secs(1), sandboxes).as_millis(), expected_ms);
        }
    }
}
