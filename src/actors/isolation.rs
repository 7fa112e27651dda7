//! Keeps one bad item from stopping the others.
//!
//! When a batch fails and the error is no outage, its actor tries each item alone. An item that is refused because of its data becomes
//! a dead letter. After any other error it is tried again later, however often that happens.

use std::time::Duration;

use judge_relay_store::delivery::dead_letters::{self, DeadEntry};
use judge_relay_store::delivery::instances;
use judge_relay_store::{Pool, StoreError, StoreResult};
use judge_relay_supervision::catch_item;
use tokio::time::timeout;

/// The time limit of a test write.
const PROBE_LIMIT: Duration = Duration::from_secs(2);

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
