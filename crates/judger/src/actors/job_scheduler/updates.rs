//! The updates that tell the service of a job's progress.

use std::rc::Rc;
use std::time::Duration;

use actix::Addr;
use judge_relay_protocol::job::result::Update;
use tokio::time::Instant;

use crate::actors::callback_sender::{Callback, CallbackSender};
use crate::job::AdmittedJob;
use crate::judging::Step;

/// The shortest time before an update with a new number of cases. A shorter job so costs the service no further write.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// An unchanged update is repeated this often, which renews the job's deadline. Every step of a job has a time limit,
/// so this cannot hide a job that hangs.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(5);

pub struct Updates {
    job: Rc<AdmittedJob>,
    /// `None` until the job has had a slot.
    last: Option<SentUpdate>,
}

#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Stage {
    Preparing,
    Judging,
}

#[derive(Clone, Copy)]
struct SentUpdate {
    stage: Stage,
    cases_done: Option<usize>,
    at: Instant,
}

impl Updates {
    pub fn new(job: Rc<AdmittedJob>) -> Updates {
        Updates { job, last: None }
    }

    pub fn has_started(&self) -> bool {
        self.last.is_some()
    }

    /// The update for a step that starts, unless the job has reached its stage before.
    pub fn before(&mut self, step: Step) -> Option<Callback> {
        let stage = if matches!(step, Step::Case(_)) { Stage::Judging } else { Stage::Preparing };
        self.last.is_none_or(|last| last.stage < stage).then(|| self.update(stage, None))
    }

    /// Sends an update if one is due. If the mailbox is full, it stays due.
    pub fn send_if_due(&mut self, cases_done: usize, sender: &Addr<CallbackSender>) {
        let Some(last) = self.last else { return };
        let cases_done = (last.stage == Stage::Judging).then_some(cases_done);
        let interval = if cases_done == last.cases_done { RENEWAL_INTERVAL } else { PROGRESS_INTERVAL };
        if last.at.elapsed() >= interval && sender.try_send(self.update(last.stage, cases_done)).is_err() {
            self.last = Some(last);
        }
    }

    fn update(&mut self, stage: Stage, cases_done: Option<usize>) -> Callback {
        self.last = Some(SentUpdate { stage, cases_done, at: Instant::now() });
        let state = match stage {
            Stage::Preparing => "preparing",
            Stage::Judging => "judging",
        };
        let cases_total = cases_done.map(|_| self.job.spec.cases.len());
        Callback::update(&self.job, &Update { state: state.to_owned(), cases_done, cases_total })
    }
}
