//! A value from the store that many requests share, and that may be stale while it is refreshed.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use judge_relay_store::StoreResult;
use tokio::time::{Instant, timeout};

use super::actor::ActorLoops;
use super::lookup::{Batches, Lookup};
use crate::limits::lock;

const FRESH_FOR: Duration = Duration::from_secs(1);
/// An older value is not used. After an idle hour, it would refuse a lane that has long existed.
const USABLE_FOR: Duration = Duration::from_secs(10);
/// A caller that has a stale value waits for the refresh for this fraction of its limit.
const STALE_WAIT_DIVISOR: u32 = 20;

/// The value with the time of its read, and the queue for its refresh.
pub(super) struct Recent<T> {
    last: Arc<Mutex<Option<(Instant, T)>>>,
    refresh: Lookup<(), T>,
}

impl<T: Clone + Send + 'static> Recent<T> {
    /// `read` needs a time limit of its own.
    pub(super) fn new(
        actor: &mut ActorLoops,
        read: impl AsyncFn() -> StoreResult<T> + Send + Sync + 'static,
    ) -> Recent<T> {
        let last = Arc::new(Mutex::new(None));
        let stored = Arc::clone(&last);
        let refresh = async move |_: &[()]| {
            // Callers that came during the last refresh need no other.
            if let Some(value) = younger_than(&stored, FRESH_FOR) {
                return Ok(vec![value]);
            }
            let value = read().await?;
            *lock(&stored) = Some((Instant::now(), value.clone()));
            Ok(vec![value])
        };
        Recent { last, refresh: Lookup::new(actor, Batches { at_once: 1, callers: usize::MAX }, refresh) }
    }

    pub(super) async fn get(&self, party: &str, limit: Duration) -> StoreResult<T> {
        if let Some(fresh) = younger_than(&self.last, FRESH_FOR) {
            return Ok(fresh);
        }
        let refresh = self.refresh.get(party, (), limit);
        let Some(stale) = younger_than(&self.last, USABLE_FOR) else { return refresh.await };
        Ok(timeout(limit / STALE_WAIT_DIVISOR, refresh).await.ok().and_then(Result::ok).unwrap_or(stale))
    }
}

fn younger_than<T: Clone>(last: &Mutex<Option<(Instant, T)>>, age: Duration) -> Option<T> {
    lock(last).as_ref().filter(|(read_at, _)| read_at.elapsed() < age).map(|(_, value)| value.clone())
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::future::join_all;
    use tokio::time::{pause, sleep};

    use super::*;
    use crate::shared::shared_reader::SharedReads;

    const LIMIT: Duration = Duration::from_secs(2);
    const READ_TAKES: Duration = Duration::from_millis(500);

    #[actix::test]
    async fn a_slow_refresh_outlives_its_callers() {
        pause();
        let reads = AtomicUsize::new(0);
        let count = async move || {
            sleep(READ_TAKES).await;
            Ok(reads.fetch_add(1, Ordering::Relaxed) + 1)
        };
        let mut actor = SharedReads::actor();
        let recent = Recent::new(&mut actor, count);
        actor.start_here();
        let get = async || recent.get("a", LIMIT).await.unwrap();
        assert_eq!(join_all([get(), get()]).await, [1, 1]);
        sleep(FRESH_FOR).await;
        assert_eq!(get().await, 1, "stale while it is refreshed");
        sleep(READ_TAKES).await;
        assert_eq!(get().await, 2);
        sleep(USABLE_FOR).await;
        assert_eq!(get().await, 3, "too old to be used");
    }
}
