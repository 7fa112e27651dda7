//! Reads of one kind take turns, so that other requests still get a database connection.

use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::sleep;

use super::count_hit;
use crate::{Api, ApiError};

const WAIT_LIMIT: Duration = Duration::from_secs(10);
const WAIT_LIMIT_AT_SHUTDOWN: Duration = Duration::from_millis(300);

/// The queue of one kind of reads, first come, first served.
pub struct ReadQueue {
    turns: Semaphore,
    /// The error of a read that did not get its turn in time.
    refusal: fn() -> ApiError,
}

impl ReadQueue {
    /// For the short reads of waits, of which thousands can begin or end together.
    pub(crate) fn for_waits() -> ReadQueue {
        ReadQueue { turns: Semaphore::new(2), refusal: || ApiError::StoreUnavailable }
    }

    /// For expensive reads, which get a quarter of these connections.
    pub(crate) fn for_reports(connections: usize) -> ReadQueue {
        let refusal = || {
            count_hit("reports");
            ApiError::TooManyReports
        };
        ReadQueue { turns: Semaphore::new((connections / 4).max(1)), refusal }
    }

    /// Runs `read` when it is its turn.
    pub async fn run<T>(&self, api: &Api, read: impl Future<Output = Result<T, ApiError>>) -> Result<T, ApiError> {
        let shutdown = async {
            api.registry.drain_begins().await;
            sleep(WAIT_LIMIT_AT_SHUTDOWN).await;
        };
        let _turn = tokio::select! {
            biased;
            turn = self.turns.acquire() => turn,
            () = shutdown => return Err(ApiError::ShuttingDown),
            () = sleep(WAIT_LIMIT) => return Err((self.refusal)()),
        };
        read.await
    }
}
