//! The status of one actor. Its supervisor and its loop write it; readers never wait for the actor.
//!
//! It makes no decisions and carries no messages, so health checks never queue behind work.

use std::fmt::Display;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use chrono::{DateTime, Utc};
use judge_relay_base::telemetry::METRICS;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::ActorState;
use super::outage::{Announcement, Outage};
use super::policy::Policy;
use super::registry::{InjectedFault, Registry};
use super::status::{ActorStatus, FailureKind, FailureStatus, PassOutcome, PassStatus};

/// An external command for an actor's supervisor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    Inject(InjectedFault),
    Restart,
}

/// What is known of one actor.
#[derive(Debug)]
pub(super) struct StatusCell {
    policy: Policy,
    life: Mutex<Life>,
    order: Mutex<Option<Order>>,
    ordered: Notify,
    wake: Notify,
}

#[derive(Debug)]
struct Life {
    state: ActorState,
    restarts: u64,
    back_off: Option<Duration>,
    last_failure: Option<FailureStatus>,
    last_pass: Option<EndedPass>,
    blocked_by: Option<String>,
    outage: Outage,
    passes: u64,
    turns: u64,
    pass_running: bool,
    /// Work in flight outside the passes, which would be repeated if it were dropped.
    in_flight: usize,
    /// A restart was requested: the actor finishes its work and starts no new pass.
    retires: bool,
    pacing: Pacing,
    /// The last heartbeat, or for an actor with a loop the last end of a pass.
    last_turn: Instant,
    /// The actor becomes unready at this time unless it makes progress.
    ready_until: Instant,
}

/// Whether the actor runs a pass loop, and the deadline for that loop's next progress.
#[derive(Debug)]
enum Pacing {
    NoLoop,
    LoopDue(Instant),
    LoopEnded,
}

#[derive(Debug)]
struct EndedPass {
    outcome: PassOutcome,
    at: DateTime<Utc>,
    ended: Instant,
    /// How long the loop waits at most before the next one.
    pause: Duration,
}

/// This process's clock: for display only, never compared with the database's.
fn wall_clock() -> DateTime<Utc> {
    SystemTime::now().into()
}

/// Ignores poisoning: the values behind these locks are consistent after every statement.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

impl StatusCell {
    pub(super) fn new(policy: Policy) -> Self {
        let now = Instant::now();
        let life = Life {
            state: ActorState::Starting,
            restarts: 0,
            back_off: None,
            last_failure: None,
            last_pass: None,
            blocked_by: None,
            outage: Outage::default(),
            passes: 0,
            turns: 0,
            pass_running: false,
            in_flight: 0,
            retires: false,
            pacing: Pacing::NoLoop,
            last_turn: now,
            ready_until: now + policy.hang_after,
        };
        let (order, life) = (Mutex::new(None), Mutex::new(life));
        Self { policy, life, order, ordered: Notify::new(), wake: Notify::new() }
    }

    pub(super) fn policy(&self) -> &Policy {
        &self.policy
    }

    fn life(&self) -> MutexGuard<'_, Life> {
        lock(&self.life)
    }

    pub(super) fn wake(&self) -> &Notify {
        &self.wake
    }

    pub(super) fn give_order(&self, order: Order) {
        *lock(&self.order) = Some(order);
        self.ordered.notify_one();
    }

    /// Waits for a command. Cancel-safe: a command stays until it is taken.
    pub(super) async fn order(&self) -> Order {
        loop {
            if let Some(order) = lock(&self.order).take() {
                return order;
            }
            self.ordered.notified().await;
        }
    }

    /// A heartbeat ran in the actor. Returns whether this is its first since it was made or restarted.
    pub(super) fn turned(&self, failing: bool) -> bool {
        let mut life = self.life();
        let state = if failing { ActorState::Failing } else { ActorState::Running };
        let first = std::mem::replace(&mut life.state, state) != state;
        life.turns += 1;
        life.back_off = None;
        if matches!(life.pacing, Pacing::NoLoop) {
            life.last_turn = Instant::now();
            life.ready_until = life.last_turn + self.policy.hang_after;
        }
        first
    }

    pub(super) fn failed(&self, kind: FailureKind, text: &str) {
        self.life().last_failure = Some(FailureStatus { kind, text: text.to_owned(), at: wall_clock() });
    }

    /// The actor waits `delay` before its restart. A pause announced by its loop no longer keeps it ready, but an actor
    /// that is only shown as failing stays ready during the wait.
    pub(super) fn backs_off(&self, delay: Duration, failing: bool) {
        let mut life = self.life();
        life.back_off = Some(delay);
        life.state = if failing { ActorState::Failing } else { ActorState::BackingOff };
        let limit = Instant::now() + self.policy.hang_after;
        life.ready_until = if failing { limit + delay } else { life.ready_until.min(limit) };
    }

    /// The actor restarts, which clears the deadlines of its former loop.
    pub(super) fn restarts(&self, failing: bool) {
        let mut life = self.life();
        life.restarts += 1;
        life.retires = false;
        life.back_off = None;
        life.blocked_by = None;
        life.state = if failing { ActorState::Failing } else { ActorState::Starting };
        if let Pacing::LoopDue(due) = &mut life.pacing {
            *due = Instant::now() + self.policy.hang_after;
        }
    }

    pub(super) fn stopped(&self) {
        let mut life = self.life();
        life.state = ActorState::Stopped;
        life.back_off = None;
    }

    /// How long the loop has been overdue, if it is.
    pub(super) fn loop_overdue(&self) -> Option<Duration> {
        match self.life().pacing {
            Pacing::LoopDue(due) => Instant::now().checked_duration_since(due).filter(|late| !late.is_zero()),
            Pacing::NoLoop | Pacing::LoopEnded => None,
        }
    }

    /// The loop made progress and waits for `pause`. It must make progress again within the hang timeout after that.
    fn loop_turns(&self, pause: Duration) {
        self.life().pacing = Pacing::LoopDue(Instant::now() + pause + self.policy.hang_after);
    }

    pub(super) fn loop_begins(&self) {
        self.loop_turns(Duration::ZERO);
    }

    pub(super) fn loop_ends(&self) {
        self.life().pacing = Pacing::LoopEnded;
    }

    pub(super) fn pass_begins(&self) {
        self.loop_turns(Duration::ZERO);
        self.life().pass_running = true;
    }

    /// The pass was dropped before its end: by a restart, a panic or the end of its thread.
    pub(super) fn pass_dropped(&self) {
        self.life().pass_running = false;
    }

    /// The pass ended, and the loop waits for `pause` before the next.
    pub(super) fn pass_ends(&self, outcome: PassOutcome, pause: Duration) -> Announcement {
        self.loop_turns(pause);
        let now = Instant::now();
        let mut life = self.life();
        life.pass_running = false;
        life.passes += 1;
        life.last_turn = now;
        life.ready_until = now + pause + self.policy.hang_after;
        let announcement = match &outcome {
            PassOutcome::Error(_) => life.outage.failed(now),
            PassOutcome::Progress | PassOutcome::Idle => life.outage.succeeded(),
        };
        life.last_pass = Some(EndedPass { outcome, at: wall_clock(), ended: now, pause });
        announcement
    }

    pub(super) fn retire(&self) {
        self.life().retires = true;
    }

    pub(super) fn retires(&self) -> bool {
        self.life().retires
    }

    /// Whether a restart would drop no work.
    pub(super) fn has_nothing_in_flight(&self) -> bool {
        let life = self.life();
        !life.pass_running && life.in_flight == 0
    }

    pub(super) fn pass_running(&self) -> bool {
        self.life().pass_running
    }

    pub(super) fn status(&self, draining: bool) -> ActorStatus {
        let life = self.life();
        let last_pass = life.last_pass.as_ref().map(|pass| PassStatus {
            outcome: pass.outcome.clone(),
            at: pass.at,
            age_ms: milliseconds(pass.ended.elapsed()),
        });
        ActorStatus {
            name: self.policy.name.clone(),
            state: life.shown_state(draining),
            waits_for: life.waits_for(draining),
            blocked_by: life.blocked_by.clone(),
            restarts: life.restarts,
            back_off_ms: life.back_off.map(milliseconds),
            last_failure: life.last_failure.clone(),
            last_pass,
            consecutive_errors: life.outage.errors(),
            passes: life.passes,
            turns: life.turns,
        }
    }

    /// Why this actor is not ready, or `None` if it is. Anyone can read this, so it quotes no error.
    pub(super) fn unready(&self) -> Option<String> {
        let (name, life) = (&self.policy.name, self.life());
        let now = Instant::now();
        let silence = now.duration_since(life.last_turn);
        if life.state == ActorState::Stopped {
            Some(format!("{name} has stopped"))
        } else if now <= life.ready_until {
            life.unstarted().map(|what| format!("{name} {what}"))
        } else if life.back_off.is_some() {
            Some(format!("{name} is backing off after a failure, it last made progress {silence:.1?} ago"))
        } else {
            Some(format!("{name} has made no progress for {silence:.1?}"))
        }
    }
}

impl Life {
    fn shown_state(&self, draining: bool) -> ActorState {
        match (self.state, &self.pacing) {
            (ActorState::Stopped, _) => ActorState::Stopped,
            (_, Pacing::LoopEnded) if draining => ActorState::Stopped,
            _ if draining => ActorState::Draining,
            (state, _) => state,
        }
    }

    fn waits_for(&self, draining: bool) -> String {
        let pass = self.last_pass.as_ref();
        match (&self.pacing, self.back_off) {
            _ if self.shown_state(draining) == ActorState::Stopped => "nothing: it has stopped".to_owned(),
            (_, Some(delay)) => format!("its restart, {delay:.1?} after its failure"),
            _ if self.retires => "its current work to finish, before the restart that an operator requested".to_owned(),
            _ if self.pass_running => "the end of its current pass".to_owned(),
            (Pacing::NoLoop, None) => "messages".to_owned(),
            (Pacing::LoopEnded, None) => "the end of the process".to_owned(),
            (Pacing::LoopDue(_), None) => match pass.map(|pass| (&pass.outcome, pass.pause)) {
                None => "its first pass".to_owned(),
                Some((PassOutcome::Progress, _)) => "its next pass, which follows at once".to_owned(),
                Some((PassOutcome::Idle, pause)) => format!("work; it looks again within {pause:.1?}"),
                Some((PassOutcome::Error(_), pause)) => format!("its next try, {pause:.1?} after the error"),
            },
        }
    }

    /// Why a responsive actor does not count as started yet.
    fn unstarted(&self) -> Option<&'static str> {
        if self.turns == 0 {
            Some("has not started yet")
        } else if self.passes == 0 && !matches!(self.pacing, Pacing::NoLoop) {
            Some("has not ended its first pass yet")
        } else {
            None
        }
    }
}

/// An actor's handle to its supervision: its name, its wake-up, and the spawning of its loop.
#[derive(Clone, Debug)]
pub struct ActorHandle {
    pub(super) cell: Arc<StatusCell>,
    pub(super) registry: Registry,
}

impl ActorHandle {
    /// The actor's name in its registry.
    pub fn name(&self) -> &str {
        &self.cell.policy.name
    }

    /// The actor's limits.
    pub fn policy(&self) -> &Policy {
        &self.cell.policy
    }

    /// Wakes an idle loop. A wake-up is never lost, causes at most one extra pass, and does not shorten a backoff.
    pub fn wake(&self) {
        self.cell.wake.notify_one();
    }

    /// Whether a pass of the actor's loop is in progress.
    pub fn in_pass(&self) -> bool {
        self.cell.pass_running()
    }

    /// Reports the external cause that blocks the actor, or `None`. A restart clears it.
    pub fn set_blocked_by(&self, cause: Option<&str>) {
        let mut life = self.cell.life();
        if life.blocked_by.as_deref() != cause {
            life.blocked_by = cause.map(str::to_owned);
        }
    }

    /// Whether the process is draining.
    pub fn draining(&self) -> bool {
        self.registry.draining()
    }

    /// Whether a requested restart waits for the actor's work. An actor without a pass loop must then begin no more.
    pub fn awaits_restart(&self) -> bool {
        self.cell.retires()
    }

    /// For an actor without a pass loop: measures a piece of its work, and shows it as the actor's last pass. Errors in a
    /// row are not counted, because no later pass may come to clear them.
    pub async fn pass<T, E: Display>(&self, work: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let result = self.measure(work).await;
        let outcome =
            result.as_ref().map_or_else(|error| PassOutcome::Error(error.to_string()), |_| PassOutcome::Progress);
        let mut life = self.cell.life();
        life.passes += 1;
        life.last_pass = Some(EndedPass { outcome, at: wall_clock(), ended: Instant::now(), pause: Duration::ZERO });
        result
    }

    /// Runs a pass, and records its duration and its error in the metrics.
    pub(super) async fn measure<T, E>(&self, pass: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let began = Instant::now();
        let result = pass.await;
        METRICS.actor_pass_seconds.with_label_values(&[self.name()]).observe(began.elapsed().as_secs_f64());
        METRICS.actor_pass_errors_total.with_label_values(&[self.name()]).inc_by(result.is_err().into());
        result
    }

    /// Marks work in flight outside the passes. A requested restart waits for it; a crash does not.
    pub fn hold(&self) -> InFlight {
        self.cell.life().in_flight += 1;
        InFlight(self.clone())
    }
}

/// A guard that marks work as in flight until it is dropped.
#[derive(Debug)]
pub struct InFlight(ActorHandle);

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.cell.life().in_flight -= 1;
        self.0.registry.changed();
    }
}
