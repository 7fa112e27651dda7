//! A semaphore whose callers wait in a [`FairQueue`].

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::fair_queue::{FairQueue, Refusal};

/// Permits that parties get in turn.
pub struct FairSemaphore {
    /// It is 0 while anybody waits. It stays locked while a caller joins or leaves the queue, so no permit is missed.
    free: Mutex<usize>,
    queue: FairQueue<(), FairPermit>,
}

/// Goes to the next caller when it is dropped.
pub struct FairPermit(Arc<FairSemaphore>);

impl FairSemaphore {
    pub fn new(permits: usize) -> Arc<FairSemaphore> {
        Arc::new(FairSemaphore { free: Mutex::new(permits), queue: FairQueue::default() })
    }

    fn free(&self) -> MutexGuard<'_, usize> {
        self.free.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits up to `limit` for a permit.
    pub async fn acquire(self: &Arc<Self>, party: &str, limit: Duration) -> Result<FairPermit, Refusal> {
        let ticket = {
            let mut free = self.free();
            if *free > 0 {
                *free -= 1;
                return Ok(FairPermit(Arc::clone(self)));
            }
            self.queue.push(party, ())?
        };
        ticket.answer(limit).await
    }
}

impl FairPermit {
    /// Reports that its holder's work was completed; see [`FairQueue::note_completed`].
    pub fn note_completed(&self) {
        self.0.queue.note_completed();
    }
}

impl Drop for FairPermit {
    fn drop(&mut self) {
        let mut free = self.0.free();
        let Some(next) = self.0.queue.pop() else {
            *free += 1;
            return;
        };
        drop(free);
        // If that caller has just left, dropping the new permit passes it on.
        drop(next.reply.send(FairPermit(Arc::clone(&self.0))));
    }
}

#[cfg(test)]
mod tests {
    use std::pin::{Pin, pin};
    use std::task::{Context, Waker};

    use super::*;

    const LONG: Duration = Duration::from_secs(600);

    fn is_pending(future: Pin<&mut impl Future>) -> bool {
        future.poll(&mut Context::from_waker(Waker::noop())).is_pending()
    }

    #[tokio::test]
    async fn a_caller_that_leaves_loses_no_permit() {
        let semaphore = FairSemaphore::new(1);
        let held = semaphore.acquire("a", LONG).await.unwrap();
        let mut leaves = Box::pin(semaphore.acquire("a", LONG));
        let mut second = pin!(semaphore.acquire("a", LONG));
        let mut other = pin!(semaphore.acquire("b", LONG));
        assert!(is_pending(leaves.as_mut()) && is_pending(second.as_mut()) && is_pending(other.as_mut()));
        drop(held);
        drop(leaves);
        assert!(is_pending(second.as_mut()), "it is the other party's turn");
        assert!(other.await.is_ok());
        assert!(second.await.is_ok());
        assert_eq!(*semaphore.free(), 1);
    }
}
