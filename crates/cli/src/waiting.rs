//! The loop of every command that waits for the replicas' work. It outlasts a restart or failover of PostgreSQL.

use std::time::Duration;

use judge_relay_base::visible;
use judge_relay_operations::{OperationError, Outcome};
use judge_relay_store::StoreError;
use tokio::time::{Instant, sleep};

const POLL: Duration = Duration::from_millis(100);
/// After so long, a command says once what it waits for.
const EXPLAIN_AFTER: Duration = Duration::from_secs(15);
/// A wait ends with PostgreSQL's error when no poll has succeeded for so long.
const OUTAGE_MAX: Duration = Duration::from_secs(60);

/// Calls `poll` until it has a value. It must be idempotent.
pub(super) async fn until<T>(poll: impl AsyncFn() -> Outcome<Option<T>>) -> Outcome<T> {
    until_explained(poll, async || Ok("The command still waits. See `judge-relay status`.".to_owned())).await
}

/// The same with a text of its own for a long wait.
pub(super) async fn until_explained<T>(
    poll: impl AsyncFn() -> Outcome<Option<T>>,
    explain: impl AsyncFn() -> Outcome<String>,
) -> Outcome<T> {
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
        if outage_began.is_none()
            && explain_at.take_if(|at| *at <= Instant::now()).is_some()
            && let Ok(text) = explain().await
        {
            err!("{}", visible::line(&text));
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
        until(poll).await.is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_long_outage_ends_a_wait() {
        assert!(succeeds(|second| second % 60 != 59).await);
        assert!(!succeeds(|second| second < 61).await);
    }
}
