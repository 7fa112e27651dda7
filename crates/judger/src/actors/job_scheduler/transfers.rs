//! The downloads of uploaded problems, and the files that do not reach a sandbox. Their jobs wait without a slot, while
//! one transfer for each file is made or repeated. The status reports the failures, so that the service can choose
//! another judger.
//!
//! A download begins when one of its jobs has won a slot. So downloads follow the fair order, and run no further ahead
//! than the slots can use them.
//!
//! A job gives up its slot while it waits for a zip, or after a second if it's waiting for a single file such as a
//! checker. The zip is downloaded and unpacked once for all of the problem's jobs.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::{Duration, Instant};

use actix::fut::wrap_future;
use actix::{ActorFutureExt, AsyncContext, Context};
use futures_util::future::{AbortHandle, abortable};
use judge_relay_protocol::link::{FailedTries, FailedTry, FailingTransfer, Link};

use super::{JobScheduler, OpenJob};
use crate::judging::{Runner, Step, StepError};
use crate::sandbox::{LOCAL, SandboxError};
use crate::scheduling::JobNumber;
use crate::test_data::{Archive, CRAWL_LIMIT, Cause, Failure, Furthest, NoTurn, Setback, TestData, Turn, WantedFile};

const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// The service reads the whole file for each try.
const PAUSE_IF_DAMAGED: Duration = Duration::from_secs(5);
/// A download progresses if it has got further than all earlier tries within this time.
const PROGRESS_WITHIN: Duration = Duration::from_secs(5);
/// The most transfers at once. A failing link can leave one for each problem.
const RUNNING_MAX: usize = 128;
/// The service is not told of a quicker download, because it would hold the problem's further jobs back for longer.
const QUICK: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub enum Transfer {
    /// `field` says which of its job's files it is.
    Download {
        wanted: WantedFile,
        field: String,
    },
    Upload {
        runner: Rc<Runner>,
        bytes: u64,
    },
}

pub struct AwaitedTransfer {
    transfer: Transfer,
    /// The job whose URL it uses.
    requested_by: JobNumber,
    requested_at: Instant,
    turn: Rc<Turn>,
    /// Set while it waits for a turn.
    pub postponed: Option<NoTurn>,
    /// `None` while no try has failed.
    tries: Option<FailedTries>,
    /// Of the last failure.
    cause: Cause,
    pub running: Option<RunningTry>,
    furthest: Rc<Cell<Furthest>>,
}

/// Dropping this ends the try, and its result never arrives.
pub struct RunningTry(AbortHandle);

impl Drop for RunningTry {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Transfer {
    fn key(&self) -> String {
        match self {
            Transfer::Download { wanted, .. } => wanted.hash.clone(),
            Transfer::Upload { runner, bytes } => format!("{bytes} bytes to {}", runner.name),
        }
    }

    pub fn failed_upload(&self, why: &str) -> Failure {
        let tried = FailedTry { link: Link::Sandbox, error: format!("{}: {why}", self.key()), is_by_service: false };
        Failure { tried, cause: Cause::Other }
    }
}

impl AwaitedTransfer {
    fn new(transfer: Transfer, requested_by: JobNumber, turn: Turn) -> AwaitedTransfer {
        AwaitedTransfer {
            transfer,
            requested_by,
            requested_at: Instant::now(),
            turn: Rc::new(turn),
            postponed: None,
            tries: None,
            cause: Cause::Other,
            running: None,
            furthest: Rc::default(),
        }
    }

    fn fail(&mut self, tried: FailedTry, cause: Cause) {
        let tries = FailedTries::after(self.tries.as_ref(), tried, Instant::now());
        self.tries = Some(if cause == Cause::Crawl { tries.lasting(CRAWL_LIMIT) } else { tries });
        self.cause = cause;
        self.postponed = None;
        self.running = None;
        // A file that keeps failing must not hold up the others. But a crawl affects them all, and handing the turn on
        // would only hide it from the service.
        if cause != Cause::Crawl {
            self.turn.release();
        }
    }

    /// Whether it has failed, or takes a while.
    pub fn delays_jobs(&self) -> bool {
        self.tries.is_some() || self.requested_at.elapsed() >= QUICK
    }

    pub fn is_in_first_try(&self) -> bool {
        self.running.is_some() && self.tries.is_none()
    }

    /// Its failures, unless it progresses or only lacks a turn.
    pub fn failing(&self) -> Option<&FailedTries> {
        let has_arrived = self.furthest.get().is_complete && self.tries.as_ref()?.link() == Link::Downloads;
        if has_arrived || self.postponed.is_some() {
            return None;
        }
        let progressed_at = self.furthest.get().at.filter(|at| at.elapsed() < PROGRESS_WITHIN);
        self.tries.as_ref().filter(|tries| progressed_at.is_none_or(|at| at <= tries.last_at))
    }

    /// The time before its last progress does not count as failing.
    pub fn report(&self, name: &str, now: Instant) -> Option<FailingTransfer> {
        let mut report = self.failing()?.of_transfer(name, now);
        if let Some(progressed_at) = self.furthest.get().at {
            report.failing_ms = report.failing_ms.min((now - progressed_at).as_millis() as u64);
        }
        Some(report)
    }

    /// A failed download must succeed soon after an outage of the service, or it would cause a takeover. Other tries
    /// become rarer, because they take room or memory from other jobs.
    fn is_due(&self) -> bool {
        let pause = |tries: &FailedTries| match tries.link() {
            Link::Downloads if self.cause == Cause::Damage => PAUSE_IF_DAMAGED,
            Link::Downloads => PAUSE_MIN,
            _ => tries.span().clamp(PAUSE_MIN, PAUSE_MAX),
        };
        let has_paused = self.tries.as_ref().is_none_or(|tries| tries.last_at.elapsed() >= pause(tries));
        self.running.is_none() && self.postponed.is_none() && has_paused
    }

    /// A download gives its files.
    fn next_try(&self, data: Rc<TestData>) -> impl Future<Output = Result<Option<Rc<Archive>>, Setback>> + use<> {
        let turn = Rc::clone(&self.turn);
        let transfer = self.transfer.clone();
        let cause = self.cause;
        let span = self.tries.as_ref().map_or(Duration::ZERO, FailedTries::span);
        let furthest = Rc::clone(&self.furthest);
        async move {
            match &transfer {
                Transfer::Download { wanted, .. } => {
                    data.transfer(wanted, &turn, cause, span, &furthest).await.map(Some)
                }
                Transfer::Upload { runner, bytes } => match runner.check_room(*bytes as usize).await {
                    Err(SandboxError::UploadFailed { why, .. }) => Err(Setback::Failed(transfer.failed_upload(&why))),
                    // The jobs meet any other error again themselves.
                    _ => Ok(None),
                },
            }
        }
    }
}

impl JobScheduler {
    pub(super) fn transfer_of(&self, open: &OpenJob) -> Option<&AwaitedTransfer> {
        self.transfers.get(open.needed_transfer()?)
    }

    pub(super) fn awaits_transfer(&self, open: &OpenJob) -> bool {
        self.transfer_of(open).is_some()
    }

    /// Jobs whose download waits for a turn compete for a slot while one is free for their user. The winner takes the turn.
    pub(super) fn can_use_slot(&self, open: &OpenJob) -> bool {
        let is_turn_free = |needed: &NoTurn| self.data.turns.is_one_free(&open.job().spec.origin, needed.bytes);
        self.transfer_of(open).is_none_or(|awaited| awaited.postponed.as_ref().is_some_and(is_turn_free))
    }

    /// Makes this job wait for a transfer, and with it all jobs that have yet to download the same test data.
    pub(super) fn await_transfer(&mut self, number: JobNumber, transfer: Transfer, failure: Option<Failure>) {
        let Some(open) = self.jobs.get_mut(&number) else { return };
        let key = transfer.key();
        open.awaited_transfer = Some(key.clone());
        let claim = || self.data.turns.claim(&open.job().spec.origin);
        let new = || AwaitedTransfer::new(transfer, number, claim());
        let awaited = self.transfers.entry(key.clone()).or_insert_with(new);
        if let Some(NoTurn { bytes }) = awaited.postponed {
            awaited.turn = Rc::new(claim());
            awaited.postponed = awaited.turn.take(bytes).err();
        }
        if let Some(failure) = failure.filter(|_| awaited.tries.is_none()) {
            self.record_failure(&key, failure);
        }
    }

    pub(super) fn start_due_transfers(&mut self, ctx: &mut Context<Self>) {
        if self.transfers.is_empty() {
            return;
        }
        let needed: BTreeSet<&str> = self.jobs.values().filter_map(OpenJob::needed_transfer).collect();
        self.transfers.retain(|key, _| needed.contains(&**key));
        let running = self.transfers.values().filter(|awaited| awaited.running.is_some()).count();
        let mut due: Vec<_> = self.transfers.values_mut().filter(|awaited| awaited.is_due()).collect();
        due.sort_by_key(|awaited| (awaited.tries.as_ref().map(|tries| tries.last_at), awaited.requested_at));
        for awaited in due.into_iter().take(RUNNING_MAX.saturating_sub(running)) {
            let key = awaited.transfer.key();
            let (next_try, handle) = abortable(awaited.next_try(Rc::clone(&self.data)));
            awaited.running = Some(RunningTry(handle));
            ctx.spawn(wrap_future::<_, Self>(next_try).map(move |ended, scheduler, ctx| match ended {
                Ok(Ok(files)) => scheduler.end_transfer(&key, files, ctx),
                Ok(Err(Setback::NoTurn(needed))) => scheduler.postpone_download(&key, needed),
                Ok(Err(Setback::Failed(failure))) => scheduler.record_failure(&key, failure),
                Ok(Err(Setback::Refused(error))) => scheduler.give_up_download(&key, error, ctx),
                Err(_aborted) => {}
            }));
        }
    }

    /// The waiting jobs keep the files, because the cache may drop them before those jobs get a slot.
    fn end_transfer(&mut self, key: &str, files: Option<Rc<Archive>>, ctx: &mut Context<Self>) {
        if self.transfers.remove(key).is_some_and(|awaited| awaited.tries.is_some()) {
            log::info!("the jobs that waited for a file go on");
        }
        for open in self.jobs.values_mut().filter(|open| open.needed_transfer() == Some(key)) {
            open.awaited_transfer = None;
            open.kept_files.extend(files.clone());
        }
        self.request_plan(ctx);
    }

    fn postpone_download(&mut self, key: &str, needed: NoTurn) {
        if let Some(awaited) = self.transfers.get_mut(key) {
            awaited.postponed = Some(needed);
            awaited.running = None;
        }
    }

    /// Ends only the job whose URL was used. The others try their own.
    fn give_up_download(&mut self, key: &str, error: anyhow::Error, ctx: &mut Context<Self>) {
        if let Some(AwaitedTransfer { transfer: Transfer::Download { field, .. }, requested_by, .. }) =
            self.transfers.remove(key)
            && let StepError::Job(error) = error.context(field).into()
            && let Some(open) = self.jobs.get_mut(&requested_by)
            && let Some(finish) = open.judging.record(Step::Download, "", Err(error))
        {
            self.finish(requested_by, finish, ctx);
        }
        self.end_transfer(key, None, ctx);
    }

    /// Also ends a try that began before the failure, because the next one must follow from its cause.
    fn record_failure(&mut self, key: &str, Failure { tried, cause }: Failure) {
        let Some(awaited) = self.transfers.get_mut(key) else { return };
        if let Some(open) = self.jobs.get(&awaited.requested_by).filter(|_| awaited.tries.is_none()) {
            let ids = &open.job().log_ids;
            log::warn!(
                submission_id = ids.submission, attempt_id:% = ids.attempt;
                "jobs wait for a file, whose transfer is repeated: {}",
                tried.error
            );
        }
        let is_new_on_disk =
            tried.link == Link::Disk && awaited.tries.as_ref().map(FailedTries::link) != Some(Link::Disk);
        awaited.fail(tried, cause);
        if is_new_on_disk {
            self.empty_caches();
        }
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_data::Turns;

    fn download(turn: Turn) -> AwaitedTransfer {
        AwaitedTransfer::new(Transfer::Download { wanted: WantedFile::example(), field: String::new() }, 0, turn)
    }

    fn cut() -> FailedTry {
        FailedTry { link: Link::Downloads, error: "cut".to_owned(), is_by_service: false }
    }

    #[test]
    fn a_failure_frees_the_turn_unless_the_link_crawls() {
        const BYTES: u64 = 10 << 20;
        for (cause, is_freed) in [(Cause::WrongBytes, true), (Cause::Other, true), (Cause::Crawl, false)] {
            let turns = Rc::<Turns>::default();
            let mut awaited = download(turns.claim(&Default::default()));
            awaited.turn.take(BYTES).unwrap();
            awaited.fail(cut(), cause);
            assert_eq!(turns.is_one_free(&Default::default(), BYTES), is_freed);
        }
    }

    #[test]
    fn failing_counts_from_the_last_progress() {
        let start = Instant::now();
        let at = |second: u64| start + Duration::from_secs(second);
        let first = FailedTries::after(None, cut(), at(10));
        let mut awaited = download(Rc::<Turns>::default().claim(&Default::default()));
        awaited.tries = Some(FailedTries::after(Some(&first), cut(), at(30)));
        for (progressed_at, failing_ms) in [(None, 30_000), (Some(9), 30_000), (Some(29), 11_000)] {
            let mut furthest = awaited.furthest.get();
            furthest.at = progressed_at.map(at);
            awaited.furthest.set(furthest);
            assert_eq!(awaited.report("data", at(40)).unwrap().failing_ms, failing_ms, "{progressed_at:?}");
        }
        awaited.postponed = Some(NoTurn { bytes: 1 });
        assert!(awaited.report("data", at(40)).is_none());
    }
}
