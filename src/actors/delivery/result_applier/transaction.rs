//! How the applier applies a batch of finishes: in one transaction, or one by one if that fails.

use std::collections::HashSet;
use std::time::Duration;

use judge_relay_base::jitter;
use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::controller::limit::News;
use judge_relay_protocol::submission::Applied;
use judge_relay_store::dead_letters::DeadEntry;
use judge_relay_store::results::{self, Incoming, ResultRules, Via};
use judge_relay_store::{StoreError, StoreResult};
use tokio::time::Instant;

use super::{ApplyQueue, Effect, NAME};
use crate::actors::{CallbackNews, isolation};

/// A transaction that takes longer is waiting for a lock. The limit applies to the batch, and then to each finish alone.
const TRANSACTION_LIMIT: Duration = Duration::from_secs(5);
/// The limit grows by a second per MiB, up to this maximum, which fits into a pass.
const TRANSACTION_LIMIT_MAX: Duration = Duration::from_secs(15);

impl ApplyQueue {
    fn rules(&self) -> ResultRules {
        let pace = &self.engine.config.pace;
        ResultRules { budget: pace.budget, retry: pace.retry, streak_max: pace.streak_max }
    }

    /// Applies finishes together, or one by one if that fails. `None`: this finish must be tried again. Errors: an outage.
    pub async fn apply(&self, incoming: &[Incoming]) -> StoreResult<Vec<Option<Effect>>> {
        if incoming.len() > 1 {
            match self.transaction(incoming).await {
                Err(error) if !error.is_outage() => {}
                result => return Ok(result?.into_iter().map(Some).collect()),
            }
        }
        let mut all = Vec::with_capacity(incoming.len());
        for one in incoming {
            all.push(self.apply_alone(one).await?);
        }
        Ok(all)
    }

    async fn apply_alone(&self, incoming: &Incoming) -> StoreResult<Option<Effect>> {
        match self.transaction(std::slice::from_ref(incoming)).await {
            Err(StoreError::Refused(why)) => {
                self.write_dead_letter(incoming, why).await?;
                METRICS.results_total.with_label_values(&[Effect::DeadLettered.disposition()]).inc();
                Ok(Some(Effect::DeadLettered))
            }
            Err(error) if !error.is_outage() => {
                log::warn!(
                    "{NAME}: the finish of attempt {} will be tried again: {}",
                    incoming.judge_id,
                    error.message()
                );
                Ok(None)
            }
            result => Ok(result?.pop()),
        }
    }

    async fn transaction(&self, incoming: &[Incoming]) -> StoreResult<Vec<Effect>> {
        let (pool, started, rules) = (&self.engine.pool, Instant::now(), self.rules());
        let work = results::apply(pool, incoming, &rules, jitter::fraction());
        let done = isolation::limited(pool, transaction_limit(incoming), work).await?;
        METRICS.apply_seconds.observe(started.elapsed().as_secs_f64());
        let ended = self.count(incoming, &done.applied);
        let unannounced: HashSet<_> = done.starts.iter().map(|start| start.judge_id).collect();
        let is_bare = |(one, applied): (&Incoming, &Applied)| {
            u32::from(
                matches!(applied, Applied::Verdict(_))
                    && one.via == Via::Callback
                    && unannounced.contains(&one.judge_id.0),
            )
        };
        let bare_verdicts = incoming.iter().zip(&done.applied).map(is_bare).sum();
        let (addresses, has_starts) = (&self.engine.addresses, !done.starts.is_empty());
        let news = News { bare_verdicts, starts: done.starts, ..News::default() };
        addresses.callback_news.tell(CallbackNews { news, ended });
        if has_starts || ended > 0 {
            addresses.dispatcher.wake();
        }
        if ended > 0 {
            addresses.event_log.wake();
            addresses.poller.wake();
        }
        // A run logs no event that would end the wait for it.
        if incoming.iter().any(|one| one.submission.is_run()) {
            self.engine.logged.notify_one();
        }
        METRICS.results_not_kept_total.inc_by(done.not_kept as u64);
        for (one, applied) in incoming.iter().zip(&done.applied) {
            if *applied == Applied::Unknown {
                self.engine.evidence.note_unknown(one.submission, "callback");
            }
        }
        Ok(done.applied.into_iter().map(Effect::Applied).collect())
    }

    /// Counts what was done, and returns how many attempts it has ended.
    fn count(&self, incoming: &[Incoming], applied: &[Applied]) -> usize {
        let ended = applied.iter().filter(|applied| applied.has_effect()).count();
        for (finish, one) in incoming.iter().zip(applied) {
            METRICS.results_total.with_label_values(&[one.disposition()]).inc();
            if matches!(one, Applied::Future | Applied::Unknown) && !finish.submission.is_run() {
                log::error!(
                    "a result for a judging that PostgreSQL does not know was stored as `{}`; see `judge-relay data-loss list`",
                    one.disposition()
                );
            }
        }
        ended
    }

    /// Writes one dead letter per finish, however often and by whichever path it arrives. It is written even if the
    /// submission cannot be parked; the attempt's deadline then causes a new judging.
    async fn write_dead_letter(&self, incoming: &Incoming, why: String) -> StoreResult<()> {
        log::error!("{NAME}: the finish of attempt {} is a dead letter: {why}", incoming.judge_id);
        let dead_letter = DeadEntry {
            boundary: NAME,
            cause_class: "result_refused",
            message: why,
            stream: "callback".to_owned(),
            stream_id: format!("{}/{}", incoming.judge_id, hex::encode(incoming.body_hash)),
            payload: Some(incoming.body.to_vec()),
            submission: Some((incoming.submission, incoming.generation)),
        };
        isolation::dead_letter(&self.engine.pool, dead_letter).await
    }
}

fn transaction_limit(incoming: &[Incoming]) -> Duration {
    let mebibytes = incoming.iter().map(|one| one.body.len()).sum::<usize>() >> 20;
    (TRANSACTION_LIMIT + Duration::from_secs(mebibytes as u64)).min(TRANSACTION_LIMIT_MAX)
}
