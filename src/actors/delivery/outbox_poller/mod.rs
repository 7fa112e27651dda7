//! OutboxPoller: leases the outbox rows that are due, and hands them to StreamPublisher.
//!
//! Boundary: an outbox row is leased, but it isn't in Redis yet.
//! Takes: due rows of `outbox_events`, in fair order, as many as `admission` and `event_limit` allow.
//! Leaves: the rows leased (owner, fence, deadline) and a `PublishBatch` on its way.
//! If it dies here: the leases run out and the rows are claimed again under a higher fence.
//! Drill: `kill-points` at `claimed`.
//! Poison: none; the poller does not read payloads.

mod admission;
mod event_limit;
mod pace;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use actix::Addr;
use judge_relay_base::kill_point::KillPoint;
use judge_relay_config::Config;
use judge_relay_operations::delivery::health::Health;
use judge_relay_protocol::Destination;
use judge_relay_protocol::flow::{Admission, Bounds, Flow, Publishing};
use judge_relay_protocol::shares::{Claimant, share};
use judge_relay_store::delivery::outbox::{Claim, Leased, Lines};
use judge_relay_store::{Pool, StoreResult};
use judge_relay_stream::Streams;
use judge_relay_supervision::Progress;
use tokio::time::Instant;
use uuid::Uuid;

use self::admission::WaitingLane;
use self::event_limit::EventLimit;
use self::pace::{Claimed, POLL_INTERVAL_MAX, Throttle};
use crate::actors::addresses::Address;
use crate::actors::delivery::stream_publisher::StreamPublisher;
use crate::actors::gathering::Gathering;
use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::{Backlog, DispatcherStatus, Engine, OutboxScanned, PublishBatch, Receives};

/// The actor's name.
pub const NAME: &str = "OutboxPoller";
/// The time limit for the publisher's answer.
const PUBLISH_LIMIT: Duration = Duration::from_secs(8);

/// Everything that the actor uses: stores, addresses, shared state and settings.
pub struct Resources {
    pool: Pool,
    streams: Streams,
    /// The owner of the leases.
    instance: Uuid,
    backlog: Address<Backlog>,
    has_backlog: Arc<AtomicBool>,
    health: Arc<Health>,
    gathering: Arc<Gathering>,
    batch: usize,
    lease: Duration,
    in_flight: Bounds,
}

impl Resources {
    /// The actor's part of the engine.
    pub fn of(engine: &Engine) -> Resources {
        Resources {
            pool: engine.pool.clone(),
            streams: engine.streams.clone(),
            instance: engine.instance,
            backlog: engine.addresses.backlog.clone(),
            has_backlog: Arc::clone(&engine.has_backlog),
            health: Arc::clone(&engine.health),
            gathering: Arc::clone(&engine.gathering),
            batch: engine.config.pace.batch,
            lease: engine.config.pace.lease,
            in_flight: engine.config.pace.in_flight,
        }
    }
}

/// The actor.
pub struct OutboxPoller {
    resources: Resources,
    publisher: Addr<StreamPublisher>,
    /// Whose turn it is in each destination.
    lines: Lines,
    /// A pass is changing `lines`. This stays set if the pass fails in its claim or is cancelled. The lines may then
    /// have lost rows, so the next pass begins a new scan.
    is_changing_lines: bool,
    /// As JudgeDispatcher last reported it.
    publishing: Publishing,
    /// Counts the claims, to rotate the lane that goes first when a batch is too small for all.
    turn: usize,
    event_limit: EventLimit,
    last_batch: LastBatch,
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
        self.throttle.record(progress, began, self.resources.gathering.pause());
        Ok(progress)
    }
}

impl Receives<DispatcherStatus> for OutboxPoller {
    fn receive(&mut self, status: DispatcherStatus) {
        self.publishing = status.publishing;
    }
}

impl Receives<OutboxScanned> for OutboxPoller {
    fn receive(&mut self, OutboxScanned(scanned): OutboxScanned) {
        self.lines.add_missed(&scanned);
    }
}

impl OutboxPoller {
    /// An actor that publishes through `publisher`.
    pub fn new(resources: Resources, publisher: Addr<StreamPublisher>) -> OutboxPoller {
        OutboxPoller {
            publishing: Flow::new(resources.in_flight).to_publish(),
            resources,
            publisher,
            lines: Lines::default(),
            is_changing_lines: false,
            turn: 0,
            event_limit: EventLimit::default(),
            last_batch: LastBatch::Succeeded,
            throttle: Throttle::default(),
        }
    }

    /// Claims as many events as Redis has room for and as many job rows as the lanes admit, and has them published.
    pub async fn publish_due(&mut self) -> anyhow::Result<Progress> {
        let batch = self.resources.batch;
        if self.last_batch == LastBatch::Failed {
            let Resources { streams, health, .. } = &self.resources;
            streams.takes_writes().await.inspect_err(|error| health.redis_rejected(error))?;
            self.last_batch = LastBatch::Succeeded;
        }
        let claimed_at = Instant::now();
        if self.is_changing_lines {
            self.lines = Lines::default();
        }
        self.is_changing_lines = true;
        self.lines.refresh(&self.resources.pool).await?;
        self.report_backlog();
        // One broken stream must not stop the others, so the errors of `events` and `lanes` are returned last.
        let events = match self.lines.has_events() {
            true => self.event_limit.rows(&self.resources.streams, batch).await,
            false => Ok(0),
        };
        let event_rows = events.as_ref().copied().unwrap_or(0);
        if event_rows == 0 {
            self.lines.pause_events();
        }
        if self.lines.is_empty() {
            self.is_changing_lines = false;
            return Ok(events.map(|_| Progress::Idle)?);
        }
        let mut lanes = self.waiting_lanes().await;
        let mut claim = Claim::new(self.resources.instance, self.resources.lease);
        match self.fill(&mut claim, event_rows, lanes.as_deref_mut().unwrap_or_default()).await {
            // An error would leave the leased rows unpublished until their leases expire.
            Err(error) if !claim.rows.is_empty() => {
                log::warn!("{NAME}: {error}; the rows that were claimed before are published");
            }
            filled => filled?,
        }
        let rows = claim.rows.len();
        let published = self.publish_claim(claim, claimed_at).await;
        let claimed = Claimed::of(rows, batch, &self.lines);
        self.is_changing_lines = false;
        let progress = pace::after_batch(claimed, published?, claimed_at.elapsed());
        events?;
        lanes.map(|_| progress)
    }

    fn report_backlog(&self) {
        let has_backlog = self.lines.lanes().any(|lane| lane.line.has_rows(self.resources.batch));
        self.resources.has_backlog.store(has_backlog, Ordering::Relaxed);
        self.resources.backlog.tell(Backlog(has_backlog));
    }

    /// Divides a batch among the lanes by weight. What a lane does not use goes to the others.
    async fn fill(&mut self, claim: &mut Claim, event_rows: usize, lanes: &mut [WaitingLane]) -> StoreResult<()> {
        for lane in &*lanes {
            if let Some(line) = self.lines.line_mut(&lane.destination) {
                line.hold_back(&lane.admission);
            }
        }
        let turn = self.turn;
        self.turn = turn.wrapping_add(1);
        let mut left = self.resources.batch;
        let mut events = Some((Destination::EVENTS, Admission::of_any(event_rows)));
        loop {
            let claimants: Vec<_> =
                lanes.iter().map(|lane| Claimant { weight: lane.weight, wants: lane.admission.rows }).collect();
            let shares = share(left, &claimants, turn);
            let mut admissions = Vec::from_iter(events.take());
            for (lane, share) in lanes.iter().zip(&shares).filter(|(_, share)| **share > 0) {
                admissions.push((lane.destination.clone(), lane.admission.at_most(*share)));
            }
            if admissions.is_empty() {
                return Ok(());
            }
            let before = claim.rows.len();
            claim.take(&self.resources.pool, &mut self.lines, &admissions).await?;
            let rows = &claim.rows[before..];
            for (lane, share) in lanes.iter_mut().zip(shares) {
                let own: Vec<_> = rows.iter().filter(|row| row.destination == lane.destination).collect();
                own.iter().for_each(|row| lane.admission.admit(row.fair_tag));
                left = left.saturating_sub(own.len());
                if own.len() < share {
                    lane.admission.rows = 0;
                }
            }
            rows.iter().for_each(|_| KillPoint::Claiming.pass());
        }
    }

    /// Has the rows published. If all of them were, it takes them out of their lines.
    async fn publish_claim(&mut self, claim: Claim, claimed_at: Instant) -> anyhow::Result<usize> {
        let keys: Vec<_> = claim.rows.iter().map(|row| (row.destination.clone(), row.fair_tag, row.event_id)).collect();
        let published = self.publish(claim.rows, claimed_at).await?;
        if published == keys.len() {
            for (destination, tag, id) in keys {
                if let Some(line) = self.lines.line_mut(&destination) {
                    line.forget(tag, id);
                }
            }
        }
        Ok(published)
    }

    /// Hands the rows to StreamPublisher. Returns how many it has published or quarantined.
    async fn publish(&mut self, rows: Vec<Leased>, claimed_at: Instant) -> anyhow::Result<usize> {
        if rows.is_empty() {
            return Ok(0);
        }
        let batch = PublishBatch { rows, claimed_at, lease: self.resources.lease };
        let report = self.publisher.send(batch).timeout(PUBLISH_LIMIT).await?;
        if let Some(why) = report.outage {
            self.last_batch = LastBatch::Failed;
            anyhow::bail!("publishing: {why}");
        }
        self.last_batch = LastBatch::Succeeded;
        Ok(report.published + report.quarantined)
    }
}
