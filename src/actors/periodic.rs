//! The structure that all periodic actors share. An actor implements [`Periodic`] with its schedule and one pass; this file adds the
//! mailbox, the loop and the restart.
//!
//! A periodic actor's state lives in plain fields that are rebuilt on every restart. JudgeDispatcher, ResultApplier and
//! CallbackVerifier aren't periodic, because they also handle messages while they're waiting for I/O.

use std::any::TypeId;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use actix::{Actor, Context, Handler, Supervised};
use judge_relay_config::Config;
use judge_relay_supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError, Progress};

use super::{Hint, Receives, Wake, policy};

/// An actor that repeats one pass, and takes [`Wake`] and the hints that it [`Receives`].
pub trait Periodic: 'static {
    /// When its passes run.
    const SCHEDULE: Schedule;

    /// The interval between passes, for an actor whose interval is a setting.
    fn interval(_: &Config) -> Duration {
        Self::SCHEDULE.interval
    }

    /// One bounded piece of work. It may be dropped at any await; the next pass gets the state as this one left it.
    fn pass(&mut self) -> impl Future<Output = anyhow::Result<Progress>>;
}

/// The name and the timing of a periodic actor.
#[derive(Clone, Copy, Debug)]
pub struct Schedule {
    /// The actor's name.
    pub name: &'static str,
    interval: Duration,
    idle_max: Duration,
    rest_max: Duration,
    back_off_max: Option<Duration>,
    escalation: Escalation,
}

impl Schedule {
    /// A pass at least every `interval`.
    pub const fn new(name: &'static str, interval: Duration) -> Schedule {
        Schedule {
            name,
            interval,
            idle_max: Duration::ZERO,
            rest_max: Duration::ZERO,
            back_off_max: None,
            escalation: Escalation::BackOffToAMinute,
        }
    }

    /// While its passes find nothing, the actor waits longer, up to this.
    pub const fn idle_up_to(self, idle_max: Duration) -> Schedule {
        Schedule { idle_max, ..self }
    }

    /// After a slow pass, the actor waits longer, up to this.
    pub const fn rest_up_to(self, rest_max: Duration) -> Schedule {
        Schedule { rest_max, ..self }
    }

    /// The longest wait after an error.
    pub const fn back_off_up_to(self, longest: Duration) -> Schedule {
        Schedule { back_off_max: Some(longest), ..self }
    }

    /// The process exits if this actor keeps crashing.
    pub const fn essential(self) -> Schedule {
        Schedule { escalation: Escalation::EndProcess, ..self }
    }
}

/// How a periodic actor is supervised.
pub fn supervised<P: Periodic>(config: &Config) -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(P::SCHEDULE.name, P::SCHEDULE.escalation);
    policy.passes.idle = P::interval(config);
    policy.passes.idle_max = P::SCHEDULE.idle_max;
    policy.passes.rest_max = P::SCHEDULE.rest_max;
    policy.passes.back_off_max = P::SCHEDULE.back_off_max.unwrap_or(policy.passes.back_off_max);
    policy.checked()
}

/// The hints that wait for the next pass: the latest of each type, so a long wait takes no more memory.
type Inbox<P> = RefCell<BTreeMap<TypeId, Box<dyn FnOnce(&mut P)>>>;

/// The actix actor that runs a [`Periodic`].
pub struct PeriodicActor<P> {
    handle: ActorHandle,
    make: Box<dyn Fn() -> P>,
    inbox: Rc<Inbox<P>>,
}

impl<P> PeriodicActor<P> {
    /// `make` is called at every start, so no half-written state survives a crash.
    pub fn new(handle: ActorHandle, make: impl Fn() -> P + 'static) -> PeriodicActor<P> {
        PeriodicActor { handle, make: Box::new(make), inbox: Rc::default() }
    }
}

impl<P: Periodic> Actor for PeriodicActor<P> {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let mut actor = (self.make)();
        let inbox = Rc::clone(&self.inbox);
        PassLoop::spawn(&self.handle, ctx, async move || {
            inbox.take().into_values().for_each(|deliver| deliver(&mut actor));
            actor.pass().await
        });
    }
}

impl<P: Periodic> Supervised for PeriodicActor<P> {}

impl<P: Periodic> Handler<Wake> for PeriodicActor<P> {
    type Result = ();

    fn handle(&mut self, _: Wake, _: &mut Self::Context) {
        self.handle.wake();
    }
}

impl<P: Periodic + Receives<M>, M: Hint> Handler<M> for PeriodicActor<P> {
    type Result = ();

    fn handle(&mut self, hint: M, _: &mut Self::Context) {
        self.inbox.borrow_mut().insert(TypeId::of::<M>(), Box::new(move |actor| actor.receive(hint)));
    }
}
