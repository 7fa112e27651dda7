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
use judge_relay_store::delivery::submissions::{NewSubmission, Submitted, submit_all};
use judge_relay_store::{Pool, StoreError, StoreResult};
use tokio::sync::{Semaphore, SemaphorePermit, oneshot};
use tokio::time::Instant;

/// How long callers wait in order to share a statement.
struct Batching {
    /// With this many waiting callers, the second write slot is used.
    second_slot_callers: usize,
    /// The second slot is also used after a wait this long: the first statement is blocked by a lock or a slow disk.
    second_slot_after: Duration,
    /// After a shared batch that is smaller than this, the next one waits for more.
    small_batch: usize,
    /// The longest time that a batch waits for more callers.
    gather_max: Duration,
}

/// The usual settings, which favour quick answers.
const USUAL: Batching = Batching {
    second_slot_callers: 32,
    second_slot_after: Duration::from_millis(10),
    small_batch: 8,
    gather_max: Duration::from_millis(5),
};
/// The settings during a backlog, which favour few statements. A submission that joins a backlog waits anyway, and
/// judging needs the database.
const BESIDE_BACKLOG: Batching = Batching {
    second_slot_callers: BATCH_MAX,
    second_slot_after: Duration::from_millis(100),
    small_batch: BATCH_MAX,
    gather_max: Duration::from_millis(20),
};
/// The number of concurrent statements when submissions are retried one by one.
const ALONE_AT_ONCE: usize = 4;
/// The most submissions in one statement.
const BATCH_MAX: usize = 128;
/// The most bytes of requests in one statement; a single request may be bigger.
const BYTES_MAX: usize = 4 * 1024 * 1024;

/// The submissions that wait to be written.
pub struct Intake {
    pool: Pool,
    has_backlog: Arc<AtomicBool>,
    /// The caller that holds this slot writes the next batch.
    write_slot: Semaphore,
    /// The slot for a second, concurrent statement; [`Batching`] says when it is used.
    second_write_slot: Semaphore,
    waiting: Mutex<VecDeque<Waiting>>,
    /// The time until which the next batch waits for more callers.
    gathers_until: Mutex<Option<Instant>>,
}

struct Waiting {
    tenant: Arc<str>,
    item: Arc<NewSubmission>,
    answer: oneshot::Sender<StoreResult<Submitted>>,
}

/// Counts a submission in the gauge of uncommitted ones until it is dropped.
struct Uncommitted;

impl Uncommitted {
    fn new() -> Uncommitted {
        METRICS.intake_uncommitted.inc();
        Uncommitted
    }
}

impl Drop for Uncommitted {
    fn drop(&mut self) {
        METRICS.intake_uncommitted.dec();
    }
}

impl Intake {
    /// The pool may be shared. The intake holds up to two connections, and a few more while it isolates a refused
    /// submission.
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
        let _uncommitted = Uncommitted::new();
        let tenant: Arc<str> = tenant.into();
        loop {
            let (answer, mut answered) = oneshot::channel();
            self.waiting().push_back(Waiting { tenant: Arc::clone(&tenant), item: Arc::clone(item), answer });
            let outcome = tokio::select! {
                biased;
                outcome = &mut answered => outcome.ok(),
                write_slot = self.acquire_write_slot() => {
                    // Older submissions go first, so keep writing batches until one includes this submission.
                    while self.is_queued(item) {
                        self.gather().await;
                        // The holder of the other slot may have taken it meanwhile.
                        if self.is_queued(item) {
                            self.write(self.take_batch()).await;
                        }
                    }
                    drop(write_slot);
                    answered.await.ok()
                }
            };
            match outcome {
                // The first try was committed, but its writer disconnected.
                Some(Ok(Submitted::Known(id))) if id == item.id => return Ok(Submitted::New),
                Some(outcome) => return outcome,
                None => {}
            }
        }
    }

    /// Acquires the first write slot, or the second one if many callers wait or the wait is long.
    async fn acquire_write_slot(&self) -> Option<SemaphorePermit<'_>> {
        let second = async {
            let batching = self.batching();
            if self.waiting().len() < batching.second_slot_callers {
                tokio::time::sleep(batching.second_slot_after).await;
            }
            self.second_write_slot.acquire().await.ok()
        };
        tokio::select! {
            biased;
            write_slot = self.write_slot.acquire() => write_slot.ok(),
            write_slot = second => write_slot,
        }
    }

    fn batching(&self) -> &'static Batching {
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
    fn is_queued(&self, item: &Arc<NewSubmission>) -> bool {
        self.waiting().iter().any(|caller| Arc::ptr_eq(&caller.item, item))
    }

    /// Takes the next batch, oldest first, skipping callers that have left.
    fn take_batch(&self) -> Vec<Waiting> {
        let mut waiting = self.waiting();
        let mut taken = Vec::new();
        let mut bytes = 0;
        while taken.len() < BATCH_MAX && bytes < BYTES_MAX {
            let Some(next) = waiting.pop_front() else { break };
            if !next.answer.is_closed() {
                bytes += next.item.request.len();
                taken.push(next);
            }
        }
        taken
    }

    /// Stores a batch and answers its callers.
    async fn write(&self, batch: Vec<Waiting>) {
        let began = Instant::now();
        let stored = self.store(&batch).await;
        let batching = self.batching();
        let is_small = (2..batching.small_batch).contains(&batch.len());
        let until = is_small.then(|| Instant::now() + began.elapsed().min(batching.gather_max));
        *self.gathers_until.lock().unwrap_or_else(PoisonError::into_inner) = until;
        match stored {
            Ok(outcomes) => {
                for (caller, outcome) in batch.into_iter().zip(outcomes) {
                    // A caller that has left retries with the same key.
                    drop(caller.answer.send(Ok(outcome)));
                }
            }
            Err(error) if batch.len() > 1 && !error.is_outage() => {
                let alone = async |caller: Waiting| {
                    if !caller.answer.is_closed() {
                        let outcome = self.store(std::slice::from_ref(&caller)).await;
                        drop(caller.answer.send(outcome.and_then(only)));
                    }
                };
                // One submission may wait for a lock; the others need not wait for it.
                stream::iter(batch).for_each_concurrent(ALONE_AT_ONCE, alone).await;
            }
            Err(error) => {
                for caller in batch {
                    drop(caller.answer.send(Err(error.clone())));
                }
            }
        }
    }

    async fn store(&self, batch: &[Waiting]) -> StoreResult<Vec<Submitted>> {
        let items: Vec<(&str, &NewSubmission)> = batch.iter().map(|caller| (&*caller.tenant, &*caller.item)).collect();
        submit_all(&self.pool, &items).await
    }
}

fn only(outcomes: Vec<Submitted>) -> StoreResult<Submitted> {
    outcomes.into_iter().next().ok_or_else(|| StoreError::unreachable("no answer for a submission"))
}
