//! OutboxPoller: decides who may publish which rows until when. It talks to no controller and appends nothing.
//!
//! Boundary: the claim; who may act, and until when.
//! Takes: due rows of `outbox_events`, in fair order, as many as the streams' windows have room for.
//! Leaves: the rows leased (owner, fence, deadline) and a `PublishBatch` on its way.
//! If it dies here: the leases run out and the rows are claimed again under a higher fence.
//! Poison: none; a row is not looked into here.

mod walks;

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actix::{Actor, Addr, Context, Handler, Recipient, Supervised};
use tokio::time::Instant;
use uuid::Uuid;

use self::walks::{Clocks, Walk, Walks, shortly_before};
use super::quiet::Rounds;
use super::stream_publisher::StreamPublisher;
use super::{Engine, PublishBatch, PublishReport, Wake, policy};
use crate::kill_point::KillPoint;
use crate::protocol::shares::{Claimant, share};
use crate::store::StoreResult;
use crate::store::lanes::{self, Lane};
use crate::store::outbox::{self, Leased};
use crate::supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError, Progress};

/// The actor's name.
pub const NAME: &str = "OutboxPoller";
/// A window holds at most so many entries for each job of the in-flight limit. In a stream nothing can overtake.
const WINDOW_PER_JOB: usize = 4;
/// No lane's share of the cap counts as smaller, so that a lane of little weight does not wait for a round trip per entry.
const WINDOW_MIN: usize = 16;
/// Rows are left to come together for no longer.
const GATHER_MAX: Duration = Duration::from_millis(10);
/// The pause after a batch of which nothing was published, for example because its stream is missing.
const FRUITLESS: Duration = Duration::from_millis(250);
/// Looks for events that find none take at most one part of this of the time: nearly all events are leased by who writes them.
const EVENTS_SHARE: u32 = 20;
/// An answer of the publisher takes no longer; the lease covers what was lost.
const PUBLISH_LIMIT: Duration = Duration::from_secs(8);

/// How it is supervised.
pub fn supervised(poll: Duration) -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(NAME, Escalation::EndProcess);
    policy.passes.idle = poll;
    policy.passes.back_off_max = Duration::from_secs(2);
    policy.checked()
}

/// The actor.
pub struct OutboxPoller {
    handle: ActorHandle,
    passes: Arc<Passes>,
}

/// The stream of a lane that is not paused, and how many more rows may be claimed for it.
#[derive(Clone, Debug)]
struct Window {
    destination: String,
    room: Claimant,
}

/// What a pass needs.
pub struct Passes {
    engine: Arc<Engine>,
    /// Whose turn it is when a pass may claim too little for all lanes.
    turn: AtomicUsize,
    /// As the last pass saw them.
    windows: Mutex<Vec<Window>>,
    /// Has the last pass found nothing?
    has_rested: AtomicBool,
    /// The last batch failed. Nothing is claimed until Redis takes a test write.
    has_failed: AtomicBool,
    /// A lane had no room, and nobody looks again before this: many ends make room in a moment.
    full_until: Mutex<Option<Instant>>,
    lane_walks: Walks,
    event_walks: Walks,
    clocks: Mutex<Clocks>,
    /// What was written before this id was made, a moment aside, is claimed.
    events_until: Mutex<Uuid>,
    /// There were no events, and nobody looks for more before this.
    events_rest_until: Mutex<Option<Instant>>,
    /// See [`EVENTS_SHARE`]; 0: each pass looks for them.
    events_share: u32,
    publisher: Addr<StreamPublisher>,
    /// Told when something was published to a lane.
    dispatcher: Option<Recipient<Wake>>,
}

impl OutboxPoller {
    /// An actor that publishes through `publisher` and wakes `dispatcher`.
    pub fn new(
        handle: ActorHandle,
        engine: Arc<Engine>,
        publisher: Addr<StreamPublisher>,
        dispatcher: Option<Recipient<Wake>>,
    ) -> OutboxPoller {
        let passes = Passes { events_share: EVENTS_SHARE, ..Passes::new(engine, publisher, dispatcher) };
        OutboxPoller { handle, passes: Arc::new(passes) }
    }
}

impl Passes {
    /// Passes without an actor around them, for whoever repeats them by hand.
    pub fn new(engine: Arc<Engine>, publisher: Addr<StreamPublisher>, dispatcher: Option<Recipient<Wake>>) -> Passes {
        Passes {
            engine,
            turn: AtomicUsize::new(0),
            windows: Mutex::default(),
            has_rested: AtomicBool::default(),
            has_failed: AtomicBool::default(),
            full_until: Mutex::default(),
            lane_walks: Walks::default(),
            event_walks: Walks::default(),
            clocks: Mutex::default(),
            events_until: Mutex::default(),
            events_rest_until: Mutex::default(),
            events_share: 0,
            publisher,
            dispatcher,
        }
    }

    /// One pass: claims what the windows have room for, has it published, says whether more may wait.
    pub async fn pass(&self) -> anyhow::Result<Progress> {
        let engine = &self.engine;
        let full_until = self.full_until.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(until) = full_until {
            tokio::time::sleep_until(until).await;
        }
        if self.has_failed.load(Ordering::Relaxed) {
            engine.streams.takes_writes().await?;
            self.has_failed.store(false, Ordering::Relaxed);
        }
        let claimed_at = Instant::now();
        let limit = i32::try_from(engine.config.pace.batch).unwrap_or(i32::MAX);
        if self.has_rested.swap(false, Ordering::Relaxed) {
            // Most likely one submission woke us, and its user waits: it goes before anything else is looked at.
            let known = self.windows().clone();
            let rows = self.claim_into(&known).await?;
            if !rows.is_empty() {
                engine.shortcut.lanes_wait();
                self.publish(rows, claimed_at).await?;
                return Ok(Progress::More);
            }
        }
        let (events, lanes) = tokio::join!(self.claim_events(limit), self.claim_lanes());
        // One of them failing must not leave what the other has leased lying until the lease ends.
        let (mut rows, mut failure) = (Vec::new(), None);
        for claimed in [events.map_err(anyhow::Error::from), lanes] {
            match claimed {
                Ok(claimed) => rows.extend(claimed),
                Err(error) => failure = Some(error),
            }
        }
        if rows.is_empty() && failure.is_none() {
            engine.shortcut.lanes_rest(self.windows().iter().map(|window| window.room.wants).min().unwrap_or(0));
        } else {
            engine.shortcut.lanes_wait();
        }
        if !rows.is_empty() {
            let is_full = rows.len() >= engine.config.pace.batch;
            if self.publish(rows, claimed_at).await? == 0 {
                return failure.map_or(Ok(Progress::Little(FRUITLESS)), Err);
            }
            // A pass over one row costs the stores as much as one over many: after a small one the next waits as long as it took.
            let progress =
                if is_full { Progress::More } else { Progress::Little(claimed_at.elapsed().min(GATHER_MAX)) };
            return failure.map_or(Ok(progress), Err);
        }
        if self.windows().iter().any(|window| window.room.wants == 0) {
            let until = Instant::now() + GATHER_MAX;
            *self.full_until.lock().unwrap_or_else(PoisonError::into_inner) = Some(until);
        }
        self.has_rested.store(failure.is_none(), Ordering::Relaxed);
        failure.map_or(Ok(Progress::Idle), Err)
    }

    /// Returns how many rows have left the queue.
    async fn publish(&self, rows: Vec<Leased>, claimed_at: Instant) -> anyhow::Result<usize> {
        let lease = self.engine.config.pace.lease;
        let batch = PublishBatch { rows, claimed_at, lease, told: self.dispatcher.clone() };
        let report: PublishReport = self.publisher.send(batch).timeout(PUBLISH_LIMIT).await?;
        self.has_failed.store(report.outage.is_some(), Ordering::Relaxed);
        report.outage.map_or(Ok(report.published + report.quarantined), |why| Err(anyhow::anyhow!("publishing: {why}")))
    }

    fn windows(&self) -> MutexGuard<'_, Vec<Window>> {
        self.windows.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// How full the lanes' streams are. Both stores are asked at once, Redis for the lanes of the last pass; only after a change is it asked
    /// again.
    async fn look(&self) -> anyhow::Result<Vec<Window>> {
        let engine = &self.engine;
        let expected: Vec<String> = self.windows().iter().map(|window| window.destination.clone()).collect();
        let (lanes, lengths) = tokio::join!(lanes::list(&engine.pool), engine.streams.lengths(&expected));
        let lanes: Vec<Lane> = lanes?.into_iter().filter(|lane| !lane.paused).collect();
        let destinations: Vec<String> = lanes.iter().map(|lane| format!("judge:{}", lane.name)).collect();
        let lengths = if destinations == expected { lengths? } else { engine.streams.lengths(&destinations).await? };
        let bounds = engine.config.pace.in_flight;
        let rooms = rooms(&lanes, &lengths, bounds.cap, engine.signals.lock().limit.max(bounds.reserve_min));
        Ok(destinations.into_iter().zip(rooms).map(|(destination, room)| Window { destination, room }).collect())
    }

    async fn claim_events(&self, limit: i32) -> StoreResult<Vec<Leased>> {
        let (engine, walk, began) = (&self.engine, self.event_walks.next(), Instant::now());
        let rest = || self.events_rest_until.lock().unwrap_or_else(PoisonError::into_inner);
        if !engine.shortcut.have_events_waited() && rest().is_some_and(|until| began < until) {
            return Ok(Vec::new());
        }
        let until = *self.events_until.lock().unwrap_or_else(PoisonError::into_inner);
        let from = if walk == Walk::Short { shortly_before(until) } else { Uuid::nil() };
        let now = Uuid::now_v7();
        let lease = engine.config.pace.lease;
        let rows = outbox::claim_events_from(&engine.pool, engine.instance, lease, limit, from).await?;
        self.event_walks.took(walk, began.elapsed());
        let pause = (began.elapsed() * self.events_share).min(engine.config.pace.poll);
        *rest() = rows.is_empty().then_some(began + pause);
        let is_full = rows.len() >= usize::try_from(limit).unwrap_or_default();
        let seen = if is_full { until } else { until.max(now) };
        let newest = rows.iter().map(|row| row.event_id).fold(seen, Ord::max);
        *self.events_until.lock().unwrap_or_else(PoisonError::into_inner) = newest;
        Ok(rows)
    }

    async fn claim_lanes(&self) -> anyhow::Result<Vec<Leased>> {
        let windows = self.look().await?;
        self.windows().clone_from(&windows);
        self.claim_into(&windows).await
    }

    /// From which tag on each of these destinations is looked through.
    async fn tags(&self, walk: Walk, asked: &[(String, i32)]) -> StoreResult<Vec<i64>> {
        if walk == Walk::Whole {
            return Ok(vec![0; asked.len()]);
        }
        let known = || self.clocks.lock().unwrap_or_else(PoisonError::into_inner);
        if known().are_old() {
            let clocks = lanes::clocks(&self.engine.pool).await?;
            known().read(clocks);
        }
        let clocks = known();
        Ok(asked.iter().map(|(destination, _)| clocks.tag(destination)).collect())
    }

    /// Leases rows of the lanes into the free part of their windows; the backlog stays in PostgreSQL, where it can be seen,
    /// paused, cancelled and ordered.
    async fn claim_into(&self, windows: &[Window]) -> anyhow::Result<Vec<Leased>> {
        let engine = &self.engine;
        let mut rooms: Vec<Claimant> = windows.iter().map(|window| window.room).collect();
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        let mut claimed = Vec::new();
        loop {
            // A window has room whether or not anything waits for it: what a lane leaves goes to the others until all were asked.
            let shares = share(engine.config.pace.batch.saturating_sub(claimed.len()), &rooms, turn);
            let asked: Vec<(String, i32)> = windows
                .iter()
                .zip(&shares)
                .filter(|(_, share)| **share > 0)
                .map(|(window, share)| (window.destination.clone(), i32::try_from(*share).unwrap_or(i32::MAX)))
                .collect();
            if asked.is_empty() {
                return Ok(claimed);
            }
            let (lease, walk, began) = (engine.config.pace.lease, self.lane_walks.next(), Instant::now());
            let claiming = async {
                let tags = self.tags(walk, &asked).await?;
                outbox::claim_lanes_from(&engine.pool, engine.instance, lease, &asked, &tags).await
            };
            let claiming = claiming.await;
            let rows = match claiming {
                Ok(rows) => {
                    self.lane_walks.took(walk, began.elapsed());
                    rows
                }
                // What is leased already must not lie until its lease ends.
                Err(error) if !claimed.is_empty() => {
                    log::warn!("{NAME}: {error}; what was claimed before is published");
                    return Ok(claimed);
                }
                Err(error) => return Err(error.into()),
            };
            for ((window, room), share) in windows.iter().zip(&mut rooms).zip(shares) {
                let got = rows.iter().filter(|row| row.destination == window.destination).count();
                room.wants = if got < share { 0 } else { room.wants.saturating_sub(got) };
            }
            for row in rows {
                KillPoint::Claiming.pass();
                claimed.push(row);
            }
        }
    }
}

/// How many rows of each lane may be claimed: the free part of its window, which follows the limit up to twice its share of the cap. None while
/// more than half of it is taken: a claim of few rows costs as much as one of many, and nobody waits for them yet.
fn rooms(lanes: &[Lane], lengths: &[usize], cap: usize, limit: usize) -> Vec<Claimant> {
    let weight = |lane: &Lane| lane.weight.unsigned_abs();
    let weights: usize = lanes.iter().map(|lane| weight(lane) as usize).sum();
    let window = |lane: &Lane| {
        (2 * cap * weight(lane) as usize).div_ceil(weights.max(1)).max(WINDOW_MIN).min(WINDOW_PER_JOB * limit)
    };
    let room = |(lane, length): (&Lane, &usize)| {
        let free = window(lane).saturating_sub(*length);
        Claimant { weight: weight(lane), wants: if 2 * free < window(lane) { 0 } else { free } }
    };
    lanes.iter().zip(lengths).map(room).collect()
}

impl Actor for OutboxPoller {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let passes = Arc::clone(&self.passes);
        let rounds = Rounds::of(&passes.engine);
        PassLoop::spawn(&self.handle, ctx, async move || rounds.pass(passes.pass()).await);
    }
}

impl Supervised for OutboxPoller {}

impl Handler<Wake> for OutboxPoller {
    type Result = ();

    fn handle(&mut self, _: Wake, _: &mut Self::Context) {
        self.passes.engine.quiet.ends();
        self.handle.wake();
    }
}
