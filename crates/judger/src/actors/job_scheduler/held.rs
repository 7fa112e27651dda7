//! A job that JobScheduler holds, and the updates that tell the service of its progress.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use actix::Addr;
use judge_relay_protocol::job::result::Update;
use tokio::time::Instant;

use crate::actors::callback_sender::{Callback, CallbackSender};
use crate::job::AdmittedJob;
use crate::judging::Progress;

/// The shortest time before an update with a new number of cases. A shorter job so costs the service no further write.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// An unchanged update is repeated this often, which renews the job's deadline. Every step of a job has a time limit,
/// so this cannot hide a job that hangs.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(5);

pub struct Held {
    pub job: AdmittedJob,
    /// The index of its lane in [`Lanes`](super::lanes::Lanes).
    pub lane: usize,
    pub progress: RefCell<Progress>,
    sender: Addr<CallbackSender>,
    /// `None` until it has had a slot.
    last_update: Cell<Option<SentUpdate>>,
}

#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub enum Stage {
    Preparing,
    Judging,
}

#[derive(Clone, Copy)]
struct SentUpdate {
    stage: Stage,
    cases_done: Option<usize>,
    at: Instant,
}

impl Held {
    pub fn new(job: AdmittedJob, lane: usize, sender: Addr<CallbackSender>) -> Held {
        Held { job, lane, progress: RefCell::default(), sender, last_update: Cell::new(None) }
    }

    pub fn has_started(&self) -> bool {
        self.last_update.get().is_some()
    }

    pub fn cases_done(&self) -> usize {
        self.progress.borrow().cases_done()
    }

    /// Reports a stage, unless the job has reached it in an earlier slot.
    pub async fn enter(&self, stage: Stage) {
        if self.last_update.get().is_none_or(|last| last.stage < stage) {
            self.sender.send(self.update(stage, None)).await.unwrap_or(());
        }
    }

    /// Sends an update if one is due. If the mailbox is full, it stays due.
    pub fn report_progress(&self) {
        let Some(last) = self.last_update.get() else { return };
        let cases_done = (last.stage == Stage::Judging).then(|| self.cases_done());
        let interval = if cases_done == last.cases_done { RENEWAL_INTERVAL } else { PROGRESS_INTERVAL };
        if last.at.elapsed() >= interval && self.sender.try_send(self.update(last.stage, cases_done)).is_err() {
            self.last_update.set(Some(last));
        }
    }

    fn update(&self, stage: Stage, cases_done: Option<usize>) -> Callback {
        self.last_update.set(Some(SentUpdate { stage, cases_done, at: Instant::now() }));
        let state = match stage {
            Stage::Preparing => "preparing",
            Stage::Judging => "judging",
        };
        let cases_total = cases_done.map(|_| self.job.spec.cases.len());
        Callback::update(&self.job, &Update { state: state.to_owned(), cases_done, cases_total })
    }
}
