//! Runs `true` in each sandbox in which no command has ended for a while.
//!
//! A failure is only reported, so that a standby can take over and an operator is told. It ends no job, because the
//! sandbox may only be overloaded.

use std::rc::Rc;
use std::time::{Duration, Instant};

use actix::{Context, StreamHandler};

use super::JobScheduler;
use crate::actors::spread;
use crate::sandbox::silence::timeout_excluding_stalls;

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

pub struct EndedProbe {
    sandbox: String,
    fault: Option<String>,
}

impl JobScheduler {
    pub(super) fn start_due_probes(&mut self) {
        let language_count = self.settings.languages.all().len();
        let sandbox_count = self.sandboxes.len();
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
            let interval = spread(if is_busy { BUSY_INTERVAL } else { IDLE_INTERVAL }, sandbox_count);
            if state.probe.is_running || last_sign.elapsed() < interval {
                continue;
            }
            state.probe.is_running = true;
            let runner = Rc::clone(&state.runner);
            self.probes.spawn(async move {
                let began_at = Instant::now();
                let fault = match timeout_excluding_stalls(LIMIT, runner.run_true()).await {
                    Some(result) => result.err().map(|error| error.to_string()),
                    None if runner.ran_at.get() > Some(began_at) => None,
                    None => Some(format!("it hangs: even the command `true` has not ended after {LIMIT:?}")),
                };
                EndedProbe { sandbox: runner.name.clone(), fault }
            });
        }
    }
}

impl StreamHandler<EndedProbe> for JobScheduler {
    fn handle(&mut self, EndedProbe { sandbox, fault }: EndedProbe, _: &mut Context<Self>) {
        let Some(state) = self.sandboxes.get_mut(&sandbox) else { return };
        match (&state.probe.fault, &fault) {
            (None, Some(fault)) => log::warn!("sandbox {sandbox} runs no programs: {fault}"),
            (Some(_), None) => log::info!("sandbox {sandbox} runs programs again"),
            _ => {}
        }
        state.probe = Probe { fault, ..Probe::new() };
    }
}
