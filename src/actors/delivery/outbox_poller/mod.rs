//! OutboxPoller: leases the outbox rows that are due, and hands them to StreamPublisher.
//!
//! Boundary: the claim, which decides which replica may publish a row, and until when.
//! Takes: due rows of `outbox_events`, in fair order, as many as the streams' windows have room for.
//! Leaves: the rows leased (owner, fence, deadline) and a `PublishBatch` on its way.
//! If it dies here: the leases run out and the rows are claimed again under a higher fence.
//! Poison: none; the poller does not read payloads.
//!
//! A lane's *window* is the number of entries that its stream may hold. Further rows wait in PostgreSQL.

mod pace;

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use actix::Addr;
use judge_relay_base::kill_point::KillPoint;
use judge_relay_config::Config;
use judge_relay_protocol::Destination;
use judge_relay_protocol::controller::waiting_jobs::FurtherJob;
use judge_relay_protocol::shares::{Claimant, share};
use judge_relay_store::StoreResult;
use judge_relay_store::outbox::{Head, Heads, Leased};
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use self::pace::{Claimed, POLL_INTERVAL_MAX, Throttle};
use crate::actors::delivery::stream_publisher::StreamPublisher;
use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::{Backlog, DispatcherStatus, Engine, OutboxScanned, PublishBatch, Receives};

/// The actor's name.
pub const NAME: &str = "OutboxPoller";
/// A window holds at most this many entries for each job of the in-flight limit. It is small because the order of a
/// stream is fixed: a new user's submission cannot overtake the entries in it.
const WINDOW_PER_JOB: usize = 4;
/// The smallest window that a lane's weight can give it, so that a lane of little weight does not need a round trip per
/// entry.
const WINDOW_MIN: usize = 16;
/// The time limit for the publisher's answer.
const PUBLISH_LIMIT: Duration = Duration::from_secs(8);

/// The actor.
pub struct OutboxPoller {
    engine: Arc<Engine>,
    publisher: Addr<StreamPublisher>,
    /// The first waiting rows of each destination. A pass takes them out of the cell, so after a failed or cancelled
    /// pass the next one scans from the start.
    heads: Cell<Heads>,
    /// The dispatcher's limit on unstarted jobs.
    limit: Cell<usize>,
    /// See [`DispatcherStatus::deferred`].
    deferred: RefCell<Vec<FurtherJob>>,
    /// Counts the claims, to rotate the lane that goes first when a batch is too small for all.
    turn: Cell<usize>,
    last_batch: Cell<LastBatch>,
    throttle: Throttle,
}

/// How the publishing of the last batch ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LastBatch {
    Succeeded,
    /// The poller claims nothing until Redis accepts a test write.
    Failed,
}

impl Periodic for OutboxPoller {
    const SCHEDULE: Schedule = Schedule::new(NAME, POLL_INTERVAL_MAX).idle_up_to(POLL_INTERVAL_MAX).essential();

    fn interval(config: &Config) -> Duration {
        config.pace.poll
    }

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let began = self.throttle.wait().await;
        let progress = self.publish_due().await?;
        self.throttle.record(progress, began);
        Ok(progress)
    }
}

impl Receives<DispatcherStatus> for OutboxPoller {
    fn receive(&self, status: DispatcherStatus) {
        self.limit.set(status.limit);
        self.deferred.replace(status.deferred);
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
        OutboxPoller {
            engine,
            publisher,
            heads: Cell::default(),
            limit: Cell::new(0),
            deferred: RefCell::default(),
            turn: Cell::new(0),
            last_batch: Cell::new(LastBatch::Succeeded),
            throttle: Throttle::default(),
        }
    }

    /// Claims a batch of events and as many intents as the windows have room for, and has them published.
    pub async fn publish_due(&self) -> anyhow::Result<Progress> {
        let engine = &self.engine;
        let batch = self.engine.config.pace.batch;
        if self.last_batch.get() == LastBatch::Failed {
            engine.streams.takes_writes().await?;
            self.last_batch.set(LastBatch::Succeeded);
        }
        let claimed_at = Instant::now();
        let mut heads = self.heads.take();
        heads.refresh(&engine.pool, batch).await?;
        engine.has_backlog.store(heads.has_backlog(), Ordering::Relaxed);
        engine.addresses.backlog.tell(Backlog(heads.has_backlog()));
        if heads.is_empty() {
            self.heads.set(heads);
            return Ok(Progress::Idle);
        }
        heads.skip_users_of(self.deferred.borrow().clone());
        // A lane's broken stream must not stop the events, so this error is returned last.
        let rooms = self.rooms(&heads).await;
        let rows = self.claim(&mut heads, rooms.as_deref().unwrap_or_default()).await?;
        let claimed = Claimed::of(rows.len(), batch, &heads);
        self.heads.set(heads);
        let published = self.publish(rows, claimed_at).await?;
        rooms.map(|_| pace::after_batch(claimed, published, claimed_at.elapsed()))
    }

    /// How many rows each lane with waiting rows may claim: the free part of its window. The backlog stays in
    /// PostgreSQL, where it can be seen, ordered, paused and cancelled.
    async fn rooms(&self, heads: &Heads) -> anyhow::Result<Vec<(Destination, Claimant)>> {
        let waiting: Vec<&Head> = heads.lanes().filter(|lane| !lane.ids.is_empty()).collect();
        let destinations: Vec<Destination> = waiting.iter().map(|lane| lane.destination.clone()).collect();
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

    /// Divides a batch among the lanes by weight. What a lane does not use, because its rows are not due, goes to the
    /// others.
    async fn claim(&self, heads: &mut Heads, rooms: &[(Destination, Claimant)]) -> StoreResult<Vec<Leased>> {
        let engine = &self.engine;
        let pace = &self.engine.config.pace;
        let turn = self.turn.replace(self.turn.get().wrapping_add(1));
        let lanes: Vec<&Destination> = rooms.iter().map(|(lane, _)| lane).collect();
        let mut rooms: Vec<Claimant> = rooms.iter().map(|(_, room)| *room).collect();
        let mut claimed = Vec::new();
        let mut left = pace.batch;
        let mut events = Some((&Destination::EVENTS, pace.batch));
        loop {
            let shares = share(left, &rooms, turn);
            let limits: Vec<_> = lanes.iter().copied().zip(shares.iter().copied()).chain(events.take()).collect();
            if limits.iter().all(|(_, limit)| *limit == 0) {
                return Ok(claimed);
            }
            let rows = match heads.claim(&engine.pool, engine.instance, pace.lease, &limits).await {
                // Earlier rounds of this loop have leased rows. An error would leave them unpublished until their
                // leases expire.
                Err(error) if !claimed.is_empty() => {
                    log::warn!("{NAME}: {error}; the rows that were claimed before are published");
                    return Ok(claimed);
                }
                rows => rows?,
            };
            for ((lane, room), share) in lanes.iter().zip(&mut rooms).zip(shares) {
                let got = rows.iter().filter(|row| row.destination == **lane).count();
                room.wants = if got < share { 0 } else { room.wants - got };
                left -= got;
            }
            for row in rows {
                KillPoint::Claiming.pass();
                claimed.push(row);
            }
        }
    }

    /// Hands the rows to StreamPublisher. Returns how many it has published or quarantined.
    async fn publish(&self, rows: Vec<Leased>, claimed_at: Instant) -> anyhow::Result<usize> {
        if rows.is_empty() {
            return Ok(0);
        }
        let batch = PublishBatch { rows, claimed_at, lease: self.engine.config.pace.lease };
        let report = self.publisher.send(batch).timeout(PUBLISH_LIMIT).await?;
        if let Some(why) = report.outage {
            self.last_batch.set(LastBatch::Failed);
            anyhow::bail!("publishing: {why}");
        }
        self.last_batch.set(LastBatch::Succeeded);
        Ok(report.published + report.quarantined)
    }
}
