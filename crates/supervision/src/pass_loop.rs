//! Runs an actor's passes: one at a time, each with a timeout, with backoff after errors, and none once a drain has begun.
//!
//! The loop does not know what a pass does, and restarts nothing. A panic fails its actor, which the supervisor handles.

use std::time::Duration;

use actix::fut::wrap_future;
use actix::{Actor, AsyncContext, Context, SpawnHandle};
use tokio::sync::futures::Notified;
use tokio::time::Instant;

use super::back_off::{BackOff, full_jitter, half_jitter};
use super::cell::ActorHandle;
use super::outage::Announcement;
use super::status::PassOutcome;

/// The longest wait that an error can request.
const LONGEST_HINT: Duration = Duration::from_secs(60 * 60);

/// What a successful pass did. It decides when the next one follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// More work may be waiting: at once.
    More,
    /// A small batch was handled: after this pause, so that the next batch is larger.
    Little(Duration),
    /// Work was done or is in progress: after the actor's interval, or a wake-up.
    Done,
    /// The same, but not before this time unless the actor is woken.
    Rest(Duration),
    /// Nothing was found: as with `Done`, but the wait grows while that lasts.
    Idle,
}

/// An error with a minimum retry delay. Return it from a pass, directly or wrapped in a context.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{why}")]
pub struct Unavailable {
    /// What is not available, for the log line and the status.
    pub why: String,
    /// The next pass follows this long after, or later; at most an hour counts.
    pub wait_at_least: Duration,
}

/// The loop of one actor.
#[derive(Debug)]
pub struct PassLoop {
    handle: ActorHandle,
    back_off: BackOff,
    /// Since when passes have found nothing and nobody has woken the actor.
    idle_since: Option<Instant>,
}

/// What comes between this pass and the next.
enum Pause {
    /// Only yields to the other futures of this thread.
    None,
    /// A fixed wait that lets rows accumulate; wake-ups do not end it.
    Gathering(Duration),
    /// A wake-up, or this long without one.
    Idle(Duration),
    /// A backoff; wake-ups do not end it.
    Error(Duration),
}

impl Pause {
    fn length(&self) -> Duration {
        match *self {
            Self::None => Duration::ZERO,
            Self::Gathering(delay) | Self::Idle(delay) | Self::Error(delay) => delay,
        }
    }
}

/// A pass in progress; dropped with it, whatever ends it.
struct RunningPass<'a>(&'a ActorHandle);

impl<'a> RunningPass<'a> {
    /// `None` once the process is draining, or the actor finishes for a restart.
    fn begin(handle: &'a ActorHandle) -> Option<Self> {
        (!handle.cell.retires() && handle.registry.admit_pass()).then(|| {
            handle.cell.pass_begins();
            Self(handle)
        })
    }
}

impl Drop for RunningPass<'_> {
    fn drop(&mut self) {
        self.0.cell.pass_dropped();
        self.0.registry.discharge_pass();
    }
}

impl PassLoop {
    /// Repeats `pass` as a future of the actor: call it in `started`, once, so that every restart begins the loop again.
    ///
    /// The limits are those of the actor's policy. A pass that exceeds its limit is dropped where it stands. The handle is
    /// the loop's; an actor that cancels it counts as hung.
    pub fn spawn<A>(
        handle: &ActorHandle,
        ctx: &mut Context<A>,
        pass: impl AsyncFnMut() -> Result<Progress, anyhow::Error> + 'static,
    ) -> SpawnHandle
    where
        A: Actor<Context = Context<A>>,
    {
        let pace = &handle.policy().passes;
        let back_off = BackOff::new(pace.back_off_base, pace.back_off_max);
        let pass_loop = Self { handle: handle.clone(), back_off, idle_since: None };
        // Start the hang timer now, so that a loop that is never polled is detected too.
        handle.cell.loop_begins();
        ctx.spawn(wrap_future(pass_loop.run(pass)))
    }

    async fn run(mut self, mut pass: impl AsyncFnMut() -> Result<Progress, anyhow::Error>) {
        let handle = self.handle.clone();
        let may_begin = |registry: &super::Registry| registry.on_hold().is_none();
        while tokio::time::timeout(handle.policy().passes.limit, handle.registry.until(may_begin)).await.is_err() {
            // Waiting is not hanging.
            handle.cell.loop_begins();
        }
        while let Some(running) = RunningPass::begin(&handle) {
            // Registered before the pass checks for work. The pass sees earlier work, and later work ends the wait.
            let woken = handle.cell.wake().notified();
            let mut woken = std::pin::pin!(woken);
            if woken.as_mut().enable() {
                woken.set(handle.cell.wake().notified());
                woken.as_mut().enable();
            }
            let began = Instant::now();
            let result = handle.measure(self.limited(&mut pass)).await;
            let pause = self.settle(result, began);
            drop(running);
            self.pause(pause, woken).await;
        }
        handle.cell.loop_ends();
        handle.registry.changed();
    }

    async fn limited(
        &self,
        pass: &mut impl AsyncFnMut() -> Result<Progress, anyhow::Error>,
    ) -> Result<Progress, anyhow::Error> {
        let limit = self.handle.policy().passes.limit;
        match tokio::time::timeout(limit, pass()).await {
            Ok(result) => result,
            Err(_) => Err(anyhow::anyhow!("the pass was given up after its limit of {limit:?}")),
        }
    }

    /// Records how the pass ended and says what comes before the next.
    fn settle(&mut self, result: Result<Progress, anyhow::Error>, began: Instant) -> Pause {
        let pace = &self.handle.policy().passes;
        self.idle_since = matches!(result, Ok(Progress::Idle)).then(|| self.idle_since.unwrap_or(began));
        let (outcome, pause) = match result {
            Ok(progress) => {
                self.back_off.reset();
                match progress {
                    Progress::More => (PassOutcome::Progress, Pause::None),
                    Progress::Little(pause) => (PassOutcome::Progress, Pause::Gathering(pause)),
                    Progress::Rest(pause) => (PassOutcome::Idle, Pause::Idle(pause.max(half_jitter(pace.idle)))),
                    Progress::Done | Progress::Idle => {
                        let idle_for = self.idle_since.map_or(Duration::ZERO, |since| since.elapsed());
                        let wait = half_jitter(pace.idle).max(pace.longer_wait(idle_for, began.elapsed()));
                        (PassOutcome::Idle, Pause::Idle(wait))
                    }
                }
            }
            Err(error) => {
                let asked = error.downcast_ref::<Unavailable>().map_or(Duration::ZERO, |hint| hint.wait_at_least);
                let delay = full_jitter(self.back_off.next()).max(asked.min(LONGEST_HINT));
                (PassOutcome::Error(format!("{error:#}")), Pause::Error(delay))
            }
        };
        let announcement = self.handle.cell.pass_ends(outcome.clone(), pause.length());
        self.announce(&announcement, &outcome);
        pause
    }

    fn announce(&self, announcement: &Announcement, outcome: &PassOutcome) {
        let name = self.handle.name();
        match (announcement, outcome) {
            (Announcement::Begins, PassOutcome::Error(error)) => log::warn!("{name}: passes fail: {error}"),
            (Announcement::Lasts(errors), PassOutcome::Error(error)) => {
                log::warn!("{name}: passes still fail, {errors} in a row: {error}");
            }
            (Announcement::Recovered(errors), _) => log::info!("{name}: passes work again after {errors} errors"),
            (Announcement::Nothing | Announcement::Begins | Announcement::Lasts(_), _) => {}
        }
    }

    /// Waits, but never longer than until a drain begins.
    async fn pause(&mut self, pause: Pause, woken: std::pin::Pin<&mut Notified<'_>>) {
        let waited = async {
            match pause {
                Pause::None => tokio::task::yield_now().await,
                Pause::Gathering(delay) | Pause::Error(delay) => sleep(delay).await,
                Pause::Idle(delay) => tokio::select! {
                    () = woken => self.idle_since = None,
                    () = sleep(delay) => {}
                },
            }
        };
        tokio::select! {
            () = self.handle.registry.drain_begins() => {}
            () = waited => {}
        }
    }
}

/// Sleeps, and gives the other futures of this thread their turn even if there is nothing to sleep.
async fn sleep(delay: Duration) {
    if delay.is_zero() {
        tokio::task::yield_now().await;
    } else {
        tokio::time::sleep(delay).await;
    }
}
