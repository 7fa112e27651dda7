//! How the applier applies a batch of finishes: in one transaction, or one by one if that fails.

use std::collections::HashSet;
use std::time::Duration;

use judge_relay_base::jitter;
use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::flow::limit::{News, Start};
use judge_relay_protocol::submission::Applied;
use judge_relay_store::delivery::dead_letters::DeadEntry;
use judge_relay_store::delivery::judge_results::{self, Incoming, Via};
use judge_relay_store::{StoreError, StoreResult};
use tokio::time::Instant;

use super::{ApplyQueue, Effect, NAME};
use crate::actors::recovery::pel_reaper;
use crate::actors::{CallbackNews, isolation};

/// A transaction that takes longer is waiting for a lock. The limit applies to the batch, and then to each finish
/// alone.
const TRANSACTION_LIMIT: Duration = Duration::from_secs(5);
/// The limit grows by a second per MiB, up to this maximum, which fits into a pass.
const TRANSACTION_LIMIT_MAX: Duration = Duration::from_secs(15);

/// Whether other results may be stored while this error lasts. Otherwise the next verdict shows that it has ended.
fn may_hit_only_some(error: &StoreError) -> bool {
    // A missing table or privilege concerns only the results that write there.
    !error.is_outage() || matches!(error, StoreError::Temporary { sqlstate, .. } if sqlstate.starts_with("42"))
}

impl ApplyQueue {
    /// Applies finishes together, or one by one if that fails. The result has `None` for a finish that must be tried
    /// again. An error means that PostgreSQL is unavailable.
    pub async fn apply(&self, incoming: &[Incoming]) -> StoreResult<Vec<Option<Effect>>> {
        if incoming.len() > 1 {
            match self.transaction(incoming).await {
                Err(error) if !error.is_outage() => {}
                result => return Ok(result?.into_iter().map(Some).collect()),
            }
        }
        let mut all = Vec::with_capacity(incoming.len());
        for finish in incoming {
            all.push(self.apply_alone(finish).await?);
        }
        Ok(all)
    }

    async fn apply_alone(&self, incoming: &Incoming) -> StoreResult<Option<Effect>> {
        match self.transaction(std::slice::from_ref(incoming)).await {
            Err(StoreError::Refused(why)) => {
                self.write_dead_letter(incoming, why.message).await?;
                METRICS.results_total.with_label_values(&[Effect::DeadLettered.disposition()]).inc();
                Ok(Some(Effect::DeadLettered))
            }
            Err(error) if !error.is_outage() => {
                log::warn!(
                    submission_id:% = incoming.submission, attempt_id:% = incoming.judge_id;
                    "{NAME}: the finish of attempt {} will be tried again: {}",
                    incoming.judge_id,
                    error.message()
                );
                if incoming.via == Via::Stream {
                    // While new entries keep arriving, only PelReaper tries it again.
                    self.resources.errors.note_after_wait(NAME, &error, incoming.age + pel_reaper::MARGIN);
                }
                Ok(None)
            }
            result => Ok(result?.pop()),
        }
    }

    /// Applies the finishes in one transaction, then wakes the actors that have work because of it.
    async fn transaction(&self, incoming: &[Incoming]) -> StoreResult<Vec<Effect>> {
        let pool = &self.resources.pool;
        let started = Instant::now();
        let work = judge_results::apply(pool, incoming, &self.resources.rules, jitter::fraction());
        let done = isolation::limited(pool, transaction_limit(incoming), work).await;
        let longest_wait = || incoming.iter().map(|finish| finish.age).max().unwrap_or_default();
        let done = done.inspect_err(|error| {
            let wait = if may_hit_only_some(error) { longest_wait() } else { Duration::ZERO };
            self.resources.errors.note_after_wait(NAME, error, wait);
        })?;
        METRICS.apply_seconds.observe(started.elapsed().as_secs_f64());
        for first in &done.first_verdicts {
            METRICS.first_verdict_seconds.0.with_label_values(&[&first.lane]).observe(first.waited.as_secs_f64());
        }
        let ended = self.count(incoming, &done.applied);
        let bare_verdicts = count_bare_verdicts(incoming, &done.applied, &done.starts);
        let has_starts = !done.starts.is_empty();
        let news = News { bare_verdicts, starts: done.starts, ..News::default() };
        let finished = incoming.iter().map(|finish| finish.judge_id).collect();
        self.resources.callback_news.tell(CallbackNews { news, ended: finished });
        if has_starts || ended > 0 {
            self.resources.dispatcher.wake();
        }
        if ended > 0 {
            self.resources.event_log.wake();
            self.resources.poller.wake();
        }
        // HTTP requests that wait for a result are woken when an event is logged. A run has no event in the log, so the
        // applier wakes them itself.
        if incoming.iter().any(|finish| finish.submission.is_run()) {
            self.resources.logged.notify_one();
        }
        METRICS.results_not_kept_total.inc_by(done.not_kept as u64);
        for (finish, applied) in incoming.iter().zip(&done.applied) {
            if *applied == Applied::Unknown {
                self.resources.evidence.note_unknown(finish.submission, "callback");
            }
        }
        Ok(done.applied.into_iter().map(Effect::Applied).collect())
    }

    /// Counts the effects in the metrics, and returns how many attempts they have ended.
    fn count(&self, incoming: &[Incoming], applied: &[Applied]) -> usize {
        let ended = applied.iter().filter(|applied| applied.has_effect()).count();
        for (finish, effect) in incoming.iter().zip(applied) {
            METRICS.results_total.with_label_values(&[effect.disposition()]).inc();
            log::debug!(
                submission_id:% = finish.submission, attempt_id:% = finish.judge_id;
                "{NAME}: the finish of attempt {} is stored as `{}`",
                finish.judge_id,
                effect.disposition()
            );
            if matches!(effect, Applied::Future | Applied::Unknown) && !finish.submission.is_run() {
                log::error!(
                    submission_id:% = finish.submission, attempt_id:% = finish.judge_id;
                    "a result for a judging that PostgreSQL does not know was stored as `{}`; \
                     see `judge-relay data-loss list`",
                    effect.disposition()
                );
            }
        }
        ended
    }

    /// Writes one dead letter per finish, however often and by whichever path it arrives. It is written even if the
    /// submission cannot be parked; the attempt's deadline then causes a new judging.
    async fn write_dead_letter(&self, incoming: &Incoming, why: String) -> StoreResult<()> {
        log::error!(
            submission_id:% = incoming.submission, attempt_id:% = incoming.judge_id;
            "{NAME}: the finish of attempt {} is a dead letter: {why}",
            incoming.judge_id
        );
        let dead_letter = DeadEntry {
            boundary: NAME,
            cause_class: "result_refused",
            message: why,
            stream: "callback".to_owned(),
            stream_id: format!("{}/{}", incoming.judge_id, hex::encode(incoming.body_hash)),
            payload: Some(incoming.body.to_vec()),
            submission: Some((incoming.submission, incoming.generation)),
        };
        isolation::dead_letter(&self.resources.pool, dead_letter).await
    }
}

/// Counts the verdicts whose job sent no update before its finish. They suggest that updates do not get through.
/// `starts` lists the jobs whose start became known only through their finish.
fn count_bare_verdicts(incoming: &[Incoming], applied: &[Applied], starts: &[Start]) -> u32 {
    let unannounced: HashSet<_> = starts.iter().map(|start| start.judge_id).collect();
    let mut count = 0;
    for (finish, applied) in incoming.iter().zip(applied) {
        let is_direct_verdict = matches!(applied, Applied::Verdict(_)) && finish.via == Via::Callback;
        if is_direct_verdict && unannounced.contains(&finish.judge_id.0) {
            count += 1;
        }
    }
    count
}

fn transaction_limit(incoming: &[Incoming]) -> Duration {
    let mebibytes = incoming.iter().map(|finish| finish.body.len()).sum::<usize>() >> 20;
    (TRANSACTION_LIMIT + Duration::from_secs(mebibytes as u64)).min(TRANSACTION_LIMIT_MAX)
}
