//! JudgeDispatcher: POSTs each requested judging to the controller, once unless the outcome is unknown. It applies no verdict.
//!
//! Boundary: Redis → controller; the POST may have arrived.
//! Takes: entries of the lanes' streams, one permit each, and entries that the PelReaper took over.
//! Leaves: the attempt row, the POST, its outcome on the row; then the entry is acked and deleted.
//! If it dies here: the entry stays pending; its next reader closes an attempt that was being sent and sends a new one.
//! Poison: a request that a healthy controller rejects is parked with the answer; an entry that cannot be read is a dead letter.

mod capacity;
mod intake;
mod sending;

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, AsyncContext, Context, Handler, ResponseActFuture, Supervised, WrapFuture};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use self::capacity::Capacity;
use super::{Dispatch, Engine, Wake, policy};
use crate::controller::Controller;
use crate::protocol::shares::Turns;
use crate::store::attempts::Rules;
use crate::store::clock::DatabaseClock;
use crate::stream::Entry;
use crate::supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError};
use crate::telemetry::METRICS;

/// The actor's name.
pub const NAME: &str = "JudgeDispatcher";

/// Its supervision policy.
pub fn supervised(poll: Duration) -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(NAME, Escalation::EndProcess);
    policy.passes.idle = poll;
    // The StreamPublisher of this replica wakes it. Polling finds what another replica published and left.
    policy.passes.idle_max = Duration::from_secs(3);
    policy.checked()
}

/// The actor.
pub struct JudgeDispatcher {
    handle: ActorHandle,
    desk: Rc<Desk>,
}

/// A batch in flight. It holds its permits until its outcomes are recorded.
struct Batch {
    entries: Vec<Entry>,
    permits: OwnedSemaphorePermit,
}

/// The dispatcher's state, shared by its passes and batches on one thread. After a crash it is rebuilt from the pending
/// list and the attempt rows.
pub struct Desk {
    engine: Arc<Engine>,
    controller: Controller,
    rules: Rules,
    /// One for each POST that may be in progress.
    permits: Arc<Semaphore>,
    database_clock: Cell<Option<DatabaseClock>>,
    /// Entries in flight. Rereading the pending list must not handle them a second time.
    in_hand: RefCell<HashSet<(String, String)>>,
    /// Whether this consumer's pending list must be reread: at start, and whenever entries were left in it.
    reread: Cell<bool>,
    /// How often entries were left in the pending list.
    left: Cell<u64>,
    capacity: RefCell<Capacity>,
    /// Which lane gets the next slot.
    turns: RefCell<Turns>,
}

impl Desk {
    /// Creates an empty state.
    pub fn new(engine: Arc<Engine>, controller: Controller) -> Desk {
        let pace = &engine.config.pace;
        let rules =
            Rules { instance: engine.instance, budget: pace.budget, retry: pace.retry, deadlines: pace.deadlines };
        Desk {
            permits: Arc::new(Semaphore::new(engine.config.controller.concurrency)),
            controller,
            rules,
            database_clock: Cell::new(None),
            in_hand: RefCell::new(HashSet::new()),
            reread: Cell::new(true),
            left: Cell::new(0),
            capacity: RefCell::default(),
            turns: RefCell::default(),
            engine,
        }
    }

    /// Reads one batch and handles it completely, for callers that drive the passes themselves.
    pub async fn pass(&self) -> anyhow::Result<usize> {
        let Some(batch) = self.take().await? else { return Ok(0) };
        let count = batch.entries.len();
        self.handle_batch(batch).await;
        Ok(count)
    }

    /// Marks entries as in flight, and drops those that already are.
    fn pick_up(&self, entries: Vec<Entry>) -> Vec<Entry> {
        let (mut in_hand, mut capacity) = (self.in_hand.borrow_mut(), self.capacity.borrow_mut());
        let fresh: Vec<Entry> =
            entries.into_iter().filter(|entry| in_hand.insert((entry.key.clone(), entry.id.clone()))).collect();
        for entry in &fresh {
            capacity.take(&entry.key);
        }
        fresh
    }

    fn put_down(&self, entry: &Entry) {
        self.in_hand.borrow_mut().remove(&(entry.key.clone(), entry.id.clone()));
    }
}

impl JudgeDispatcher {
    /// Creates the actor with an empty state.
    pub fn new(handle: ActorHandle, engine: Arc<Engine>, controller: Controller) -> JudgeDispatcher {
        JudgeDispatcher { handle, desk: Rc::new(Desk::new(engine, controller)) }
    }
}

impl Actor for JudgeDispatcher {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        // As many batches may wait as there are permits; the permits are what really bounds them.
        let (batches, waiting) = mpsc::channel(self.desk.engine.config.controller.concurrency);
        let (desk, handle) = (Rc::clone(&self.desk), self.handle.clone());
        ctx.spawn(handle_batches(desk, handle, waiting).into_actor(self));
        let desk = Rc::clone(&self.desk);
        let handle = self.handle.clone();
        PassLoop::spawn(&self.handle, ctx, async move || {
            let fault = desk.engine.signals.lock().turned_away().cloned();
            METRICS.breaker_open.set(i64::from(fault.is_some()));
            handle.set_blocked_by(fault.as_ref().map(|fault| &*fault.cause));
            intake::pass(&desk, &batches).await
        });
    }
}

impl Supervised for JudgeDispatcher {
    fn restarting(&mut self, _: &mut Self::Context) {
        // The entries that were in flight are still in this consumer's pending list.
        let desk = &self.desk;
        self.desk = Rc::new(Desk::new(Arc::clone(&desk.engine), desk.controller.clone()));
    }
}

/// Handles batches concurrently, so that a slow POST holds only its own permit.
async fn handle_batches(desk: Rc<Desk>, handle: ActorHandle, mut waiting: mpsc::Receiver<Batch>) {
    let mut under_way = FuturesUnordered::new();
    loop {
        tokio::select! {
            batch = waiting.recv() => match batch {
                Some(batch) => {
                    let in_hand = handle.hold();
                    under_way.push(desk.handle_batch(batch).map(|()| drop(in_hand)));
                }
                None => break,
            },
            Some(()) = under_way.next(), if !under_way.is_empty() => handle.wake(),
        }
    }
    while under_way.next().await.is_some() {}
}

impl Handler<Wake> for JudgeDispatcher {
    type Result = ();

    fn handle(&mut self, _: Wake, _: &mut Self::Context) {
        self.handle.wake();
    }
}

impl Handler<Dispatch> for JudgeDispatcher {
    type Result = ResponseActFuture<Self, ()>;

    fn handle(&mut self, Dispatch(entries): Dispatch, _: &mut Self::Context) -> Self::Result {
        let (desk, in_hand) = (Rc::clone(&self.desk), self.handle.hold());
        let work = async move {
            let _in_hand = in_hand;
            let count = u32::try_from(entries.len()).unwrap_or(1);
            let Ok(permits) = Arc::clone(&desk.permits).acquire_many_owned(count).await else { return };
            let entries = desk.pick_up(entries);
            desk.handle_batch(Batch { entries, permits }).await;
        };
        Box::pin(work.into_actor(self))
    }
}
