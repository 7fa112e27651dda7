//! ResultApplier: gives each verified finish its effect, once. It parses no callback and answers none.
//!
//! Boundary: committed, not yet answered (2xx or XACK).
//! Takes: `ApplyResults` of verified finishes, and entries of the `results` stream that waited for PostgreSQL.
//! Leaves: one transaction per batch: inbox row, verdict, counters, the outbox event; then the answer, or the ack.
//! If it dies here: the finish is sent or delivered again, and finds its inbox row and the submission's state.
//! Poison: a batch that fails is applied one by one; a finish that PostgreSQL refuses because of its data becomes a dead letter.

mod spilled;
mod transaction;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Context, Handler, ResponseActFuture, Supervised, WrapFuture};
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

pub(super) use self::spilled::from_stream;
use super::{ApplyResults, Effect, Engine, NotApplied, policy};
use crate::kill_point::KillPoint;
use crate::store::results::Incoming;
use crate::supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError, Progress};

/// The actor's name.
pub const NAME: &str = "ResultApplier";
/// Transactions side by side.
const AT_ONCE: usize = 2;
/// A pass begins no transaction after this.
const PASS: Duration = Duration::from_secs(1);
/// The results stream is looked at this often.
const SPILL_POLL: Duration = Duration::from_millis(500);
/// Bodies in one transaction, bytes; a single one may be bigger.
const BATCH_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The place after which a pending list is read from its beginning.
const START: &str = "0";

/// How it is supervised.
pub fn supervised() -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(NAME, Escalation::EndProcess);
    policy.passes.idle = SPILL_POLL;
    policy.passes.idle_max = Duration::from_secs(1);
    // A single body of ten mebibytes: read in 5 s, applied in 15, and PostgreSQL asked whether that was its own fault.
    policy.passes.limit = Duration::from_secs(30);
    policy.passes.back_off_max = Duration::from_secs(1);
    policy.checked()
}

/// The actor.
pub struct ResultApplier {
    handle: ActorHandle,
    bench: Rc<Bench>,
}

type Answer = oneshot::Sender<Result<Vec<Effect>, NotApplied>>;

/// What waits for the next transaction. Whoever sent it still has it, or the stream does.
pub struct Bench {
    engine: Arc<Engine>,
    queue: RefCell<VecDeque<(Vec<Incoming>, Answer)>>,
    /// Something was added to it.
    came: Notify,
    spill_seen_at: RefCell<Option<Instant>>,
    /// How far the own pending list has been read again; none: to its end.
    reread_after: RefCell<Option<String>>,
    /// Entries that were read and are still to be applied: the own pending list must be read again, behind what is new.
    left_over: Cell<bool>,
    /// So many entries are read at once. Half as many after each look that did not end well, down to a single one: two hundred bodies of
    /// ten mebibytes are more than Redis answers in time, and would be asked for in vain for ever.
    spill_count: Cell<usize>,
}

impl Bench {
    /// A bench with nothing on it.
    pub fn new(engine: Arc<Engine>) -> Bench {
        Bench {
            spill_count: Cell::new(engine.config.pace.batch),
            engine,
            queue: RefCell::default(),
            came: Notify::new(),
            spill_seen_at: RefCell::default(),
            reread_after: RefCell::new(Some(START.to_owned())),
            left_over: Cell::default(),
        }
    }

    /// One pass: transactions for what waits, then a look at the results stream. What PostgreSQL can take meanwhile does not wait for
    /// Redis, which may be silent for seconds.
    pub async fn pass(&self) -> anyhow::Result<Progress> {
        self.apply_what_waits().await?;
        if !self.queue.borrow().is_empty() {
            return Ok(Progress::More);
        }
        let is_due = self.spill_seen_at.borrow().is_none_or(|at| at.elapsed() >= SPILL_POLL);
        if !is_due {
            return Ok(Progress::Idle);
        }
        let has_looked = Notify::new();
        let look = async {
            let progress = self.apply_spilled().await;
            has_looked.notify_one();
            progress
        };
        let serve = async {
            loop {
                tokio::select! {
                    () = has_looked.notified() => return anyhow::Ok(()),
                    () = self.came.notified() => self.apply_what_waits().await?,
                }
            }
        };
        let (progress, served) = tokio::join!(look, serve);
        served.and(progress)
    }

    /// Transactions for what waits, and for what comes meanwhile. While one of them waits for the disk, the next may work; but only for
    /// many finishes, as few cost as much as many.
    async fn apply_what_waits(&self) -> anyhow::Result<()> {
        let until = Instant::now() + PASS;
        let mut under_way = FuturesUnordered::new();
        let mut failure = None;
        loop {
            let is_worth_it = under_way.is_empty() || self.queue.borrow().len() >= self.engine.config.pace.batch / 2;
            if failure.is_none() && is_worth_it && under_way.len() < AT_ONCE && Instant::now() < until {
                let waiting = self.take();
                if !waiting.is_empty() {
                    under_way.push(self.apply_waiting(waiting));
                }
            }
            tokio::select! {
                ended = under_way.next() => match ended {
                    Some(ended) => failure = failure.or(ended.err()),
                    None => return failure.map_or(Ok(()), Err),
                },
                () = self.came.notified() => {}
            }
        }
    }

    fn take(&self) -> Vec<(Vec<Incoming>, Answer)> {
        let mut queue = self.queue.borrow_mut();
        let (mut taken, mut count, mut bytes) = (Vec::new(), 0, 0);
        while let Some((next, answer)) = queue.pop_front() {
            if answer.is_closed() {
                // Nobody waits any more: it was spilled, or the controller comes again.
                continue;
            }
            count += next.len();
            bytes += next.iter().map(|incoming| incoming.body.len()).sum::<usize>();
            taken.push((next, answer));
            if count >= self.engine.config.pace.batch || bytes >= BATCH_BYTES_MAX {
                break;
            }
        }
        taken
    }

    async fn apply_waiting(&self, waiting: Vec<(Vec<Incoming>, Answer)>) -> anyhow::Result<()> {
        let (batches, mut answers): (Vec<Vec<Incoming>>, Vec<Answer>) = waiting.into_iter().unzip();
        let sizes: Vec<usize> = batches.iter().map(Vec::len).collect();
        let all: Vec<Incoming> = batches.into_iter().flatten().collect();
        let applied = tokio::select! {
            applied = self.apply(&all) => applied,
            // All of it was spilled or comes again: applied now, it would only be a repetition of itself later.
            _ = join_all(answers.iter_mut().map(Answer::closed)) => anyhow::bail!("nobody waited for so long"),
        };
        match applied {
            Ok(effects) => {
                KillPoint::Applied.pass();
                let mut effects = effects.into_iter();
                for (size, answer) in sizes.into_iter().zip(answers) {
                    let own: Option<Vec<Effect>> = effects.by_ref().take(size).collect();
                    // A receiver that is gone has given up waiting; the effect stands.
                    drop(answer.send(own.ok_or_else(|| NotApplied("it failed, and others did not".to_owned()))));
                }
                Ok(())
            }
            Err(error) => {
                for answer in answers {
                    drop(answer.send(Err(NotApplied(error.to_string()))));
                }
                Err(error.into())
            }
        }
    }
}

impl ResultApplier {
    /// An actor with an empty queue.
    pub fn new(handle: ActorHandle, engine: Arc<Engine>) -> ResultApplier {
        ResultApplier { handle, bench: Rc::new(Bench::new(engine)) }
    }
}

impl Actor for ResultApplier {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let bench = Rc::clone(&self.bench);
        PassLoop::spawn(&self.handle, ctx, async move || bench.pass().await);
    }
}

impl Supervised for ResultApplier {
    fn restarting(&mut self, _: &mut Self::Context) {
        // Whoever waits gets no answer and sends or spills again.
        self.bench = Rc::new(Bench::new(Arc::clone(&self.bench.engine)));
    }
}

impl Handler<ApplyResults> for ResultApplier {
    type Result = ResponseActFuture<Self, Result<Vec<Effect>, NotApplied>>;

    fn handle(&mut self, ApplyResults { incoming, limit }: ApplyResults, _: &mut Self::Context) -> Self::Result {
        let (answer, answered) = oneshot::channel();
        self.bench.queue.borrow_mut().push_back((incoming, answer));
        self.bench.came.notify_one();
        self.handle.wake();
        // Callbacks are taken to the last: the loop has ended by then, so each one has itself applied.
        let alone = self.handle.draining().then(|| Rc::clone(&self.bench));
        let answered = async move {
            if let Some(bench) = alone
                && let Err(error) = bench.apply_what_waits().await
            {
                log::debug!("{NAME}: while draining: {error}");
            }
            answered.await
        };
        let work = async move {
            // Given up together with its sender, who spills it or is sent it again: during an outage nothing piles up here.
            match tokio::time::timeout(limit, answered).await {
                Ok(answer) => answer.unwrap_or_else(|_| Err(NotApplied("restarted with it in hand".to_owned()))),
                Err(_) => Err(NotApplied(format!("not within {limit:?}"))),
            }
        };
        Box::pin(work.into_actor(self))
    }
}
