//! Group commit for single submissions. Under load, a statement and a commit for each would be most of their cost.
//!
//! The first caller takes the write slot and writes the batch for all that wait; callers that arrive meanwhile share
//! the next one. After a small batch, the next one waits for as long as the last one took, so that more callers share
//! it. A lone caller never waits. A second slot is used when many callers wait, or one waits for long: one statement
//! then works while the other waits for the disk.
//!
//! Each caller is answered after its own commit. A refused batch is retried item by item, so that only the bad item
//! fails. If the writing caller disconnects, the others get no answer and start again; the idempotency key identifies a
//! submission that was committed anyway.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use judge_relay_base::telemetry::METRICS;
use judge_relay_store::submissions::{NewSubmission, Submitted, submit_all};
use judge_relay_store::{Pool, StoreError, StoreResult};
use tokio::sync::{Semaphore, SemaphorePermit, oneshot};
use tokio::time::Instant;

/// How long callers wait in order to share a statement.
struct Patience {
    /// With this many waiting callers, the second write slot is used.
    many: usize,
    /// It is also used after a wait this long: the first statement is blocked by a lock or a slow disk.
    long: Duration,
    /// After a shared batch that is smaller than this, the next one waits for more.
    few: usize,
    /// The longest such wait.
    gather_max: Duration,
}

/// For quick answers.
const USUAL: Patience =
    Patience { many: 32, long: Duration::from_millis(10), few: 8, gather_max: Duration::from_millis(5) };
/// For few statements. A submission that joins a backlog waits anyway, and judging needs the database.
const BESIDE_BACKLOG: Patience = Patience {
    many: TOGETHER_MAX,
    long: Duration::from_millis(100),
    few: TOGETHER_MAX,
    gather_max: Duration::from_millis(20),
};
/// The number of concurrent statements when submissions are retried one by one.
const ALONE_AT_ONCE: usize = 4;
/// Submissions in one statement.
const TOGETHER_MAX: usize = 128;
/// Bytes of their requests in one statement; a single one may be bigger.
const BYTES_MAX: usize = 4 * 1024 * 1024;

/// The submissions that wait to be written.
pub struct Intake {
    pool: Pool,
    has_backlog: Arc<AtomicBool>,
    /// Its holder writes the next batch.
    write_slot: Semaphore,
    /// Used when one slot is not enough.
    second_write_slot: Semaphore,
    waiting: Mutex<VecDeque<Waiting>>,
    /// The next statement waits until then for more.
    gathers_until: Mutex<Option<Instant>>,
}

struct Waiting {
    tenant: Arc<str>,
    item: Arc<NewSubmission>,
    answer: oneshot::Sender<StoreResult<Submitted>>,
}

/// Increments the gauge until it is dropped.
struct Counted;

impl Counted {
    fn one() -> Counted {
        METRICS.intake_uncommitted.inc();
        Counted
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        METRICS.intake_uncommitted.dec();
    }
}

impl Intake {
    /// The pool may be shared. The intake holds up to two connections, and a few more while it isolates a refused submission.
    pub fn new(pool: Pool, has_backlog: Arc<AtomicBool>) -> Intake {
        Intake {
            pool,
            has_backlog,
            write_slot: Semaphore::new(1),
            second_write_slot: Semaphore::new(1),
            waiting: Mutex::default(),
            gathers_until: Mutex::default(),
        }
    }

    /// Stores a submission if it is new, and returns the outcome. Cancel-safe.
    pub async fn submit(&self, tenant: &str, item: &Arc<NewSubmission>) -> StoreResult<Submitted> {
        let _counted = Counted::one();
        let tenant: Arc<str> = tenant.into();
        loop {
            let (answer, mut answered) = oneshot::channel();
            self.waiting().push_back(Waiting { tenant: Arc::clone(&tenant), item: Arc::clone(item), answer });
            let became = tokio::select! {
                biased;
                became = &mut answered => became.ok(),
                write_slot = self.acquire_write_slot() => {
                    // Older submissions go first, so keep writing batches until one includes this submission.
                    while self.waits(item) {
                        self.gather().await;
                        // The holder of the other slot may have taken it meanwhile.
                        if self.waits(item) {
                            self.write(self.next()).await;
                        }
                    }
                    drop(write_slot);
                    answered.await.ok()
                }
            };
            match became {
                // The first try was committed, but its writer disconnected.
                Some(Ok(Submitted::Known(id))) if id == item.id => return Ok(Submitted::New),
                Some(became) => return became,
                None => {}
            }
        }
    }

    /// Acquires a write slot.
    async fn acquire_write_slot(&self) -> Option<SemaphorePermit<'_>> {
        let second = async {
            let patience = self.patience();
            if self.waiting().len() < patience.many {
                tokio::time::sleep(patience.long).await;
            }
            self.second_write_slot.acquire().await.ok()
        };
        tokio::select! {
            biased;
            write_slot = self.write_slot.acquire() => write_slot.ok(),
            write_slot = second => write_slot,
        }
    }

    fn patience(&self) -> &'static Patience {
        if self.has_backlog.load(Ordering::Relaxed) { &BESIDE_BACKLOG } else { &USUAL }
    }

    fn waiting(&self) -> MutexGuard<'_, VecDeque<Waiting>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn gather(&self) {
        let until = *self.gathers_until.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(until) = until.filter(|until| Instant::now() < *until) {
            tokio::time::sleep_until(until).await;
        }
    }

    /// Whether the submission is still queued.
    fn waits(&self, item: &Arc<NewSubmission>) -> bool {
        self.waiting().iter().any(|one| Arc::ptr_eq(&one.item, item))
    }

    /// Takes the next batch, oldest first, skipping callers that have left.
    fn next(&self) -> Vec<Waiting> {
        let mut waiting = self.waiting();
        let (mut taken, mut bytes) = (Vec::new(), 0);
        while taken.len() < TOGETHER_MAX && bytes < BYTES_MAX {
            let Some(next) = waiting.pop_front() else { break };
            if !next.answer.is_closed() {
                bytes += next.item.request.len();
                taken.push(next);
            }
        }
        taken
    }

    async fn write(&self, together: Vec<Waiting>) {
        let began = Instant::now();
        let stored = self.store(&together).await;
        let patience = self.patience();
        let is_of_few = (2..patience.few).contains(&together.len());
        let until = is_of_few.then(|| Instant::now() + began.elapsed().min(patience.gather_max));
        *self.gathers_until.lock().unwrap_or_else(PoisonError::into_inner) = until;
        match stored {
            Ok(became) => {
                for (one, became) in together.into_iter().zip(became) {
                    // A caller that has left retries with the same key.
                    drop(one.answer.send(Ok(became)));
                }
            }
            Err(error) if together.len() > 1 && !error.is_outage() => {
                let alone = async |one: Waiting| {
                    if !one.answer.is_closed() {
                        let became = self.store(std::slice::from_ref(&one)).await;
                        drop(one.answer.send(became.and_then(only)));
                    }
                };
                // One may wait for a lock; the others need not wait for it.
                stream::iter(together).for_each_concurrent(ALONE_AT_ONCE, alone).await;
            }
            Err(error) => {
                for one in together {
                    drop(one.answer.send(Err(error.clone())));
                }
            }
        }
    }

    async fn store(&self, together: &[Waiting]) -> StoreResult<Vec<Submitted>> {
        let items: Vec<(&str, &NewSubmission)> = together.iter().map(|one| (&*one.tenant, &*one.item)).collect();
        submit_all(&self.pool, &items).await
    }
}

fn only(became: Vec<Submitted>) -> StoreResult<Submitted> {
    became.into_iter().next().ok_or_else(|| StoreError::Unavailable("no answer for a submission".to_owned()))
}
