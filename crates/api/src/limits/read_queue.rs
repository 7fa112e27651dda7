//! Reads of one kind take turns, so that other requests still get a database connection.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::fair_queue::Refusal;
use judge_relay_base::fair_semaphore::FairSemaphore;
use judge_relay_store::StoreError;
use tokio::time::sleep;

use super::{count_hit, party};
use crate::{Api, ApiError};

/// The longest wait for a turn.
pub(crate) const WAIT_LIMIT: Duration = Duration::from_secs(10);
const WAIT_LIMIT_AT_SHUTDOWN: Duration = Duration::from_millis(300);

/// The queue of one kind of reads. It is fair between parties.
pub struct ReadQueue {
    turns: Arc<FairSemaphore>,
    /// The error of a read that did not get its turn.
    error: fn(Refusal) -> ApiError,
}

impl ReadQueue {
    /// For the reads of waits that cannot be shared, of which thousands can begin or end together.
    pub(crate) fn for_waits(connections: usize) -> ReadQueue {
        let error = |refusal| StoreError::of_queue(refusal, WAIT_LIMIT).into();
        ReadQueue { turns: FairSemaphore::new(connections.max(2)), error }
    }

    /// For expensive reads, which get a quarter of these connections.
    pub(crate) fn for_reports(connections: usize) -> ReadQueue {
        let error = |_| {
            count_hit("reports");
            ApiError::TooManyReports
        };
        ReadQueue { turns: FairSemaphore::new((connections / 4).max(1)), error }
    }

    /// Runs `read` when it is its turn.
    pub async fn run<T>(&self, api: &Api, read: impl Future<Output = Result<T, ApiError>>) -> Result<T, ApiError> {
        let turn = async { self.turns.acquire(&party::current(), WAIT_LIMIT).await.map_err(self.error) };
        let turn = until_shutdown(api, WAIT_LIMIT_AT_SHUTDOWN, turn).await?;
        read.await.inspect(|_| turn.note_completed())
    }
}

/// Ends a shared read of a wait soon after the replica begins to drain. A statement that has begun gets its time.
pub(crate) async fn unless_shutdown<T>(
    api: &Api,
    read: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    until_shutdown(api, api.store_limit, read).await
}

async fn until_shutdown<T>(
    api: &Api,
    extension: Duration,
    queued: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    let shutdown = async {
        api.registry.drain_begins().await;
        sleep(extension).await;
    };
    tokio::select! {
        biased;
        result = queued => result,
        () = shutdown => Err(ApiError::ShuttingDown),
    }
}
