//! Retries and waits that outlast a restart or failover of PostgreSQL.

use std::time::Duration;

use judge_relay_store::{StoreError, StoreResult};
use tokio::time::{Instant, sleep};

use crate::{OperationError, Outcome};

const POLL: Duration = Duration::from_millis(100);
/// After so long, a wait says once what it waits for.
const EXPLAIN_AFTER: Duration = Duration::from_secs(15);
/// A wait ends with the last error when no poll has succeeded for so long.
pub const OUTAGE_MAX: Duration = Duration::from_secs(60);

/// Retries a few times while PostgreSQL fails. Only for idempotent work.
pub async fn again<T>(work: impl AsyncFn() -> StoreResult<T>) -> StoreResult<T> {
    const TRIES: u32 = 4;
    const PAUSE: Duration = Duration::from_millis(500);
    let mut tries = 1;
    loop {
        match work().await {
            Err(error @ (StoreError::Unavailable { .. } | StoreError::Temporary { .. })) if tries < TRIES => {
                log::warn!("retrying: {error}");
                sleep(PAUSE * tries).await;
                tries += 1;
            }
            other => return other,
        }
    }
}

/// The same for an idempotent operation.
pub async fn operate_again<T>(operation: impl AsyncFn() -> Outcome<T>) -> Outcome<T> {
    again(async || match operation().await {
        Err(OperationError::Store(error)) => Err(error),
        other => Ok(other),
    })
    .await?
}

/// Calls `poll`, which must be idempotent, until it has a value. A long wait calls `explain` once.
pub async fn until<T>(poll: impl AsyncFn() -> Outcome<Option<T>>, explain: impl AsyncFn()) -> Outcome<T> {
    let mut explain_at = Some(Instant::now() + EXPLAIN_AFTER);
    let mut outage_began: Option<Instant> = None;
    loop {
        match poll().await {
            Ok(Some(value)) => return Ok(value),
            Ok(None) => outage_began = None,
            Err(OperationError::Store(error @ (StoreError::Unavailable { .. } | StoreError::Temporary { .. }))) => {
                if outage_began.is_none() {
                    log::warn!("retrying for up to {} s: {error}", OUTAGE_MAX.as_secs());
                }
                if outage_began.get_or_insert_with(Instant::now).elapsed() >= OUTAGE_MAX {
                    return Err(error.into());
                }
            }
            Err(other) => return Err(other),
        }
        if outage_began.is_none() && explain_at.take_if(|at| *at <= Instant::now()).is_some() {
            explain().await;
        }
        sleep(POLL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A wait of 200 s, during which PostgreSQL is down in some seconds.
    async fn succeeds(is_down: fn(u64) -> bool) -> bool {
        let began = Instant::now();
        let poll = async || match began.elapsed().as_secs() {
            second if is_down(second) => Err(OperationError::Store(StoreError::no_answer(POLL))),
            second => Ok((second >= 200).then_some(())),
        };
        until(poll, async || ()).await.is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_long_outage_ends_a_wait() {
        assert!(succeeds(|second| second % 60 != 59).await);
        assert!(!succeeds(|second| second < 61).await);
    }
}
