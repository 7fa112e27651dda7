//! Reconciler: compares the open work in PostgreSQL with the streams and the controller, and requeues what was lost. It
//! neither POSTs nor appends.
//!
//! Boundary: open work is neither queued nor at the judge, and no error has reported it.
//! Takes: missing streams, groups and entries, jobs that the controller has lost, and orphaned submissions.
//! Leaves: the loss recorded, the stream created, new intents for unfinished work, and lost events due again with their ids.
//! If it dies here: the next loop iteration finds the same lost work. Every change is a compare-and-set, so it's safe
//! to redo.
//! Poison: if PostgreSQL refuses to close an attempt, the error is recorded in a dead letter. A submission that has
//! used up its attempts, or whose job keeps crashing the judger, is parked.
//!
//! Reconciler never sends anything itself. It only makes outbox rows due, which it does in these cases:
//!
//! * Redis has lost a stream or an entry. To know how far back to go, Reconciler keeps each consumer group's position.
//! * A replica died while it was sending an attempt.
//! * The judge has lost a job.
//! * The language or test data that a deferred job needs is available again.
//! * A PostgreSQL crash has reset a row to unpublished. This can happen because the update that marks a row as
//!   published commits asynchronously.
//! * An open submission has neither an outbox row nor an attempt, which only happens if someone edits the tables by
//!   hand.
//!
//! If a language or a problem's test data keeps failing, submissions wait until it's fixed. A run is different, because
//! a person is waiting for it, so Reconciler ends it after 15 seconds.

mod buffered;
mod deadlines;
mod deferred;
mod events;
mod groups;
mod orphaned;
mod outbox;

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Destination;
use judge_relay_store::StoreError;
use judge_relay_store::delivery::lanes;
use judge_relay_store::delivery::outbox::Scan;
use judge_relay_store::recovery::group_positions;
use judge_relay_store::recovery::lost_intents::{self, PublishedIntent};
use judge_relay_store::recovery::stream_losses::{self, Loss};
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use self::deadlines::Memory;
use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::{DispatcherStatus, Engine, Receives};

/// The actor's name.
pub const NAME: &str = "Reconciler";
/// The interval between passes without a wake-up.
const EVERY: Duration = Duration::from_secs(1);
/// The same while no job is in flight and nothing is found.
const EVERY_IDLE: Duration = Duration::from_secs(20);
/// The time that a published row may need to be marked, read and given an attempt.
const TRANSIT_TIME: Duration = Duration::from_secs(10);
/// The page size for published rows, and the number of pages per pass.
const PAGE: i32 = 1_000;
const PAGES_MAX: usize = 20;
/// The longest wait after a slow pass that found nothing.
const REST_MAX: Duration = Duration::from_secs(30);

/// The actor.
pub struct Reconciler {
    engine: Arc<Engine>,
    listening_since: Option<Instant>,
    memory: Memory,
    has_jobs: bool,
    outbox_scan: Scan,
}

impl Periodic for Reconciler {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE).rest_up_to(REST_MAX);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        self.reconcile().await
    }
}

impl Receives<DispatcherStatus> for Reconciler {
    fn receive(&mut self, status: DispatcherStatus) {
        self.has_jobs = status.has_jobs;
    }
}

impl Reconciler {
    /// The actor of a process that has just started.
    pub fn new(engine: Arc<Engine>) -> Reconciler {
        Reconciler {
            engine,
            listening_since: None,
            memory: Memory::default(),
            has_jobs: false,
            outbox_scan: Scan::default(),
        }
    }

    /// The same for a process that has stored callbacks since then.
    pub fn listening_since(self, since: Instant) -> Reconciler {
        Reconciler { listening_since: Some(since), ..self }
    }

    /// Sets how long an attempt that cannot be closed is skipped.
    pub fn setting_aside_for(self, time: Duration) -> Reconciler {
        Reconciler { memory: self.memory.setting_aside_for(time), ..self }
    }

    /// One pass. While this process or PostgreSQL was down, callbacks may have failed: the controller gets the time to
    /// repeat them before a job counts as lost.
    pub async fn reconcile(&mut self) -> anyhow::Result<Progress> {
        let began = Instant::now();
        // Taken out, so that a failed or dropped pass restarts this period.
        let listening_since = self.listening_since.take().unwrap_or(began);
        let deadlines = deadlines::look(&self.engine, &mut self.memory, listening_since.elapsed()).await;
        self.listening_since = deadlines.is_ok().then_some(listening_since);
        let streams = restore_streams(&self.engine, &mut self.outbox_scan).await;
        let is_away = |error: &anyhow::Error| {
            matches!(error.downcast_ref(), Some(StoreError::Unavailable { .. } | StoreError::Temporary { .. }))
        };
        if streams.as_ref().is_err_and(is_away) {
            self.listening_since = None;
        }
        Ok(if deadlines? + streams? > 0 {
            // There may be more, so even a slow pass is repeated soon.
            Progress::Rest(EVERY / 2)
        } else if self.memory.has_outage || self.has_jobs {
            Progress::Done
        } else {
            Progress::Idle
        })
    }
}

/// One pass without state from earlier ones. Deadlines and streams are handled independently, so a failure of one does
/// not block the other. The first error is returned.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    let deadlines = deadlines::look(engine, &mut Memory::default(), Duration::MAX).await;
    let streams = restore_streams(engine, &mut Scan::default()).await;
    deadlines.and(streams).map(|_| Progress::Idle)
}

/// Counts what was found and repaired.
fn found(kind: &str, count: usize) {
    METRICS.reconciler_findings_total.with_label_values(&[kind]).inc_by(count as u64);
}

/// Creates what is missing, repairs what was lost, then looks for single entries that are gone. One broken stream does not stop the
/// others. Returns how much was found.
async fn restore_streams(engine: &Engine, outbox_scan: &mut Scan) -> anyhow::Result<usize> {
    outbox::quarantine_unknown(engine).await?;
    let (mut count, mut failure) = (0, None);
    let mut note = |destination: &str, result: anyhow::Result<()>| {
        if let Err(error) = result {
            failure.get_or_insert(error.context(format!("stream {destination}")));
        }
    };
    let lanes = lanes::destinations(&engine.pool).await?;
    // This also checks that Redis answers, so that an outage costs only one timeout.
    let history = engine.streams.history().await?;
    let history = history.as_deref();
    if !events::is_current_master(engine, history).await? {
        // On a replaced master, everything that other replicas publish would look lost. They do the repairs.
        return Ok(1);
    }
    let known = group_positions::list(&engine.pool).await?;
    let moved = groups::moved(engine, &known).await;
    // The lanes last: nothing is judged before its result and its event have a stream.
    for destination in [Destination::RESULTS, Destination::EVENTS].iter().chain(&lanes) {
        note(destination.as_str(), create_if_missing(engine, destination).await);
    }
    note(Destination::EVENTS.as_str(), events::check_stream(engine, groups::needed_age(engine, &known), history).await);
    for loss in stream_losses::open(&engine.pool).await? {
        count += 1;
        note(&loss.stream, repair(engine, &loss, history).await);
    }
    if known.iter().any(|group| group.awaits_resend) {
        let resent = groups::resend(engine, history).await;
        note(Destination::EVENTS.as_str(), resent.map(|has_room| count += usize::from(has_room)));
    }
    for destination in &lanes {
        match look_up(engine, destination, TRANSIT_TIME).await {
            Ok(0) => {}
            Ok(due) => {
                count += due;
                found("entries", due);
                log::warn!("{NAME}: {due} entries of {destination} were lost, their submissions are due again");
            }
            Err(error) => note(destination.as_str(), Err(error)),
        }
    }
    note("of an attempt", orphaned::rescue(engine).await.map(|orphaned| count += orphaned));
    outbox::rescan(engine, &lanes, outbox_scan).await;
    failure.map_or(Ok(()), Err)?;
    groups::store(engine, &moved?, history).await?;
    Ok(count)
}

/// Records the loss first and creates the stream last, so a crash in between leaves it missing. Lost events are
/// requeued before the stream exists, so that no later event of the same submission overtakes them.
async fn create_if_missing(engine: &Engine, destination: &Destination) -> anyhow::Result<()> {
    let Some(what) = engine.streams.missing(destination).await? else { return Ok(()) };
    if stream_losses::record(&engine.pool, destination.as_str(), what).await? {
        METRICS.stream_losses_total.with_label_values(&[destination.as_str()]).inc();
        log::warn!("{NAME}: the {what} of {destination} is missing and is created");
        if *destination == Destination::RESULTS && what == "stream" {
            // Redis was probably flushed, and a consumer may have created an empty events stream already.
            events::schedule_comparison(engine).await?;
        }
    }
    if *destination == Destination::EVENTS {
        events::requeue_all(engine).await?;
    }
    Ok(engine.streams.create(destination).await?)
}

/// Repairs everything that a recorded loss affects.
async fn repair(engine: &Engine, loss: &Loss, history: Option<&str>) -> anyhow::Result<()> {
    let destination = Destination::named(&loss.stream);
    if destination == Destination::EVENTS {
        groups::note_loss(engine, loss).await?;
        return events::compare(engine, loss, history).await;
    }
    // Everything published before the stream went missing is lost, so there is no need to wait for rows in flight.
    let due = look_up(engine, &destination, Duration::ZERO).await?;
    found("entries", due);
    stream_losses::repaired(&engine.pool, loss, due, Duration::ZERO).await?;
    log::warn!("{NAME}: {} is repaired, {due} submissions are due again", loss.stream);
    Ok(())
}

/// Checks the intents that were published at least `age` ago and have no attempt. Those that are missing from their
/// stream are requeued; returns their number.
async fn look_up(engine: &Engine, destination: &Destination, age: Duration) -> anyhow::Result<usize> {
    let (mut due, mut from, mut is_settled) = (0, None, true);
    for _ in 0..PAGES_MAX {
        let candidates = lost_intents::unsettled(&engine.pool, destination.as_str(), age, from, PAGE).await?;
        let Some(newest) = candidates.last().map(|candidate| candidate.published_at) else { break };
        let waiting: Vec<&PublishedIntent> = candidates.iter().filter(|candidate| candidate.is_waiting).collect();
        let ids: Vec<_> = waiting.iter().map(|candidate| (&*candidate.stream_id, candidate.event_id)).collect();
        let present = engine.streams.present(destination, &ids, None).await?;
        let (there, absent): (Vec<_>, Vec<_>) = waiting.into_iter().zip(present).partition(|(_, present)| *present);
        let absent: Vec<&PublishedIntent> = absent.into_iter().map(|(candidate, _)| candidate).collect();
        if !absent.is_empty() {
            due += lost_intents::requeue(&engine.pool, &absent).await?;
        }
        if is_settled && !age.is_zero() {
            // A delayed mark can still appear before a newer one, so only rows that are old enough count as settled.
            // The watermark stops at the first waiting row. Later rows are checked now, and again in the next pass.
            let until = there.first().map_or(newest, |(candidate, _)| candidate.published_at);
            lost_intents::settle_until(&engine.pool, destination.as_str(), until).await?;
            is_settled = there.is_empty();
        }
        from = Some(newest);
        if candidates.len() < usize::try_from(PAGE).unwrap_or(usize::MAX) {
            break;
        }
    }
    Ok(due)
}

/// Makes due again every published judging that is not in its stream, however young it is.
pub(super) async fn requeue_missing_entries(engine: &Engine) -> anyhow::Result<()> {
    for lane in lanes::list(&engine.pool).await? {
        found("entries", look_up(engine, &lane.destination(), Duration::ZERO).await?);
    }
    Ok(())
}

/// Creates the streams at the start of a process, before other actors miss them.
pub(crate) async fn create_streams(engine: &Engine) -> anyhow::Result<()> {
    let lanes = lanes::destinations(&engine.pool).await?;
    for destination in [Destination::RESULTS, Destination::EVENTS].into_iter().chain(lanes) {
        create_if_missing(engine, &destination).await?;
    }
    Ok(())
}
