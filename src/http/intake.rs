//! Submissions that come one by one are written together: under load a statement and a commit for each would be most of their cost.
//!
//! Who finds the pen free writes at once, for himself and for all who wait by then; those who come meanwhile share the next statement. After one
//! for a few, that waits as long as the last one took, so that more share it; who comes alone never waits. A second pen is for when many wait, or
//! for long: one statement works while the other waits for the disk. Each is answered after its own commit, and what PostgreSQL refuses is tried
//! alone, so that it fails alone. Who writes may hang up: the others then see that nobody answers them, and begin again; a submission that was
//! committed all the same is known by its key.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use tokio::sync::{Semaphore, SemaphorePermit, oneshot};
use tokio::time::Instant;

use crate::store::submissions::{NewSubmission, Submitted, submit_all};
use crate::store::{Pool, StoreError, StoreResult};
use crate::telemetry::METRICS;

/// When so many wait, they take the second pen.
const MANY: usize = 32;
/// Whoever waits for longer takes it, too: the first one's statement waits for a lock or a slow disk.
const LONG: Duration = Duration::from_millis(10);
/// Fewer in a statement cost nearly as much as so many.
const FEW: usize = 8;
/// More are waited for no longer.
const GATHER_MAX: Duration = Duration::from_millis(5);
/// Statements at once where each submission is tried alone.
const ALONE_AT_ONCE: usize = 4;
/// Submissions in one statement.
const TOGETHER_MAX: usize = 128;
/// Bytes of their requests in one statement; a single one may be bigger.
const BYTES_MAX: usize = 4 * 1024 * 1024;

/// The submissions that wait to be written.
pub struct Intake {
    pool: Pool,
    /// Who holds it writes.
    pen: Semaphore,
    /// For when one does not suffice.
    second_pen: Semaphore,
    waiting: Mutex<VecDeque<Waiting>>,
    /// The next statement waits until then for more.
    gathers_until: Mutex<Option<Instant>>,
}

struct Waiting {
    tenant: Arc<str>,
    item: Arc<NewSubmission>,
    answer: oneshot::Sender<StoreResult<Submitted>>,
}

/// One more on the gauge, until it is dropped.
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
    /// An intake over connections of its own or shared ones; it holds two at a time, a few more while it looks for what PostgreSQL refuses.
    pub fn new(pool: Pool) -> Intake {
        Intake {
            pool,
            pen: Semaphore::new(1),
            second_pen: Semaphore::new(1),
            waiting: Mutex::default(),
            gathers_until: Mutex::default(),
        }
    }

    /// Stores a submission, should it be new, and says what became of it. May be dropped at any moment.
    pub async fn submit(&self, tenant: &str, item: &Arc<NewSubmission>) -> StoreResult<Submitted> {
        let _counted = Counted::one();
        let tenant: Arc<str> = tenant.into();
        loop {
            let (answer, mut answered) = oneshot::channel();
            self.waiting().push_back(Waiting { tenant: Arc::clone(&tenant), item: Arc::clone(item), answer });
            let became = tokio::select! {
                biased;
                became = &mut answered => became.ok(),
                pen = self.a_pen() => {
                    // Older ones go first, and there may be many; until this one is in somebody's hand.
                    while self.waits(item) {
                        self.gather().await;
                        // Another pen may have taken it meanwhile.
                        if self.waits(item) {
                            self.write(self.next()).await;
                        }
                    }
                    drop(pen);
                    answered.await.ok()
                }
            };
            match became {
                // The first try was committed, and who wrote it hung up.
                Some(Ok(Submitted::Known(id))) if id == item.id => return Ok(Submitted::New),
                Some(became) => return became,
                None => {}
            }
        }
    }

    /// The right to write.
    async fn a_pen(&self) -> Option<SemaphorePermit<'_>> {
        let second = async {
            if self.waiting().len() < MANY {
                tokio::time::sleep(LONG).await;
            }
            self.second_pen.acquire().await.ok()
        };
        tokio::select! {
            biased;
            pen = self.pen.acquire() => pen.ok(),
            pen = second => pen,
        }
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

    /// Is it in nobody's hand yet?
    fn waits(&self, item: &Arc<NewSubmission>) -> bool {
        self.waiting().iter().any(|one| Arc::ptr_eq(&one.item, item))
    }

    /// The next that are still waited for, oldest first.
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
        let is_of_few = (2..FEW).contains(&together.len());
        let until = is_of_few.then(|| Instant::now() + began.elapsed().min(GATHER_MAX));
        *self.gathers_until.lock().unwrap_or_else(PoisonError::into_inner) = until;
        match stored {
            Ok(became) => {
                for (one, became) in together.into_iter().zip(became) {
                    // Who is gone sends it again, with the same key.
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
