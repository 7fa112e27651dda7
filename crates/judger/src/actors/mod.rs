//! The judger's actors. They share one thread: their work is to wait for sandboxes and servers.

pub mod callback_sender;
pub mod job_scheduler;
pub mod sandbox_monitor;

use std::sync::Arc;

use actix::{Addr, ArbiterHandle};
use callback_sender::CallbackSender;
use job_scheduler::JobScheduler;
use judge_relay_supervision::{Escalation, Policy, Registry, supervise};
use sandbox_monitor::SandboxMonitor;

use crate::settings::Settings;

/// The actors that the HTTP server talks to.
pub struct Actors {
    pub scheduler: Addr<JobScheduler>,
    pub sender: Addr<CallbackSender>,
}

pub fn start(arbiter: &ArbiterHandle, registry: &Registry, settings: &Arc<Settings>) -> anyhow::Result<Actors> {
    let policy = |name: &str| Policy::new(name, Escalation::EndProcess).checked();
    let sender = supervise(arbiter, registry, policy("callback-sender")?, {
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
