//! Waits for the replicas' work, and says on standard error why that takes long.

use judge_relay_base::visible;
use judge_relay_operations::Outcome;
use judge_relay_operations::common::retry;

/// Calls `poll` until it has a value. It must be idempotent.
pub(super) async fn until<T>(poll: impl AsyncFn() -> Outcome<Option<T>>) -> Outcome<T> {
    until_explained(poll, async || Ok("The command still waits. See `judge-relay status`.".to_owned())).await
}

/// The same with a text of its own for a long wait.
pub(super) async fn until_explained<T>(
    poll: impl AsyncFn() -> Outcome<Option<T>>,
    explain: impl AsyncFn() -> Outcome<String>,
) -> Outcome<T> {
    let print = async || {
        if let Ok(text) = explain().await {
            err!("{}", visible::line(&text));
        }
    };
    retry::until(poll, print).await
}
