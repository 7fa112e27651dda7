//! OutboxPoller: decides who may publish which rows until when. It talks to no controller and appends nothing.
//!
//! Boundary: the claim; who may act, and until when.
//! Takes: due rows of `outbox_events`, in fair order, as many as the streams' windows have room for.
//! Leaves: the rows leased (owner, fence, deadline) and a `PublishBatch` on its way.
//! If it dies here: the leases run out and the rows are claimed again under a higher fence.
//! Poison: none; a row is not looked into here.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use actix::Addr;
use judge_relay_base::kill_point::KillPoint;
use judge_relay_config::Config;
use judge_relay_protocol::outgoing::EVENTS;
use judge_relay_protocol::shares::{Claimant, share};
use judge_relay_store::StoreResult;
use judge_relay_store::outbox::{Head, Heads, Leased};
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use crate::actors::delivery::stream_publisher::StreamPublisher;
use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::{Backlog, DispatcherStatus, Engine, OutboxScanned, PublishBatch, Receives};

/// The actor's name.
pub const NAME: &str = "OutboxPoller";
/// The longest wait between two polls. Rows that wake no poller, such as those of `enqueue()`, must leave within a second.
const EVERY_IDLE: Duration = Duration::from_millis(700);
/// A window holds at most this many entries for each job of the in-flight limit, because nothing can overtake in a stream.
const WINDOW_PER_JOB: usize = 4;
/// The smallest share of the cap, so that a lane of little weight does not need a round trip per entry.
const WINDOW_MIN: usize = 16;
/// The longest pause that lets rows accumulate after a small batch.
const GATHER_MAX: Duration = Duration::from_millis(50);
/// The shortest pause when rows wait but none can be claimed.
const BLOCKED_MIN: Duration = Duration::from_millis(10);
/// The pause after a batch of which nothing was published, for example because its stream is missing.
const FRUITLESS: Duration = Duration::from_millis(250);
/// The time limit for the publisher's answer.
const PUBLISH_LIMIT: Duration = Duration::from_secs(8);

/// The actor.
pub struct OutboxPoller {
    engine: Arc<Engine>,
    publisher: Addr<StreamPublisher>,
    /// A pass takes them out. If it is dropped or PostgreSQL fails, the next pass therefore scans from the start.
    heads: Cell<Heads>,
    /// The dispatcher's limit on unstarted jobs.
    limit: Cell<usize>,
    /// Which lane goes first when a batch is too small for all.
    turn: Cell<usize>,
    /// The last batch failed. Nothing is claimed until Redis takes a test write.
    has_failed: Cell<bool>,
    /// Rows wait, but none could be claimed. Every acknowledgement wakes the poller, and one pass is enough for many.
    not_before: Option<Instant>,
}

impl Periodic for OutboxPoller {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY_IDLE).idle_up_to(EVERY_IDLE).essential();

    fn interval(config: &Config) -> Duration {
        config.pace.poll
    }

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        if let Some(instant) = self.not_before.take().filter(|instant| Instant::now() < *instant) {
            tokio::time::sleep_until(instant).await;
        }
        let began = Instant::now();
        let progress = self.publish_due().await?;
        // A pass is slow if thousands of rows are not due.
        let pause = (3 * began.elapsed()).clamp(BLOCKED_MIN, EVERY_IDLE);
        self.not_before = (progress == Progress::Done).then(|| Instant::now() + pause);
        Ok(progress)
    }
}

impl Receives<DispatcherStatus> for OutboxPoller {
    fn receive(&self, status: DispatcherStatus) {
        self.limit.set(status.limit);
    }
}

impl Receives<OutboxScanned> for OutboxPoller {
    fn receive(&self, OutboxScanned(scanned): OutboxScanned) {
        let mut heads = self.heads.take();
        heads.replace_with(scanned);
        self.heads.set(heads);
    }
}

impl OutboxPoller {
    /// An actor that publishes through `publisher`.
    pub fn new(engine: Arc<Engine>, publisher: Addr<StreamPublisher>) -> OutboxPoller {
        let (heads, limit, turn, has_failed) = Default::default();
        OutboxPoller { engine, publisher, heads, limit, turn, has_failed, not_before: None }
    }

    /// Claims a batch of events and as many intents as the windows have room for, and has them published.
    pub async fn publish_due(&self) -> anyhow::Result<Progress> {
        let (engine, batch) = (&self.engine, self.engine.config.pace.batch);
        if self.has_failed.get() {
            engine.streams.takes_writes().await?;
            self.has_failed.set(false);
        }
        let (claimed_at, mut heads) = (Instant::now(), self.heads.take());
        heads.refresh(&engine.pool, batch).await?;
        engine.has_backlog.store(heads.has_backlog(), Ordering::Relaxed);
        engine.addresses.backlog.tell(Backlog(heads.has_backlog()));
        if heads.is_empty() {
            self.heads.set(heads);
            return Ok(Progress::Idle);
        }
        // A lane's broken stream must not stop the events, so this error is returned last.
        let rooms = self.rooms(&heads).await;
        let rows = self.claim(&mut heads, rooms.as_deref().unwrap_or_default()).await?;
        let has_more = rows.len() >= batch || heads.may_hide_due_rows();
        let is_alone = rows.len() == 1 && heads.len() == 1;
        self.heads.set(heads);
        let has_rows = !rows.is_empty();
        let progress = if has_rows && self.publish(rows, claimed_at).await? == 0 {
            Progress::Little(FRUITLESS)
        } else if has_more {
            Progress::More
        } else if is_alone {
            // Nothing else waits, so a pause would only delay the next row.
            Progress::Idle
        } else if has_rows {
            // A small batch costs the stores nearly as much as a large one.
            Progress::Little(claimed_at.elapsed().min(GATHER_MAX))
        } else {
            Progress::Done
        };
        rooms.map(|_| progress)
    }

    /// How many rows each lane with waiting rows may claim: the free part of its window. The backlog stays in PostgreSQL, where it can
    /// be seen, ordered, paused and cancelled.
    async fn rooms(&self, heads: &Heads) -> anyhow::Result<Vec<(String, Claimant)>> {
        let waiting: Vec<&Head> = heads.lanes().filter(|lane| !lane.ids.is_empty()).collect();
        let destinations: Vec<String> = waiting.iter().map(|lane| lane.destination.clone()).collect();
        let lengths = self.engine.streams.lengths(&destinations).await?;
        let bounds = self.engine.config.pace.in_flight;
        let limit = self.limit.get().max(bounds.reserve_min);
        let weights: usize = heads.lanes().map(|lane| lane.weight as usize).sum();
        let room = |(lane, length): (&Head, usize)| {
            let twice_its_share = (2 * bounds.cap * lane.weight as usize).div_ceil(weights);
            let window = twice_its_share.max(WINDOW_MIN).min(WINDOW_PER_JOB * limit);
            let free = window.saturating_sub(length);
            // A window is refilled only when it is half empty, which keeps claims large.
            Claimant { weight: lane.weight, wants: if 2 * free < window { 0 } else { free.min(lane.ids.len()) } }
        };
        Ok(destinations.into_iter().zip(waiting.into_iter().zip(lengths).map(room)).collect())
    }

    /// Divides a batch among the lanes by weight. What a lane does not use, because its rows are not due, goes to the others.
    async fn claim(&self, heads: &mut Heads, rooms: &[(String, Claimant)]) -> StoreResult<Vec<Leased>> {
        let (engine, pace) = (&self.engine, &self.engine.config.pace);
        let turn = self.turn.replace(self.turn.get().wrapping_add(1));
        let (lanes, mut rooms): (Vec<&str>, Vec<Claimant>) = rooms.iter().map(|(lane, room)| (&**lane, *room)).unzip();
        let (mut claimed, mut left, mut events) = (Vec::new(), pace.batch, Some((EVENTS, pace.batch)));
        loop {
            let shares = share(left, &rooms, turn);
            let limits: Vec<_> = lanes.iter().copied().zip(shares.iter().copied()).chain(events.take()).collect();
            if limits.iter().all(|(_, limit)| *limit == 0) {
                return Ok(claimed);
            }
            let rows = match heads.claim(&engine.pool, engine.instance, pace.lease, &limits).await {
                // Rows that are leased already must not wait for the end of their lease.
                Err(error) if !claimed.is_empty() => {
                    log::warn!("{NAME}: {error}; the rows that were claimed before are published");
                    return Ok(claimed);
                }
                rows => rows?,
            };
            for ((lane, room), share) in lanes.iter().zip(&mut rooms).zip(shares) {
                let got = rows.iter().filter(|row| row.destination == *lane).count();
                room.wants = if got < share { 0 } else { room.wants - got };
                left -= got;
            }
            for row in rows {
                KillPoint::Claiming.pass();
                claimed.push(row);
            }
        }
    }

    /// Returns how many rows have left the queue.
    async fn publish(&self, rows: Vec<Leased>, claimed_at: Instant) -> anyhow::Result<usize> {
        let batch = PublishBatch { rows, claimed_at, lease: self.engine.config.pace.lease };
        let report = self.publisher.send(batch).timeout(PUBLISH_LIMIT).await?;
        self.has_failed.set(report.outage.is_some());
        report.outage.map_or(Ok(report.published + report.quarantined), |why| Err(anyhow::anyhow!("publishing: {why}")))
    }
}
