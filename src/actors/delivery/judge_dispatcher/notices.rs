//! What the dispatcher hears from other actors about callbacks and the judge, and the status that it tells them.

use std::time::Duration;

use judge_relay_protocol::controller::Model;
use judge_relay_protocol::controller::answer::RequestFault;
use tokio::time::Instant;

use super::DispatcherState;
use crate::actors::{CallbackNews, ControllerFault, DispatcherStatus, Receives};

/// The check request may be wrong about the judge. So a job is tried when none has failed for this long.
const TRIAL_EVERY: Duration = Duration::from_secs(30);

/// Why requests to the judge fail.
#[derive(Debug, Default)]
pub(super) struct Faults {
    /// The last request of this replica. It may be the only one with a wrong key or a broken route.
    pub(super) own: Option<RequestFault>,
    /// The shared model, as last read.
    pub(super) shared: Option<RequestFault>,
    /// [`Model::harmless_status`], as last read.
    pub(super) harmless_status: Option<u16>,
    /// When a job of this replica last met a fault, or was taken to try one.
    pub(super) tried_at: Option<Instant>,
}

impl Faults {
    /// Why no job is sent.
    pub(super) fn blocking(&self) -> Option<&RequestFault> {
        self.own.as_ref().or(self.shared.as_ref())
    }

    /// May one job be sent in spite of the fault?
    pub(super) fn is_trial_due(&self) -> bool {
        self.blocking().is_some_and(|fault| fault.status.is_some())
            && self.tried_at.is_none_or(|at| at.elapsed() >= TRIAL_EVERY)
    }

    /// Takes over what all replicas know.
    pub(super) fn follow(&mut self, model: &Model) {
        (self.shared, self.harmless_status) = (model.requests.fault.clone(), model.harmless_status);
    }
}

impl DispatcherState {
    /// Sent at each change and each refresh, so that a recipient that missed it or restarted soon knows again.
    pub(super) fn tell_status(&self) {
        let (faults, capacity) = (self.faults.borrow(), self.capacity.borrow());
        self.engine.addresses.dispatcher_status.tell(&DispatcherStatus {
            own_fault: faults.own.clone(),
            is_blocked: faults.blocking().is_some(),
            limit: capacity.limit,
            has_jobs: capacity.has_jobs(),
        });
    }
}

impl Receives<CallbackNews> for DispatcherState {
    fn receive(&self, CallbackNews { news, ended }: CallbackNews) {
        self.capacity.borrow_mut().hear(news, ended);
    }
}

impl Receives<ControllerFault> for DispatcherState {
    fn receive(&self, notice: ControllerFault) {
        match notice {
            ControllerFault::Checked(fault) => self.faults.borrow_mut().own = fault,
            ControllerFault::Stored(fault) => self.faults.borrow_mut().shared = fault,
        }
        self.tell_status();
    }
}
