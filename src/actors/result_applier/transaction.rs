//! What the applier does with finishes that it has in hand: together in one transaction, or one by one where that fails.

use std::collections::HashSet;
use std::time::Duration;

use tokio::time::Instant;

use super::super::shortcut::Onward;
use super::{Bench, Effect, NAME};
use crate::jitter;
use crate::protocol::JudgeId;
use crate::protocol::submission::Applied;
use crate::store::dead_letters::{self, DeadEntry};
use crate::store::results::{self, Incoming, Rules, Via};
use crate::store::{StoreError, StoreResult, instances};
use crate::supervision::catch_item;
use crate::telemetry::METRICS;

/// A transaction that takes longer waits for a lock: together, then each of its finishes alone.
const TRANSACTION_LIMIT: Duration = Duration::from_secs(5);
/// With large bodies it has a second more for each mebibyte, but not more than fits into a pass.
const TRANSACTION_LIMIT_MAX: Duration = Duration::from_secs(15);
/// Does PostgreSQL take writes? Asked for so long.
const PROBE_LIMIT: Duration = Duration::from_secs(2);

/// A finish by what makes it the same finish: attempt, and hash of its body.
pub(super) type Same = (JudgeId, [u8; 32]);

/// Why a transaction did not commit.
enum Failure {
    /// The same rows will fail again.
    Refused(String),
    /// An outage, or these rows: PostgreSQL may know, we do not.
    Unexplained(String),
    /// It waits, most likely for a lock; that is never the rows' fault.
    Slow,
}

impl Bench {
    fn rules(&self) -> Rules {
        let pace = &self.engine.config.pace;
        Rules { budget: pace.budget, retry: pace.retry, streak_max: pace.streak_max }
    }

    /// Applies finishes together, or one by one when together they fail although PostgreSQL takes writes. `None`: not this time.
    /// Errors: PostgreSQL is unavailable.
    pub async fn apply(&self, incoming: &[Incoming]) -> StoreResult<Vec<Option<Effect>>> {
        if incoming.len() > 1 {
            match self.transaction(incoming).await {
                Ok(effects) => return Ok(effects.into_iter().map(Some).collect()),
                Err(Failure::Refused(_)) => {}
                Err(Failure::Unexplained(_) | Failure::Slow) => self.probe().await?,
            }
        }
        let mut all = Vec::with_capacity(incoming.len());
        for one in incoming {
            all.push(self.apply_alone(one).await?);
        }
        Ok(all)
    }

    async fn apply_alone(&self, incoming: &Incoming) -> StoreResult<Option<Effect>> {
        let why = match self.transaction(std::slice::from_ref(incoming)).await {
            Ok(mut effects) => return Ok(effects.pop()),
            Err(Failure::Refused(why)) => why,
            Err(Failure::Unexplained(why)) => {
                self.probe().await?;
                if !self.suspects.borrow_mut().failed_alone(same(incoming)) {
                    log::warn!("{NAME}: the finish of attempt {} is tried again: {why}", incoming.judge_id);
                    return Ok(None);
                }
                why
            }
            Err(Failure::Slow) => {
                self.probe().await?;
                log::warn!("{NAME}: the finish of attempt {} waits for a lock", incoming.judge_id);
                return Ok(None);
            }
        };
        self.bury(incoming, why).await?;
        self.suspects.borrow_mut().given_up(&same(incoming));
        METRICS.results_total.with_label_values(&[Effect::Buried.disposition()]).inc();
        Ok(Some(Effect::Buried))
    }

    /// A panic over these rows is a refusal of these rows.
    async fn transaction(&self, incoming: &[Incoming]) -> Result<Vec<Effect>, Failure> {
        let (started, rules) = (Instant::now(), self.rules());
        let lease = self.onward.as_ref().and_then(Onward::lease_for_events);
        let work = catch_item(results::apply(&self.engine.pool, incoming, &rules, jitter::fraction(), lease));
        let done = match tokio::time::timeout(transaction_limit(incoming), work).await {
            Ok(Ok(Ok(done))) => done,
            Ok(Ok(Err(StoreError::Refused(why)))) => return Err(Failure::Refused(why)),
            Ok(Ok(Err(StoreError::Unavailable(why)))) => return Err(Failure::Unexplained(why)),
            Ok(Err(panic)) => return Err(Failure::Refused(panic.to_string())),
            Err(_) => return Err(Failure::Slow),
        };
        METRICS.apply_seconds.observe(started.elapsed().as_secs_f64());
        let ended = self.count(&done.applied);
        let unannounced: HashSet<_> = done.starts.iter().map(|start| start.judge_id).collect();
        let is_bare = |(one, applied): (&Incoming, &Applied)| {
            u32::from(
                matches!(applied, Applied::Verdict(_))
                    && one.via == Via::Callback
                    && unannounced.contains(&one.judge_id.0),
            )
        };
        self.engine.signals.lock().heard().bare_verdicts +=
            incoming.iter().zip(&done.applied).map(is_bare).sum::<u32>();
        self.engine.signals.make_room(&done.starts, ended);
        if let (true, Some(onward)) = (ended > 0, &self.onward) {
            onward.have_ended(ended.saturating_sub(done.leased.len()));
            if !done.leased.is_empty() {
                onward.publish(done.leased, started);
            }
        }
        METRICS.results_not_kept_total.inc_by(done.not_kept as u64);
        for (one, applied) in incoming.iter().zip(&done.applied) {
            self.suspects.borrow_mut().got_through(&same(one));
            if *applied == Applied::Unknown {
                self.engine.evidence.note_unknown(one.submission, "callback");
            }
        }
        Ok(done.applied.into_iter().map(Effect::Applied).collect())
    }

    /// Does PostgreSQL take writes? Then whatever failed just now may be its own fault.
    async fn probe(&self) -> StoreResult<()> {
        tokio::time::timeout(PROBE_LIMIT, instances::takes_writes(&self.engine.pool))
            .await
            .unwrap_or_else(|_| Err(StoreError::Unavailable("no answer".to_owned())))
    }

    /// Counts what was done, and returns how many attempts it has ended.
    fn count(&self, applied: &[Applied]) -> usize {
        let ended = applied.iter().filter(|applied| applied.has_effect()).count();
        for one in applied {
            METRICS.results_total.with_label_values(&[one.disposition()]).inc();
            if matches!(one, Applied::Future | Applied::Unknown) {
                log::error!(
                    "a result for a judging that PostgreSQL does not know was stored as `{}`; see `judge-relay data-loss list`",
                    one.disposition()
                );
            }
        }
        ended
    }

    /// One letter for the same finish, whichever way and however often it comes. What keeps its submission from being parked, too,
    /// must not keep the letter from being written: then the attempt's deadline has it judged again.
    async fn bury(&self, incoming: &Incoming, why: String) -> StoreResult<()> {
        log::error!("{NAME}: the finish of attempt {} is a dead letter: {why}", incoming.judge_id);
        let mut letter = DeadEntry {
            boundary: NAME,
            cause_class: "result_refused",
            message: why,
            stream: "callback".to_owned(),
            stream_id: format!("{}/{}", incoming.judge_id, hex::encode(incoming.body_hash)),
            payload: Some(incoming.body.to_vec()),
            submission: Some((incoming.submission, incoming.generation)),
        };
        let Err(error) = dead_letters::keep(&self.engine.pool, &letter).await else { return Ok(()) };
        if matches!(error, StoreError::Unavailable(_)) {
            self.probe().await?;
        }
        letter.message = format!("{}; submission {} cannot be parked: {error}", letter.message, incoming.submission);
        letter.submission = None;
        dead_letters::keep(&self.engine.pool, &letter).await
    }
}

fn transaction_limit(incoming: &[Incoming]) -> Duration {
    let mebibytes = incoming.iter().map(|one| one.body.len()).sum::<usize>() >> 20;
    (TRANSACTION_LIMIT + Duration::from_secs(mebibytes as u64)).min(TRANSACTION_LIMIT_MAX)
}

fn same(incoming: &Incoming) -> Same {
    (incoming.judge_id, incoming.body_hash)
}
