//! Runs `true` in each sandbox in which no command has ended for a while.
//!
//! A failure is only reported, so that a standby can take over and an operator is told. It ends no job, because the
//! sandbox may only be overloaded.

use std::rc::Rc;
use std::time::{Duration, Instant};

use actix::fut::wrap_future;
use actix::{ActorFutureExt, AsyncContext, Context};
use tokio::time::timeout;

use super::JobScheduler;

/// The time without an ended command after which a sandbox is probed, if the judger has jobs or the last probe failed.
const BUSY_INTERVAL: Duration = Duration::from_secs(2);
const IDLE_INTERVAL: Duration = Duration::from_secs(10);
const LIMIT: Duration = Duration::from_secs(5);

/// The probes of one sandbox.
pub struct Probe {
    pub is_running: bool,
    ended_at: Instant,
    /// Why the last one failed.
    pub fault: Option<String>,
}

impl Probe {
    pub fn new() -> Probe {
        Probe { is_running: false, ended_at: Instant::now(), fault: None }
    }
}

impl JobScheduler {
    pub(super) fn start_due_probes(&mut self, ctx: &mut Context<Self>) {
        let language_count = self.settings.languages.all().len();
        for state in self.sandboxes.values_mut() {
            // Self-tests prove the sandbox themselves, and may take all its spare capacity.
            if !state.has_tested(language_count) {
                state.probe.ended_at = Instant::now();
                state.probe.fault = None;
                continue;
            }
            let is_busy = !self.jobs.is_empty() || state.probe.fault.is_some();
            // Only a probe ends a fault, so the commands of jobs must not postpone that one.
            let ran_at = state.runner.ran_at.get().filter(|_| state.probe.fault.is_none());
            let last_sign = state.probe.ended_at.max(ran_at.unwrap_or(state.probe.ended_at));
            if state.probe.is_running || last_sign.elapsed() < if is_busy { BUSY_INTERVAL } else { IDLE_INTERVAL } {
                continue;
            }
            state.probe.is_running = true;
            let runner = Rc::clone(&state.runner);
            let name = state.name.clone();
            let probe = wrap_future::<_, Self>(async move {
                let began_at = Instant::now();
                match timeout(LIMIT, runner.run_true()).await {
                    Ok(result) => result.err().map(|error| error.to_string()),
                    Err(_) if runner.ran_at.get() > Some(began_at) => None,
                    Err(_) => Some(format!("it hangs: even the command `true` has not ended after {LIMIT:?}")),
                }
            });
            ctx.spawn(probe.map(move |fault, scheduler, _| scheduler.end_probe(&name, fault)));
        }
    }

    fn end_probe(&mut self, sandbox: &str, fault: Option<String>) {
        let Some(state) = self.sandboxes.get_mut(sandbox) else { return };
        match (&state.probe.fault, &fault) {
            (None, Some(fault)) => log::warn!("sandbox {sandbox} runs no programs: {fault}"),
            (Some(_), None) => log::info!("sandbox {sandbox} runs programs again"),
            _ => {}
        }
        state.probe = Probe { fault, ..Probe::new() };
    }
}
