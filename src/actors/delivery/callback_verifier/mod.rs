//! CallbackVerifier: verifies a callback, and stores it before it is answered. ResultApplier decides its effect on the
//! submission.
//!
//! Boundary: an authentic callback has arrived, but it's only in memory.
//! Takes: every callback. `check` refuses a forged one, and sends an authentic one as `VerifyCallback`.
//! Leaves: a finish that ResultApplier has applied. If that fails or takes too long, the finish is buffered in the
//! `results` stream. The answer follows either.
//! If it dies here: the judge gets no 2xx and retries within 70 seconds.
//! Drill: `kill-points` at `verified`.
//! Poison: an authentic but unreadable body is recorded as a system error of its attempt, and answered 2xx.

mod check;

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Addr, Context, Handler, ResponseActFuture, Supervised, WrapFuture};
use bytes::Bytes;
use judge_relay_base::kill_point::KillPoint;
use judge_relay_config::Config;
use judge_relay_protocol::callback_url::AuthenticCallback;
use judge_relay_protocol::flow::limit::News;
use judge_relay_protocol::heng::result::{UpdateState, parse_finish, parse_update};
use judge_relay_protocol::{CallbackKind, JudgeId};
use judge_relay_store::Pool;
use judge_relay_store::delivery::attempts;
use judge_relay_store::delivery::judge_results::{Incoming, Via};
use judge_relay_store::delivery::live_status::CaseProgress;
use judge_relay_store::recovery::lost_results::Confirmed;
use judge_relay_stream::{BufferedFinish, StreamError, Streams};
use judge_relay_supervision::{ActorHandle, CheckedPolicy, Escalation, PassLoop, PolicyError, Progress, catch_item};
use sha2::{Digest, Sha256};
use tokio::time::Instant;

pub use self::check::CallbackCheck;
use crate::actors::addresses::Address;
use crate::actors::delivery::result_applier::ResultApplier;
use crate::actors::gathering::Gathering;
use crate::actors::recovery::loss_detector::Evidence;
use crate::actors::{ApplyResult, CallbackNews, Effect, Engine, NotStored, Stored, VerifyCallback, Wake, policy};

/// The actor's name.
pub const NAME: &str = "CallbackVerifier";
/// The time that each MiB of a body adds to the configured time limits. Otherwise a large result might never be
/// stored while the stores are slow. For 10 MiB, three of the judge's ten seconds remain for the transfer.
const APPLY_TIME_PER_MIB: Duration = Duration::from_millis(300);
const BUFFER_TIME_PER_MIB: Duration = Duration::from_millis(200);
/// The interval between writes of progress. It is short because the next job is sent only after a start is recorded.
const GATHER: Duration = Duration::from_millis(5);
/// Callbacks are reported to the dispatcher at most this often, however many callbacks there are.
const ARRIVALS_EVERY: Duration = Duration::from_millis(20);
/// Maximum number of attempts with unwritten progress. Further updates are dropped; they are only hints.
const PROGRESS_MAX: usize = 20_000;

/// The actor's supervision policy.
pub fn supervised() -> Result<CheckedPolicy, PolicyError> {
    let mut policy = policy(NAME, Escalation::EndProcess);
    policy.passes.idle = Duration::from_secs(5);
    policy.checked()
}

/// Everything that the actor uses: stores, addresses, shared state and settings.
#[derive(Clone)]
pub struct Resources {
    pool: Pool,
    streams: Streams,
    callback_news: Address<CallbackNews>,
    dispatcher: Address<Wake>,
    poller: Address<Wake>,
    evidence: Arc<Evidence>,
    gathering: Arc<Gathering>,
    time_limits: TimeLimits,
    buffered_max: usize,
}

impl Resources {
    /// The actor's part of the engine.
    pub fn of(engine: &Engine) -> Resources {
        Resources {
            pool: engine.pool.clone(),
            streams: engine.streams.clone(),
            callback_news: engine.addresses.callback_news.clone(),
            dispatcher: engine.addresses.dispatcher.clone(),
            poller: engine.addresses.poller.clone(),
            evidence: Arc::clone(&engine.evidence),
            gathering: Arc::clone(&engine.gathering),
            time_limits: TimeLimits::of(&engine.config),
            buffered_max: engine.config.callbacks.buffered_max,
        }
    }
}

/// How long a callback may take. Each limit grows with the length of the body.
#[derive(Clone, Copy)]
pub struct TimeLimits {
    apply: Duration,
    buffer: Duration,
}

impl TimeLimits {
    /// The configured limits.
    pub fn of(config: &Config) -> TimeLimits {
        TimeLimits {
            // The store timeout factor doesn't apply here, because a finish that runs out of time is only buffered.
            apply: config.callbacks.apply_limit,
            buffer: config.callbacks.buffer_limit * config.store_timeout_factor,
        }
    }

    /// The longest time from the last byte of a callback to its answer.
    pub fn answer(self, bytes: usize) -> Duration {
        self.apply(bytes) + self.buffer(bytes) + Duration::from_millis(200)
    }

    fn apply(self, bytes: usize) -> Duration {
        self.apply + APPLY_TIME_PER_MIB.mul_f64(mebibytes(bytes))
    }

    fn buffer(self, bytes: usize) -> Duration {
        self.buffer + BUFFER_TIME_PER_MIB.mul_f64(mebibytes(bytes))
    }
}

/// The actor.
pub struct CallbackVerifier {
    handle: ActorHandle,
    shared: Rc<VerifierState>,
    /// The last callback that was reported to the dispatcher.
    last_reported: Option<Arrival>,
}

#[derive(Clone, Copy)]
struct Arrival {
    at: Instant,
    kind: CallbackKind,
}

/// What the callbacks in flight share with the pass that writes their progress. A crash loses only progress updates,
/// which are hints.
struct VerifierState {
    resources: Resources,
    applier: Addr<ResultApplier>,
    /// The newest progress of each attempt that is not recorded yet.
    progress: RefCell<HashMap<JudgeId, attempts::AttemptProgress>>,
}

impl CallbackVerifier {
    /// Creates the actor; `applier` applies its finishes.
    pub fn new(handle: ActorHandle, resources: Resources, applier: Addr<ResultApplier>) -> CallbackVerifier {
        CallbackVerifier { handle, shared: VerifierState::new(resources, applier), last_reported: None }
    }

    /// Reports a callback to the dispatcher. Any authentic callback shows that the judge calls back, even one that
    /// cannot be stored.
    fn report_arrival(&mut self, kind: CallbackKind) {
        // A recent report makes this one needless, except for an update after a finish. Only an update shows the
        // dispatcher that updates get through.
        let is_reported = self.last_reported.is_some_and(|last| {
            last.at.elapsed() < ARRIVALS_EVERY && (last.kind == CallbackKind::Update || kind == CallbackKind::Finish)
        });
        if !is_reported {
            self.last_reported = Some(Arrival { at: Instant::now(), kind });
            self.shared.report(News { has_update: kind == CallbackKind::Update, ..News::default() });
        }
    }
}

impl Actor for CallbackVerifier {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        let shared = Rc::clone(&self.shared);
        PassLoop::spawn(&self.handle, ctx, async move || shared.write_progress().await);
    }
}

impl Supervised for CallbackVerifier {
    fn restarting(&mut self, _: &mut Self::Context) {
        self.shared = VerifierState::new(self.shared.resources.clone(), self.shared.applier.clone());
        self.last_reported = None;
    }
}

impl Handler<VerifyCallback> for CallbackVerifier {
    type Result = ResponseActFuture<Self, Result<Stored, NotStored>>;

    fn handle(&mut self, message: VerifyCallback, _: &mut Self::Context) -> Self::Result {
        let VerifyCallback { callback, body, received_at } = message;
        self.report_arrival(callback.kind());
        let shared = Rc::clone(&self.shared);
        let handle = self.handle.clone();
        let work = async move {
            match callback.kind() {
                CallbackKind::Update => {
                    // An update is only a hint, so one that panics is dropped.
                    catch_item(async { shared.note_progress(&callback, &body) }).await.unwrap_or_default();
                    handle.wake();
                    Ok(Stored::Noted)
                }
                CallbackKind::Finish => shared
                    .finish(&callback, body, received_at)
                    .await
                    .inspect(|stored| shared.remember(&callback, *stored)),
            }
        };
        Box::pin(work.into_actor(self))
    }
}

impl Handler<Wake> for CallbackVerifier {
    type Result = ();

    fn handle(&mut self, _: Wake, _: &mut Self::Context) {
        self.handle.wake();
    }
}

impl VerifierState {
    fn new(resources: Resources, applier: Addr<ResultApplier>) -> Rc<VerifierState> {
        Rc::new(VerifierState { resources, applier, progress: RefCell::default() })
    }

    fn report(&self, news: News) {
        self.resources.callback_news.tell(CallbackNews { news, ended: Vec::new() });
    }

    /// Keeps an attempt's newest progress in memory, so that it never delays a finish.
    fn note_progress(&self, callback: &AuthenticCallback, body: &[u8]) {
        let state = parse_update(body);
        let progress = attempts::AttemptProgress {
            judge_id: callback.judge_id(),
            is_running: matches!(state, UpdateState::Preparing | UpdateState::Judging),
            cases: CaseProgress::of_update(body).filter(|_| state == UpdateState::Judging),
            // PostgreSQL's text cannot hold U+0000, and one bad update must not fail the batch.
            state: state.as_str().replace('\0', "\u{fffd}"),
        };
        let mut unwritten = self.progress.borrow_mut();
        if unwritten.len() < PROGRESS_MAX || unwritten.contains_key(&progress.judge_id) {
            unwritten.insert(progress.judge_id, progress);
        }
    }

    /// One pass: stores progress, and tells the dispatcher which jobs have started.
    async fn write_progress(&self) -> anyhow::Result<Progress> {
        let unwritten: Vec<attempts::AttemptProgress> = self.progress.borrow().values().cloned().collect();
        if unwritten.is_empty() {
            return Ok(Progress::Idle);
        }
        let progressed = attempts::progress(&self.resources.pool, &unwritten).await?;
        if !progressed.starts.is_empty() {
            self.report(News { starts: progressed.starts, ..News::default() });
            self.resources.dispatcher.wake();
            self.resources.poller.wake();
        }
        let mut waiting = self.progress.borrow_mut();
        for stored in unwritten.iter().filter(|progress| !progressed.locked.contains(&progress.judge_id)) {
            if waiting.get(&stored.judge_id) == Some(stored) {
                waiting.remove(&stored.judge_id);
            }
        }
        // With the whole pause, a job that started at once could seem to have waited.
        Ok(Progress::Little(GATHER.max(self.resources.gathering.pause() / 2)))
    }

    /// Applies a finish or buffers it in Redis; `Ok` says which.
    async fn finish(
        &self,
        callback: &AuthenticCallback,
        body: Bytes,
        received_at: Instant,
    ) -> Result<Stored, NotStored> {
        // The finish supersedes any unwritten progress.
        self.progress.borrow_mut().remove(&callback.judge_id());
        let incoming = incoming(callback, body, received_at.elapsed(), Via::Callback).await;
        let buffered = BufferedFinish {
            submission: incoming.submission,
            generation: incoming.generation,
            judge_id: incoming.judge_id,
            body: incoming.body.clone(),
        };
        let limit = self.resources.time_limits.apply(buffered.body.len());
        let apply = ApplyResult { incoming, limit };
        KillPoint::Verified.pass();
        let why = match self.applier.send(apply).timeout(limit).await {
            Ok(Ok(Effect::DeadLettered)) => return Ok(Stored::DeadLettered),
            Ok(Ok(_)) => return Ok(Stored::Applied),
            Ok(Err(not_applied)) => not_applied.to_string(),
            // The applier timed out or restarted. The finish may have been applied; the inbox deduplicates it.
            Err(mailbox) => mailbox.to_string(),
        };
        self.buffer_finish(&buffered, &why).await
    }

    /// Keeps a note of a stored finish for LossDetector: the judge will not send it again, even if PostgreSQL loses it.
    fn remember(&self, callback: &AuthenticCallback, stored: Stored) {
        if stored != Stored::DeadLettered {
            self.resources.evidence.confirm(Confirmed {
                submission: callback.submission(),
                generation: callback.generation(),
                judge_id: callback.judge_id(),
                was_buffered: stored == Stored::Buffered,
            });
        }
    }

    async fn buffer_finish(&self, finish: &BufferedFinish, why: &str) -> Result<Stored, NotStored> {
        let buffer_finish = self.resources.streams.buffer_finish(finish, self.resources.buffered_max);
        let buffered = tokio::time::timeout(self.resources.time_limits.buffer(finish.body.len()), buffer_finish)
            .await
            .unwrap_or_else(|_| Err(StreamError::unreachable("no answer")));
        match buffered {
            Ok(()) => {
                log::debug!(
                    submission_id:% = finish.submission, attempt_id:% = finish.judge_id;
                    "finish of attempt {} is buffered in Redis: {why}",
                    finish.judge_id
                );
                Ok(Stored::Buffered)
            }
            Err(error) => {
                log::warn!(
                    submission_id:% = finish.submission, attempt_id:% = finish.judge_id;
                    "finish of attempt {} is not stored, the judge has to retry: {why}; {error}",
                    finish.judge_id
                );
                Err(NotStored)
            }
        }
    }
}

fn mebibytes(bytes: usize) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}

/// Parses a finish's body. A panic makes it a system error, like any unreadable body.
async fn incoming(callback: &AuthenticCallback, body: Bytes, age: Duration, via: Via) -> Incoming {
    let read = catch_item(async { parse_finish(&body) }).await;
    let report = read.unwrap_or_else(|_| parse_finish(b""));
    Incoming {
        judge_id: callback.judge_id(),
        submission: callback.submission(),
        generation: callback.generation(),
        report,
        body_hash: Sha256::digest(&body).into(),
        body,
        age,
        via,
    }
}
