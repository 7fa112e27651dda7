//! Keeps one bad item from stopping the others.
//!
//! When a batch fails and the error is no outage, its actor tries each item alone. An item that is refused because of its data becomes
//! a dead letter. After any other error it is tried again later, however often that happens.

use std::collections::HashMap;
use std::time::Duration;

use judge_relay_store::delivery::dead_letters::{self, DeadEntry};
use judge_relay_store::delivery::instances;
use judge_relay_store::{Pool, StoreError, StoreResult};
use judge_relay_supervision::{PanicText, catch_item};
use tokio::time::{Instant, timeout};
use uuid::Uuid;

/// The time limit of a test write.
const PROBE_LIMIT: Duration = Duration::from_secs(2);
const SUSPENDED_FOR: Duration = Duration::from_secs(60);

/// The webhook endpoints, rejudge batches or replays whose step has panicked recently. Passes skip them: otherwise each
/// pass would fail, and its backoff would slow all the others.
#[derive(Default)]
pub(super) struct Suspended(HashMap<Uuid, Instant>);

impl Suspended {
    pub(super) fn contains(&self, id: Uuid) -> bool {
        self.0.get(&id).is_some_and(|since| since.elapsed() < SUSPENDED_FOR)
    }

    /// Returns the error to report.
    pub(super) fn add(&mut self, id: Uuid, panic: &PanicText) -> String {
        self.0.retain(|_, since| since.elapsed() < SUSPENDED_FOR);
        self.0.insert(id, Instant::now());
        format!("its step {panic}; it is tried again in {SUSPENDED_FOR:?}")
    }

    /// Takes a step, unless `id` is suspended. True: more work may be waiting.
    pub(super) async fn step(
        &mut self,
        id: Uuid,
        step: impl Future<Output = StoreResult<bool>>,
    ) -> anyhow::Result<bool> {
        if self.contains(id) {
            return Ok(false);
        }
        Ok(catch_item(step).await.map_err(|panic| anyhow::Error::msg(self.add(id, &panic)))??)
    }
}

/// Runs a transaction. A panic counts as a refusal of its data.
pub(super) async fn caught<T>(work: impl Future<Output = StoreResult<T>>) -> StoreResult<T> {
    catch_item(work).await.unwrap_or_else(|panic| Err(StoreError::refused(panic.to_string())))
}

/// The same with a time limit. Silence has no error code, so a test write then tells a locked row from an outage.
pub(super) async fn limited<T>(
    pool: &Pool,
    limit: Duration,
    work: impl Future<Output = StoreResult<T>>,
) -> StoreResult<T> {
    if let Ok(result) = timeout(limit, caught(work)).await {
        return result;
    }
    let silent = |_| StoreError::no_answer(limit);
    timeout(PROBE_LIMIT, instances::takes_writes(pool)).await.map_err(silent)??;
    Err(StoreError::timed_out(format!("no answer within {limit:?}; another transaction probably holds a lock")))
}

/// Writes a dead letter and parks its submission. If the parking is refused too, the dead letter is written without it.
pub(super) async fn dead_letter(pool: &Pool, mut entry: DeadEntry) -> StoreResult<()> {
    match (dead_letters::keep(pool, &entry).await, entry.submission.take()) {
        (Err(StoreError::Refused(why)), Some((submission, _))) => {
            entry.message = format!("{}; submission {submission} cannot be parked: {why}", entry.message);
            dead_letters::keep(pool, &entry).await
        }
        (result, _) => result,
    }
}

#[cfg(test)]
mod tests {
    use judge_relay_supervision::crash;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_panic_suspends_only_its_item_for_a_while() {
        let [bad, good] = [1, 2].map(Uuid::from_u128);
        let mut suspended = Suspended::default();
        assert!(suspended.step(bad, async { crash("a bug") }).await.is_err());
        assert!(suspended.step(good, async { Ok(true) }).await.unwrap());
        assert!(!suspended.step(bad, async { Ok(true) }).await.unwrap());
        tokio::time::advance(SUSPENDED_FOR).await;
        assert!(suspended.step(bad, async { Ok(true) }).await.unwrap());
    }
}
