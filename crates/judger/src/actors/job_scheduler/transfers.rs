//! Files that do not reach the judger's disk or a sandbox. Their jobs wait without a slot, while one transfer for each
//! file is repeated. The status reports the failures, so that the service can choose another judger.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::{Duration, Instant};

use actix::fut::wrap_future;
use actix::{ActorFutureExt, AsyncContext, Context};
use judge_relay_protocol::link::{FailedTries, FailedTry, Link};

use super::{JobScheduler, OpenJob};
use crate::judging::Runner;
use crate::sandbox::{LOCAL, SandboxError};
use crate::scheduling::JobNumber;
use crate::test_data::{Furthest, SILENCE_LIMIT, TestData, WantedFile};

const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// Later tries wait longer, for a proxy that sends nothing until it has the whole file.
const SILENCE_LIMIT_MAX: Duration = Duration::from_secs(40);
/// A download progresses if it has got further than all earlier tries within this time.
const PROGRESS_WITHIN: Duration = Duration::from_secs(5);
/// The most transfers that are repeated at once. A failing link can leave one for each problem.
const RETRIES_MAX: usize = 128;

#[derive(Clone)]
pub enum Transfer {
    Download(WantedFile),
    Upload { runner: Rc<Runner>, bytes: u64 },
}

pub struct FailedTransfer {
    transfer: Transfer,
    pub tries: FailedTries,
    pub is_running: bool,
    furthest: Rc<Cell<Furthest>>,
}

impl Transfer {
    fn key(&self) -> String {
        match self {
            Transfer::Download(wanted) => wanted.hash.clone(),
            Transfer::Upload { runner, bytes } => format!("{bytes} bytes to {}", runner.name),
        }
    }

    /// `None` if the jobs can go on. They meet any other error again themselves.
    async fn retry(&self, data: &TestData, silence_limit: Duration, furthest: &Cell<Furthest>) -> Option<FailedTry> {
        match self {
            Transfer::Download(wanted) => data.retry(wanted, silence_limit, furthest).await,
            Transfer::Upload { runner, bytes } => match runner.check_room(*bytes as usize).await {
                Err(SandboxError::UploadFailed { why, .. }) => Some(self.failed_upload(&why)),
                _ => None,
            },
        }
    }

    pub fn failed_upload(&self, why: &str) -> FailedTry {
        FailedTry { link: Link::Sandbox, error: format!("{}: {why}", self.key()), is_by_service: false }
    }
}

impl FailedTransfer {
    pub fn is_progressing(&self) -> bool {
        self.furthest.get().at.is_some_and(|at| at > self.tries.last_at && at.elapsed() < PROGRESS_WITHIN)
    }

    /// A failed download must succeed soon after an outage of the service, or it would cause a takeover. Other tries
    /// become rarer, because they take room or memory from other jobs.
    fn is_due(&self) -> bool {
        let pause_max = if self.tries.link() == Link::Downloads { PAUSE_MIN } else { PAUSE_MAX };
        !self.is_running && self.tries.last_at.elapsed() >= self.tries.span().clamp(PAUSE_MIN, pause_max)
    }
}

impl JobScheduler {
    pub(super) fn transfer_of(&self, open: &OpenJob) -> Option<&FailedTransfer> {
        self.transfers.get(open.needed_transfer()?)
    }

    pub(super) fn awaits_transfer(&self, open: &OpenJob) -> bool {
        self.transfer_of(open).is_some()
    }

    /// Makes this job wait for a transfer, and with it all jobs that have yet to download the same test data.
    pub(super) fn await_transfer(&mut self, number: JobNumber, transfer: Transfer, failed: FailedTry) {
        let Some(open) = self.jobs.get_mut(&number) else { return };
        let key = transfer.key();
        open.awaited_transfer = Some(key.clone());
        if self.transfers.contains_key(&key) {
            return;
        }
        let ids = &open.job().log_ids;
        log::warn!(
            submission_id = ids.submission, attempt_id:% = ids.attempt;
            "jobs wait for a file, whose transfer is repeated: {}",
            failed.error
        );
        if failed.link == Link::Disk {
            self.empty_caches();
        }
        let tries = FailedTries::after(None, failed, Instant::now());
        self.transfers.insert(key, FailedTransfer { transfer, tries, is_running: false, furthest: Rc::default() });
    }

    pub(super) fn retry_due_transfers(&mut self, ctx: &mut Context<Self>) {
        if self.transfers.is_empty() {
            return;
        }
        let needed: BTreeSet<&str> = self.jobs.values().filter_map(OpenJob::needed_transfer).collect();
        self.transfers.retain(|key, _| needed.contains(&**key));
        let running = self.transfers.values().filter(|failed| failed.is_running).count();
        let mut due: Vec<_> = self.transfers.values_mut().filter(|failed| failed.is_due()).collect();
        due.sort_by_key(|failed| failed.tries.last_at);
        for failed in due.into_iter().take(RETRIES_MAX.saturating_sub(running)) {
            failed.is_running = true;
            let transfer = failed.transfer.clone();
            let key = transfer.key();
            let furthest = Rc::clone(&failed.furthest);
            let data = Rc::clone(&self.data);
            let silence_limit = failed.tries.span().clamp(SILENCE_LIMIT, SILENCE_LIMIT_MAX);
            let retry = wrap_future::<_, Self>(async move { transfer.retry(&data, silence_limit, &furthest).await });
            ctx.spawn(retry.map(move |failure, scheduler, _| scheduler.end_retry(&key, failure)));
        }
    }

    fn end_retry(&mut self, key: &str, failure: Option<FailedTry>) {
        let Some(earlier) = self.transfers.remove(key) else { return };
        let Some(failure) = failure else {
            log::info!("the jobs that waited for a file go on");
            for open in self.jobs.values_mut() {
                open.awaited_transfer.take_if(|awaited| awaited == key);
            }
            return;
        };
        if failure.link == Link::Disk && earlier.tries.link() != Link::Disk {
            self.empty_caches();
        }
        let tries = FailedTries::after(Some(&earlier.tries), failure, Instant::now());
        self.transfers.insert(key.to_owned(), FailedTransfer { tries, is_running: false, ..earlier });
    }

    /// The local sandbox keeps its files on the same disk.
    fn empty_caches(&mut self) {
        self.data.forget_files();
        if let Some(local) = self.sandboxes.get(LOCAL) {
            local.runner.forget_files();
        }
        self.release_files(LOCAL);
    }
}
