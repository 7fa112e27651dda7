//! How the Reconciler gives up lost jobs, probes a silent or failing controller, and finds orphaned submissions. Jobs are given up
//! together, or one by one if that fails although PostgreSQL takes writes.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;
use uuid::Uuid;

use super::{Engine, NAME, PAGE, found};
use crate::jitter;
use crate::protocol::SubmissionId;
use crate::protocol::controller::lost::Watch;
use crate::protocol::controller::{Model, Outage, PROBE_JOBS, Time};
use crate::protocol::suspects::Suspects;
use crate::store::controller::{self, held};
use crate::store::dead_letters::{self, DeadEntry};
use crate::store::recovery::lost_jobs::{self as jobs, Job};
use crate::store::{StoreError, StoreResult, instances, recovery::orphans};
use crate::supervision::catch_item;

/// Overdue attempts that one pass ends.
const OVERDUE_MAX: i32 = 100;
/// Held submissions that one pass releases.
const RELEASED_MAX: i32 = 500;
/// A submission that has not changed for this long is looked at for what holds it.
const UNCHANGED: Duration = Duration::from_secs(60);
/// A transaction that takes longer waits for a lock.
const TRANSACTION_LIMIT: Duration = Duration::from_secs(3);
/// One by one nothing more is begun after this; the next pass goes on behind what failed.
const ONE_BY_ONE_FOR: Duration = Duration::from_secs(6);
/// An attempt that cannot be ended is left alone for so long: were it looked at again at once, a hundred of its kind would hide all
/// others.
const ASIDE: Duration = Duration::from_secs(60);

/// What one look leaves to the next. Losing it costs repetition only.
pub(super) struct Memory {
    /// How far the walk over all submissions is.
    walked_to: Cell<Uuid>,
    /// Attempts whose end fails for no reason that PostgreSQL names.
    suspects: RefCell<Suspects<SubmissionId>>,
    /// Submissions whose attempt could not be ended, and until when they are left alone.
    aside: RefCell<HashMap<SubmissionId, Instant>>,
    aside_for: Duration,
}

impl Default for Memory {
    fn default() -> Memory {
        Memory {
            walked_to: Cell::new(Uuid::nil()),
            suspects: RefCell::default(),
            aside: RefCell::default(),
            aside_for: ASIDE,
        }
    }
}

impl Memory {
    pub(super) fn setting_aside_for(self, aside_for: Duration) -> Memory {
        Memory { aside_for, ..self }
    }

    fn aside(&self) -> Vec<SubmissionId> {
        let mut aside = self.aside.borrow_mut();
        let now = Instant::now();
        aside.retain(|_, until| *until > now);
        aside.keys().copied().collect()
    }
}

/// Gives up lost jobs, lets held submissions go, and scans on for orphaned submissions. Returns how many submissions that were.
pub(super) async fn look(engine: &Engine, memory: &Memory, listening_for: Duration) -> anyhow::Result<usize> {
    let (pool, pace) = (&engine.pool, &engine.config.pace);
    let report = controller::report(pool).await?;
    let (model, now) = controller::read(pool).await?;
    let watch = Watch { lost_after: pace.lost_after, listening_for, report: report.as_ref(), now };
    jobs::mark_overtaken(pool, &model, pace.deadlines.ceiling).await?;
    let mut lost = jobs::find(pool, &model, model.lost(&watch), &memory.aside(), OVERDUE_MAX).await?;
    if lost.is_empty() {
        lost.extend(watch_silence(engine, &model, &watch).await?);
    }
    let ended = end(engine, memory, &lost).await?;
    found("overdue", ended);
    if ended > 0 {
        log::warn!(
            "{NAME}: the controller sent no result for {ended} jobs; they are sent again, or parked if their attempts are spent"
        );
    }
    let released = release_held(engine, &model).await?;
    let (astray, next) = orphans::scan_submissions(&engine.pool, memory.walked_to.get(), UNCHANGED, PAGE).await?;
    let mut back = 0;
    if !astray.is_empty() {
        back = orphans::requeue_submissions(&engine.pool, &astray).await?;
        found("astray", back);
        log::warn!("{NAME}: {back} open submissions that nothing held are due again");
    }
    memory.walked_to.set(next);
    Ok(ended + released + back)
}

/// Finds out whether the controller is silent. Returns the overdue job to send again as a probe, if no newer job serves as one.
async fn watch_silence(engine: &Engine, model: &Model, watch: &Watch<'_>) -> StoreResult<Option<Job>> {
    let Some(overdue) = jobs::most_overdue(&engine.pool).await? else { return Ok(None) };
    if !model.callbacks.is_active() {
        controller::change(&engine.pool, |model, _| model.overdue(watch)).await?;
        return Ok(None);
    }
    // Without a judger, a probe would only be one more copy in the queue.
    let is_futile = watch.report.is_some_and(|report| report.is_fresh(watch.now) && !report.has_judger());
    Ok((!is_futile && takes_probe(engine, model.callbacks.changed_at, |model| &mut model.callbacks).await?)
        .then_some(overdue))
}

/// Refunds what was the judgers' fault. Releases all held submissions once judgers work, and one as a probe until then.
async fn release_held(engine: &Engine, model: &Model) -> StoreResult<usize> {
    if !model.failures.to_refund.is_empty() {
        held::refund(&engine.pool, &model.failures.to_refund).await?;
    }
    if !model.judging.is_active() {
        held::release(&engine.pool, RELEASED_MAX).await
    } else if takes_probe(engine, model.judging.probed_at, |model| &mut model.judging).await? {
        held::release_probe(&engine.pool).await
    } else {
        Ok(0)
    }
}

/// Is a job that has failed to be sent as a probe? Not while another job, sent after `since`, is under way. One replica gets each turn.
async fn takes_probe(engine: &Engine, since: Option<Time>, outage: fn(&mut Model) -> &mut Outage) -> StoreResult<bool> {
    let backoff = PROBE_JOBS.capped(engine.config.pace.retry.max);
    let take = |model: &mut Model, now| !model.requests.is_active() && outage(model).take_probe(backoff, now);
    Ok(controller::change(&engine.pool, take).await? && !jobs::has_probe(&engine.pool, since).await?)
}

/// Why a transaction did not commit.
enum Failure {
    /// The same rows will fail again.
    Refused(String),
    /// An outage, or these rows: PostgreSQL may know, we do not.
    Unexplained(String),
    /// It waits, most likely for a lock; that is never the rows' fault.
    Slow,
}

/// Errors: PostgreSQL is unavailable.
async fn end(engine: &Engine, memory: &Memory, lost: &[Job]) -> StoreResult<usize> {
    if lost.is_empty() {
        return Ok(0);
    }
    match transaction(engine, lost).await {
        Ok(ended) => return Ok(ended),
        Err(Failure::Refused(_)) => {}
        Err(Failure::Unexplained(_) | Failure::Slow) => instances::takes_writes(&engine.pool).await?,
    }
    let mut all = 0;
    let began = Instant::now();
    for one in lost {
        if began.elapsed() > ONE_BY_ONE_FOR {
            break;
        }
        all += end_alone(engine, memory, one).await?;
    }
    Ok(all)
}

async fn end_alone(engine: &Engine, memory: &Memory, one: &Job) -> StoreResult<usize> {
    let why = match transaction(engine, &[*one]).await {
        Ok(ended) => {
            if ended > 0 {
                memory.suspects.borrow_mut().got_through(&one.submission);
            }
            return Ok(ended);
        }
        Err(Failure::Refused(why)) => Some(why),
        Err(Failure::Unexplained(why)) => {
            instances::takes_writes(&engine.pool).await?;
            let is_its_fault = memory.suspects.borrow_mut().failed_alone(one.submission);
            if !is_its_fault {
                log::warn!("{NAME}: the end of attempt {} is tried again: {why}", one.judge_id);
            }
            is_its_fault.then_some(why)
        }
        Err(Failure::Slow) => {
            instances::takes_writes(&engine.pool).await?;
            log::warn!("{NAME}: the end of attempt {} waits for a lock", one.judge_id);
            None
        }
    };
    memory.aside.borrow_mut().insert(one.submission, Instant::now() + memory.aside_for);
    if let Some(why) = why {
        bury(engine, one, why).await?;
        memory.suspects.borrow_mut().given_up(&one.submission);
    }
    Ok(0)
}

/// A panic over these rows is a refusal of these rows.
async fn transaction(engine: &Engine, lost: &[Job]) -> Result<usize, Failure> {
    let pace = &engine.config.pace;
    let work = catch_item(jobs::give_up(&engine.pool, lost, pace.budget, pace.retry, jitter::fraction()));
    match tokio::time::timeout(TRANSACTION_LIMIT, work).await {
        Ok(Ok(Ok(ended))) => Ok(ended),
        Ok(Ok(Err(StoreError::Refused(why)))) => Err(Failure::Refused(why)),
        Ok(Ok(Err(StoreError::Unavailable(why)))) => Err(Failure::Unexplained(why)),
        Ok(Err(panic)) => Err(Failure::Refused(panic.to_string())),
        Err(_) => Err(Failure::Slow),
    }
}

/// One letter for each attempt. What keeps its submission from being parked, too, must not keep the letter from being written.
async fn bury(engine: &Engine, one: &Job, why: String) -> StoreResult<()> {
    log::error!("{NAME}: the end of attempt {} is a dead letter: {why}", one.judge_id);
    let mut letter = DeadEntry {
        boundary: NAME,
        cause_class: "deadline_refused",
        message: format!("its attempt {} has passed its deadline and cannot be ended: {why}", one.judge_id),
        stream: "deadline".to_owned(),
        stream_id: one.judge_id.to_string(),
        payload: Some(Vec::new()),
        submission: Some((one.submission, one.generation)),
    };
    let Err(error) = dead_letters::keep(&engine.pool, &letter).await else { return Ok(()) };
    if matches!(error, StoreError::Unavailable(_)) {
        instances::takes_writes(&engine.pool).await?;
    }
    letter.message = format!("{}; submission {} cannot be parked: {error}", letter.message, one.submission);
    letter.submission = None;
    dead_letters::keep(&engine.pool, &letter).await
}
