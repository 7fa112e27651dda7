//! ResultApplier: applies each verified finish exactly once. It parses no callback and answers none.
//!
//! Boundary: the verdict may be committed, but the result hasn't been acknowledged.
//! Takes: `ApplyResult` for each verified finish, and finishes buffered in the `results` stream.
//! Leaves: one transaction per batch: inbox row, verdict, counters, the outbox event; then the answer, or the ack.
//! If it dies here: the finish is sent or delivered again, and the inbox and the submission's state make it harmless.
//! Drill: `kill-points` at `applying`, `applied` and `unspilled`.
//! Poison: a batch that fails is applied one by one; a finish that PostgreSQL refuses because of its data becomes a
//! dead letter.

mod buffered;
mod pace;
mod transaction;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Context, Handler, ResponseActFuture, Supervised, WrapFuture};
use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use judge_relay_base::kill_point::KillPoint;
use judge_relay_store::Pool;
use judge_relay_store::delivery::judge_results::{Incoming, ResultRules};
use judge_relay_stream::Streams;
use judge_relay_supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError, Progress};
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use self::buffered::BUFFER_POLL;
pub use self::buffered::BufferReader;
pub(in crate::actors) use self::buffered::from_stream;
use self::pace::{Ended, GroupCommit};
use crate::actors::addresses::Address;
use crate::actors::errors::ActorErrors;
use crate::actors::gathering::Gathering;
use crate::actors::recovery::loss_detector::Evidence;
use crate::actors::{ApplyResult, CallbackNews, Effect, Engine, NotApplied, Wake, policy};

/// The actor's name.
pub const NAME: &str = "ResultApplier";
/// The most bytes of bodies in one transaction; a single body may be bigger.
const BATCH_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The actor's supervision policy.
pub fn supervised() -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(NAME, Escalation::EndProcess);
    policy.passes.idle = BUFFER_POLL;
    policy.passes.idle_max = Duration::from_secs(2);
    // Enough for one body of 10 MiB: 5 s to read it, 15 s to apply it, and a test write after a timeout.
    policy.passes.limit = Duration::from_secs(30);
    policy.passes.back_off_max = Duration::from_secs(1);
    policy.checked()
}

/// Everything that the actor uses: stores, addresses, shared state and settings.
#[derive(Clone)]
pub struct Resources {
    pool: Pool,
    streams: Streams,
    consumer: String,
    callback_news: Address<CallbackNews>,
    dispatcher: Address<Wake>,
    event_log: Address<Wake>,
    poller: Address<Wake>,
    logged: Arc<Notify>,
    evidence: Arc<Evidence>,
    errors: Arc<ActorErrors>,
    gathering: Arc<Gathering>,
    batch: usize,
    rules: ResultRules,
}

impl Resources {
    /// The actor's part of the engine.
    pub fn of(engine: &Engine) -> Resources {
        let pace = &engine.config.pace;
        Resources {
            pool: engine.pool.clone(),
            streams: engine.streams.clone(),
            consumer: engine.consumer(),
            callback_news: engine.addresses.callback_news.clone(),
            dispatcher: engine.addresses.dispatcher.clone(),
            event_log: engine.addresses.event_log.clone(),
            poller: engine.addresses.poller.clone(),
            logged: Arc::clone(&engine.logged),
            evidence: Arc::clone(&engine.evidence),
            errors: Arc::clone(&engine.errors),
            gathering: Arc::clone(&engine.gathering),
            batch: pace.batch,
            rules: ResultRules { budget: pace.budget, retry: pace.retry, streak_max: pace.streak_max },
        }
    }
}

/// The actor.
pub struct ResultApplier {
    handle: ActorHandle,
    queue: Rc<ApplyQueue>,
}

type Answer = oneshot::Sender<Result<Effect, NotApplied>>;

/// The finish of one `ApplyResult` message, and the channel on which its sender waits.
struct Waiting {
    finish: Incoming,
    answer: Answer,
}

/// The finishes that wait for the next transaction. Their senders or the stream still hold a copy.
pub struct ApplyQueue {
    resources: Resources,
    /// In a cell, because the handler adds to it while a pass waits for PostgreSQL.
    waiting: RefCell<VecDeque<Waiting>>,
    /// Notified when a finish is queued.
    queued: Notify,
}

impl ApplyQueue {
    /// Creates an empty queue.
    pub fn new(resources: Resources) -> ApplyQueue {
        ApplyQueue { resources, waiting: RefCell::default(), queued: Notify::new() }
    }

    /// One pass: applies the queued finishes, then those that were buffered in Redis.
    pub async fn pass(&self, reader: &mut BufferReader) -> anyhow::Result<Progress> {
        self.apply_queued().await?;
        if !self.waiting.borrow().is_empty() {
            return Ok(Progress::More);
        }
        if !reader.is_due() {
            return Ok(Progress::Idle);
        }
        self.apply_buffered_and_queued(reader).await
    }

    /// Polls the results stream. New finishes are applied meanwhile, because Redis may hang for seconds.
    async fn apply_buffered_and_queued(&self, reader: &mut BufferReader) -> anyhow::Result<Progress> {
        let poll_ended = Notify::new();
        let poll_buffer = async {
            let progress = self.apply_buffered(reader).await;
            poll_ended.notify_one();
            progress
        };
        let serve = async {
            loop {
                tokio::select! {
                    () = poll_ended.notified() => return anyhow::Ok(()),
                    () = self.queued.notified() => self.apply_queued().await?,
                }
            }
        };
        let (progress, served) = tokio::join!(poll_buffer, serve);
        served.and(progress)
    }

    /// Applies queued finishes, including those that arrive meanwhile.
    async fn apply_queued(&self) -> anyhow::Result<()> {
        let pace = GroupCommit::new(self.resources.batch, self.resources.gathering.pause());
        let mut running = FuturesUnordered::new();
        let mut failure = None;
        let waiting = || self.waiting.borrow().len();
        loop {
            if failure.is_none() && pace.may_begin(running.len(), waiting()) {
                let batch = self.take();
                if !batch.is_empty() {
                    running.push(self.apply_and_answer(batch));
                }
            }
            tokio::select! {
                ended = running.next() => match ended {
                    Some(Ok(last)) if running.is_empty() => pace.gather(last, waiting, &self.queued).await,
                    Some(ended) => failure = failure.or(ended.err()),
                    None => return failure.map_or(Ok(()), Err),
                },
                () = self.queued.notified() => {}
            }
        }
    }

    /// Takes the finishes of the next transaction out of the queue, oldest first.
    fn take(&self) -> Vec<Waiting> {
        let mut queue = self.waiting.borrow_mut();
        let mut taken = Vec::new();
        let mut bytes = 0;
        while let Some(next) = queue.pop_front() {
            if next.answer.is_closed() {
                // The caller has timed out: the finish was buffered in Redis, or the judge retries.
                continue;
            }
            bytes += next.finish.body.len();
            taken.push(next);
            if taken.len() >= self.resources.batch || bytes >= BATCH_BYTES_MAX {
                break;
            }
        }
        taken
    }

    /// Applies one batch, and answers each sender with the effect of its own finish.
    async fn apply_and_answer(&self, waiting: Vec<Waiting>) -> anyhow::Result<Ended> {
        let began = Instant::now();
        let senders = waiting.len();
        let mut finishes = Vec::with_capacity(senders);
        let mut answers = Vec::with_capacity(senders);
        for Waiting { finish, answer } in waiting {
            finishes.push(finish);
            answers.push(answer);
        }
        let applied = tokio::select! {
            applied = self.apply(&finishes) => applied,
            // All callers have timed out, so every finish will arrive again. Applying it now would only cause a
            // duplicate.
            _ = join_all(answers.iter_mut().map(Answer::closed)) => {
                self.resources.errors.note_timeout(NAME, "PostgreSQL did not store the results in time");
                anyhow::bail!("all callers timed out")
            }
        };
        match applied {
            Ok(effects) => {
                KillPoint::Applied.pass();
                for (effect, answer) in effects.into_iter().zip(answers) {
                    let result =
                        effect.ok_or_else(|| NotApplied("this finish failed while others succeeded".to_owned()));
                    // A caller that has timed out gets no answer; the effect is committed anyway.
                    drop(answer.send(result));
                }
                Ok(Ended { senders, took: began.elapsed() })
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
    pub fn new(handle: ActorHandle, resources: Resources) -> ResultApplier {
        ResultApplier { handle, queue: Rc::new(ApplyQueue::new(resources)) }
    }
}

impl Actor for ResultApplier {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let queue = Rc::clone(&self.queue);
        let mut reader = BufferReader::new(queue.resources.batch);
        PassLoop::spawn(&self.handle, ctx, async move || queue.pass(&mut reader).await);
    }
}

impl Supervised for ResultApplier {
    fn restarting(&mut self, _: &mut Self::Context) {
        // Waiting callers get no answer, so they retry or buffer their finishes.
        self.queue = Rc::new(ApplyQueue::new(self.queue.resources.clone()));
    }
}

impl Handler<ApplyResult> for ResultApplier {
    type Result = ResponseActFuture<Self, Result<Effect, NotApplied>>;

    fn handle(&mut self, ApplyResult { incoming, limit }: ApplyResult, _: &mut Self::Context) -> Self::Result {
        let (answer, answered) = oneshot::channel();
        self.queue.waiting.borrow_mut().push_back(Waiting { finish: incoming, answer });
        self.queue.queued.notify_one();
        self.handle.wake();
        // A replica that shuts down still accepts callbacks. The loop of passes has stopped by then, so each message
        // runs its own transaction.
        let alone = self.handle.draining().then(|| Rc::clone(&self.queue));
        let answered = async move {
            if let Some(queue) = alone
                && let Err(error) = queue.apply_queued().await
            {
                log::debug!("{NAME}: while draining: {error}");
            }
            answered.await
        };
        let work = async move {
            // This wait ends when the sender's does, so no finishes pile up during an outage. The sender then buffers
            // the finish, or receives it again.
            match tokio::time::timeout(limit, answered).await {
                Ok(answer) => {
                    answer.unwrap_or_else(|_| Err(NotApplied("ResultApplier restarted while applying it".to_owned())))
                }
                Err(_) => Err(NotApplied(format!("timed out after {limit:?}"))),
            }
        };
        Box::pin(work.into_actor(self))
    }
}
