//! PelReaper: takes over the stream entries whose reader died, and hands them to JudgeDispatcher or ResultApplier.
//!
//! Boundary: a replica read a stream entry and died before acknowledging it.
//! Takes: the pending entries of dead or deleted *consumers*, as Redis calls the readers. It takes an entry from a live
//! consumer only if that consumer has held it for longer than any handling takes.
//! Leaves: each entry handed over in a message of its own, or a dead letter and a parked submission.
//! If it dies here: the entry is still pending, and the next pass of any replica finds it.
//! Drill: `kill-points` at `recorded`.
//! Poison: an entry whose readers keep dying parks its submission. If the submission no longer needs the entry, it is
//! only acknowledged. A readable finish is never given up.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use actix::{Addr, MailboxError};
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::iter;
use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Destination;
use judge_relay_store::Pool;
use judge_relay_store::delivery::{attempts, instances, lanes};
use judge_relay_stream::{BufferedFinish, Entry, JudgeRequested, PendingEntry, Streams, Undecodable};
use judge_relay_supervision::{Progress, catch_item};
use tokio::time::Instant;
use uuid::Uuid;

use crate::actors::delivery::judge_dispatcher::JudgeDispatcher;
use crate::actors::delivery::result_applier::ResultApplier;
use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::{ApplyResult, Dispatch, DispatcherStatus, Engine, Receives, dead_entry};

/// The actor's name.
pub const NAME: &str = "PelReaper";
/// The interval between scans of the pending lists.
const EVERY: Duration = Duration::from_secs(2);
/// The interval between scans while nothing is pending. It is shorter than the time after which a replica counts as
/// dead, so it delays no takeover.
const EVERY_IDLE: Duration = Duration::from_secs(5);
/// The number of pending entries read per call.
const PAGE: usize = 100;
/// The most entries without a consumer that one pass takes from a stream.
const ORPHANS_MAX: usize = 500;
/// How many entries of one stream are handled at once, so that a slow entry does not hold up all others.
const AT_ONCE: usize = 8;
/// A pass starts no more entries after this time; the next pass handles the rest.
const BEGIN_WITHIN: Duration = Duration::from_secs(8);
/// The timeout for one entry. Together with `BEGIN_WITHIN` it is shorter than the timeout of a pass.
const HANDLE_LIMIT: Duration = Duration::from_secs(9);
/// A live process keeps an entry for its longest handling time plus this margin.
pub(in crate::actors) const MARGIN: Duration = Duration::from_secs(30);
/// An empty consumer that is idle for this long is deleted.
const CONSUMER_IDLE: Duration = Duration::from_secs(60);

/// Everything that the actor uses: stores, addresses, shared state and settings.
pub struct Resources {
    pool: Pool,
    streams: Streams,
    instance: Uuid,
    consumer: String,
    may_be_copy: Arc<AtomicBool>,
    controller_timeout: Duration,
    deliveries_max: usize,
}

impl Resources {
    /// The actor's part of the engine.
    pub fn of(engine: &Engine) -> Resources {
        Resources {
            pool: engine.pool.clone(),
            streams: engine.streams.clone(),
            instance: engine.instance,
            consumer: engine.consumer(),
            may_be_copy: Arc::clone(&engine.may_be_copy),
            controller_timeout: engine.config.controller.timeout,
            deliveries_max: engine.config.pace.deliveries_max,
        }
    }
}

/// The actor.
pub struct PelReaper {
    resources: Resources,
    dispatcher: Addr<JudgeDispatcher>,
    applier: Addr<ResultApplier>,
    consumer_idle: Duration,
    reaped_at: Option<Instant>,
    /// Whether the dispatcher has stopped sending jobs, because the judge takes no requests.
    is_blocked: bool,
    takeovers: RefCell<Takeovers>,
}

/// How many entries were taken over since the last log line, by stream and former consumer.
#[derive(Default)]
struct Takeovers(BTreeMap<(String, String), usize>);

impl Takeovers {
    fn add(&mut self, destination: &Destination, pending: &PendingEntry) {
        *self.0.entry((destination.to_string(), pending.consumer.clone())).or_default() += 1;
    }

    fn summary(&self) -> Option<String> {
        let parts =
            self.0.iter().map(|((stream, consumer), count)| format!("{count} in the stream {stream} from {consumer}"));
        (!self.0.is_empty()).then(|| parts.collect::<Vec<_>>().join(", "))
    }
}

/// The scan of one stream in one pass.
struct Scan<'a> {
    destination: &'a Destination,
    alive: &'a HashSet<String>,
    /// No entry is started after this instant.
    until: Instant,
}

/// Whether the reader is dead, or has held the entry for longer than any handling takes.
fn is_abandoned(pending: &PendingEntry, alive: &HashSet<String>, handling_max: Duration) -> bool {
    !alive.contains(&pending.consumer) || pending.idle >= handling_max
}

impl Periodic for PelReaper {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        if self.resources.may_be_copy.load(Ordering::Relaxed) {
            return Ok(Progress::Idle);
        }
        // An acknowledgement deletes its entry, so with empty streams only old consumers are left to delete.
        if self.reaped_at.is_some_and(|at| at.elapsed() < self.consumer_idle) {
            let mut destinations = lanes::destinations(&self.resources.pool).await?;
            destinations.push(Destination::RESULTS);
            let lengths = self.resources.streams.lengths(&destinations).await;
            if lengths.is_ok_and(|lengths| lengths.iter().all(|length| *length == 0)) {
                return Ok(Progress::Idle);
            }
        }
        let progress = self.reap_all().await;
        if let Some(summary) = self.takeovers.take().summary() {
            log::info!("{NAME}: took over the pending entries of dead or stuck replicas: {summary}");
        }
        self.reaped_at = matches!(progress, Ok(Progress::Idle)).then(Instant::now);
        progress
    }
}

impl Receives<DispatcherStatus> for PelReaper {
    fn receive(&mut self, status: DispatcherStatus) {
        self.is_blocked = status.is_blocked;
    }
}

impl PelReaper {
    /// An actor that hands intents to `dispatcher`, and buffered finishes to `applier`.
    pub fn new(resources: Resources, dispatcher: Addr<JudgeDispatcher>, applier: Addr<ResultApplier>) -> PelReaper {
        PelReaper {
            resources,
            dispatcher,
            applier,
            consumer_idle: CONSUMER_IDLE,
            reaped_at: None,
            is_blocked: false,
            takeovers: RefCell::default(),
        }
    }

    /// Sets how long a consumer without entries may be idle before the reaper deletes it.
    pub fn deleting_consumers_after(self, consumer_idle: Duration) -> PelReaper {
        PelReaper { consumer_idle, ..self }
    }

    /// Scans all work streams concurrently. A failing stream does not stop the others; the first error is returned.
    pub async fn reap_all(&self) -> anyhow::Result<Progress> {
        let until = Instant::now() + BEGIN_WITHIN;
        // No entry can be handled without PostgreSQL. An error here ends the pass before it counts any takeover.
        let live = instances::alive(&self.resources.pool).await?;
        let lanes = lanes::list(&self.resources.pool).await?;
        // After an outage of PostgreSQL, all heartbeats look old. This check follows the query for live replicas, so
        // that it also sees an outage that ended just before that query.
        if !instances::may_declare_others_dead(&self.resources.pool, self.resources.instance).await? {
            return Ok(Progress::Done);
        }
        let mut destinations = vec![Destination::RESULTS];
        // The reaper skips a lane whose jobs cannot be sent: the judge takes no requests, or the lane is paused.
        if !self.is_blocked {
            destinations.extend(lanes.iter().filter(|lane| !lane.paused).map(|lane| lane.destination()));
        }
        let alive: HashSet<String> = live.iter().map(ToString::to_string).collect();
        let streams = destinations.iter().map(async |destination| {
            let reaped = self.reap(&Scan { destination, alive: &alive, until }).await;
            let has_pending = reaped.map_err(|error| error.context(format!("stream {destination}")))?;
            self.resources.streams.delete_consumers(destination, self.consumer_idle, &live).await?;
            anyhow::Ok(has_pending)
        });
        let have_pending: Vec<bool> = join_all(streams).await.into_iter().collect::<Result<_, _>>()?;
        Ok(if have_pending.contains(&true) { Progress::Done } else { Progress::Idle })
    }

    /// Scans a whole pending list, and returns whether it found any entry. A failing entry does not block later ones.
    async fn reap(&self, scan: &Scan<'_>) -> anyhow::Result<bool> {
        let handling_max = self.resources.controller_timeout * 2 + MARGIN;
        let orphans = self.resources.streams.adopt_orphans(scan.destination, ORPHANS_MAX).await?;
        if orphans > 0 {
            log::warn!("{NAME}: {orphans} entries of {} had no consumer and are taken over", scan.destination);
        }
        let mut after = "-".to_owned();
        let mut has_pending = false;
        let mut failure = None;
        while Instant::now() < scan.until {
            let page = self.resources.streams.pending(scan.destination, &after, PAGE).await?;
            let Some(last) = page.last() else { break };
            has_pending = true;
            after.clone_from(&last.id);
            let abandoned = page.iter().filter(|pending| is_abandoned(pending, scan.alive, handling_max));
            let mut handled = iter(abandoned.map(|pending| self.handle(scan, pending))).buffer_unordered(AT_ONCE);
            while let Some(handled) = handled.next().await {
                failure = handled.err().or(failure);
            }
        }
        failure.map_or(Ok(has_pending), Err)
    }

    /// Handles one abandoned entry within `HANDLE_LIMIT`.
    async fn handle(&self, scan: &Scan<'_>, pending: &PendingEntry) -> anyhow::Result<()> {
        if Instant::now() >= scan.until {
            return Ok(());
        }
        let handling = async { catch_item(self.inspect_and_take(scan.destination, pending)).await? };
        let handled = tokio::time::timeout(HANDLE_LIMIT, handling).await.unwrap_or_else(|late| Err(late.into()));
        handled.map_err(|error| error.context(format!("entry {}", pending.id)))
    }

    /// Inspects an entry before claiming it. One from a newer version is never claimed, whatever its delivery count.
    async fn inspect_and_take(&self, destination: &Destination, pending: &PendingEntry) -> anyhow::Result<()> {
        let streams = &self.resources.streams;
        let Some(entry) = streams.look(destination, &pending.id).await? else {
            // The entry was deleted from the stream. Only its id is left in the pending list.
            return Ok(streams.ack(&streams.key(destination), std::slice::from_ref(&pending.id)).await?);
        };
        if *destination == Destination::RESULTS {
            return match BufferedFinish::read(&entry) {
                // The entry is the only copy of the finish, so it is applied however many readers have died. It becomes
                // a dead letter only if PostgreSQL refuses it.
                Ok(finish) => self.send_to_applier(pending, finish).await,
                Err(Undecodable::Newer(_)) => Ok(()),
                Err(Undecodable::Broken(why)) => self.write_dead_letter(&entry, "undecodable_entry", why, None).await,
            };
        }
        match JudgeRequested::read(&entry) {
            Ok(requested) => self.send_to_dispatcher(destination, pending, entry, requested).await,
            Err(Undecodable::Newer(_)) => Ok(()),
            Err(Undecodable::Broken(why)) => self.write_dead_letter(&entry, "undecodable_entry", why, None).await,
        }
    }

    /// Claims the entry for this replica. Returns `None` if another replica claimed it first.
    async fn take_over(&self, destination: &Destination, pending: &PendingEntry) -> anyhow::Result<Option<Entry>> {
        let taken = self.resources.streams.take_over(destination, pending, &self.resources.consumer).await?;
        let outcome = if taken.is_some() { "taken_over" } else { "lost" };
        METRICS.stream_reclaimed_total.with_label_values(&[outcome]).inc();
        Ok(taken.inspect(|_| self.takeovers.borrow_mut().add(destination, pending)))
    }

    async fn send_to_applier(&self, pending: &PendingEntry, finish: BufferedFinish) -> anyhow::Result<()> {
        let Some(entry) = self.take_over(&Destination::RESULTS, pending).await? else { return Ok(()) };
        let now_ms = self.resources.streams.now_ms().await?;
        let incoming = crate::actors::delivery::result_applier::from_stream(finish, &entry, now_ms).await;
        let apply = ApplyResult { incoming, limit: HANDLE_LIMIT };
        self.applier.send(apply).await??;
        // The finish is committed now, so its entry can be acknowledged.
        self.resources.streams.ack_entries(std::iter::once(&entry)).await?;
        Ok(self.resources.streams.survived(&Destination::RESULTS, &entry.id).await?)
    }

    async fn send_to_dispatcher(
        &self,
        destination: &Destination,
        pending: &PendingEntry,
        entry: Entry,
        requested: JudgeRequested,
    ) -> anyhow::Result<()> {
        let deaths = self.resources.streams.takeovers(destination, &pending.id).await?;
        if deaths >= self.resources.deliveries_max {
            return self.give_up(entry, requested, deaths).await;
        }
        // An operator may have paused the lane since this pass began.
        if lanes::is_paused(&self.resources.pool, destination.as_str()).await? {
            return Ok(());
        }
        let Some(entry) = self.take_over(destination, pending).await? else { return Ok(()) };
        match self.dispatcher.send(Dispatch(vec![entry])).timeout(HANDLE_LIMIT / 2).await {
            // The entry did not crash the dispatcher, so its count of takeovers is reset, even if sending failed.
            // Otherwise a long outage would park the submission.
            Ok(()) => Ok(self.resources.streams.survived(destination, &pending.id).await?),
            // The judge is slow. The dispatcher still handles the entry, which is pending under this replica.
            Err(MailboxError::Timeout) => Ok(()),
            Err(closed) => Err(closed.into()),
        }
    }

    /// Handles an entry that seems to have crashed all its readers, without claiming it.
    async fn give_up(&self, entry: Entry, requested: JudgeRequested, deaths: usize) -> anyhow::Result<()> {
        let is_needed =
            attempts::is_needed(&self.resources.pool, requested.submission, requested.generation, &entry.id).await?;
        if !is_needed {
            METRICS.stream_reclaimed_total.with_label_values(&["needless"]).inc();
            return Ok(self.resources.streams.ack_entries(std::iter::once(&entry)).await?);
        }
        let why = format!("{deaths} readers in a row died before handling it");
        self.write_dead_letter(&entry, "delivery_budget_spent", why, Some(requested)).await
    }

    /// Writes a dead letter and parks the submission, if it is known, in one transaction. Then acknowledges the entry.
    async fn write_dead_letter(
        &self,
        entry: &Entry,
        cause_class: &'static str,
        why: String,
        requested: Option<JudgeRequested>,
    ) -> anyhow::Result<()> {
        METRICS.stream_reclaimed_total.with_label_values(&["dead_letter"]).inc();
        let submission = requested.map(|requested| (requested.submission, requested.generation));
        dead_entry::keep(&self.resources.pool, NAME, entry, cause_class, why, submission).await?;
        self.resources.streams.ack_entries(std::iter::once(entry)).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pending(consumer: &str, idle_seconds: u64) -> PendingEntry {
        PendingEntry {
            id: "1-0".to_owned(),
            consumer: consumer.to_owned(),
            idle: Duration::from_secs(idle_seconds),
            deliveries: 99,
        }
    }

    #[test]
    fn takeovers_are_summed_up_by_consumer() {
        let mut takeovers = Takeovers::default();
        assert_eq!(takeovers.summary(), None);
        for consumer in ["b", "a", "b"] {
            takeovers.add(&Destination::RESULTS, &pending(consumer, 0));
        }
        assert_eq!(takeovers.summary().unwrap(), "1 in the stream results from a, 2 in the stream results from b");
    }

    #[test]
    fn a_dead_process_loses_its_entries_at_once_and_a_live_one_only_after_its_longest_handling() {
        let alive = HashSet::from(["alive".to_owned()]);
        let is_abandoned = |pending: &PendingEntry| is_abandoned(pending, &alive, Duration::from_secs(40));
        assert!(is_abandoned(&pending("dead", 0)));
        assert!(!is_abandoned(&pending("alive", 39)), "somebody is at it");
        assert!(is_abandoned(&pending("alive", 40)));
    }
}
