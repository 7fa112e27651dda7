//! The owner of new submissions. It writes those that wait with one statement, because under load a statement and a
//! commit for each would be most of their cost. `pace` decides when a statement begins, and how large it is.
//!
//! Each caller is answered after its commit, and the items of one request are committed together. If PostgreSQL refuses
//! a statement, its requests are divided and tried again, so that only the bad one fails.

mod pace;

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use actix_rt::ArbiterHandle;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use judge_relay_base::fair_queue::Waiting;
use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Generation;
use judge_relay_protocol::submission::State;
use judge_relay_store::delivery::submissions::{NewSubmission, Submitted, states, submit_all};
use judge_relay_store::{OrUnknown, Pool, StoreError, StoreResult};
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

use self::pace::{Next, Pace, Statement};
use super::owner::{Mailbox, Owner};
use crate::within;

/// The most bytes of judge requests in one statement; a single request may bring more.
const BYTES_MAX: usize = 4 * 1024 * 1024;

/// The callers' side of the intake.
pub struct Intake {
    owner: Owner<Request, Vec<Written>>,
    limit: Duration,
}

/// What became of one submission.
#[derive(Clone, Debug, PartialEq)]
pub struct Written {
    pub submitted: Submitted,
    /// Of a submission that an earlier request has made.
    pub current: Option<(Generation, OrUnknown<State>)>,
}

/// The submissions of one HTTP request.
struct Request {
    tenant: String,
    items: Vec<Arc<NewSubmission>>,
    queued_at: Instant,
}

type Caller = Waiting<Request, StoreResult<Vec<Written>>>;

/// Counts submissions in the gauge of uncommitted ones until it is dropped.
struct Uncommitted(i64);

impl Uncommitted {
    fn new(count: usize) -> Uncommitted {
        let count = i64::try_from(count).unwrap_or_default();
        METRICS.intake_uncommitted.add(count);
        Uncommitted(count)
    }
}

impl Drop for Uncommitted {
    fn drop(&mut self) {
        METRICS.intake_uncommitted.sub(self.0);
    }
}

impl Intake {
    /// Starts the owner, which may use all connections of the pool. `limit` bounds the wait in the queue, and then each
    /// statement.
    pub fn start(pool: Pool, has_backlog: Arc<AtomicBool>, limit: Duration, thread: &ArbiterHandle) -> Intake {
        let writer = Writer { pool, has_backlog, limit };
        Intake { owner: Owner::start("the intake", thread, async move |mailbox| writer.serve(mailbox).await), limit }
    }

    /// False while the tenant's submissions are refused at once.
    pub fn has_room(&self, tenant: &str) -> bool {
        self.owner.has_room(tenant)
    }

    /// Stores the submissions that are new, and returns the outcomes in order. Cancel-safe.
    pub async fn submit(&self, tenant: &str, items: Vec<Arc<NewSubmission>>) -> StoreResult<Vec<Written>> {
        let _uncommitted = Uncommitted::new(items.len());
        let request = Request { tenant: tenant.to_owned(), items, queued_at: Instant::now() };
        self.owner.ask(tenant, request, self.limit).await
    }
}

struct Writer {
    pool: Pool,
    has_backlog: Arc<AtomicBool>,
    limit: Duration,
}

/// The first try of a batch has ended.
struct Ended {
    statement: Statement,
    took: Duration,
    failure: Option<(Vec<Caller>, StoreError)>,
}

impl Writer {
    async fn serve(&self, mailbox: &Mailbox<Request, Vec<Written>>) -> Infallible {
        let mut pace = Pace::new(self.pool.size(), self.limit);
        let mut running = FuturesUnordered::new();
        // These may wait for a lock again and again, so they count for no statement.
        let mut failed = FuturesUnordered::new();
        loop {
            pace.has_backlog = self.has_backlog.load(Ordering::Relaxed);
            let requests = mailbox.queue.len();
            let next = |request: &Request| Next { rows: request.items.len(), queued_at: request.queued_at, requests };
            let begins_at = mailbox.queue.peek(next).and_then(|next| pace.begins_at(&next));
            if begins_at.is_some_and(|at| at <= Instant::now()) {
                let batch = take(mailbox, pace.room());
                let statement = pace.begin(batch.iter().map(|caller| caller.request.items.len()).sum());
                running.push(self.write(batch, statement));
                continue;
            }
            tokio::select! {
                Some(Ended { statement, took, failure }) = running.next() => {
                    pace.end(statement, took, Instant::now());
                    match failure {
                        None => mailbox.queue.note_completed(),
                        Some((batch, error)) => failed.push(self.isolate(batch, error)),
                    }
                }
                Some(()) = failed.next() => {}
                () = mailbox.filled.notified() => {}
                () = sleep_until(begins_at.unwrap_or_else(Instant::now)), if begins_at.is_some() => {}
            }
        }
    }

    /// The first try of a batch. It answers the callers if it succeeds.
    async fn write(&self, batch: Vec<Caller>, statement: Statement) -> Ended {
        let began = Instant::now();
        let stored = self.store(&batch).await;
        let took = began.elapsed();
        match stored {
            Ok(outcomes) => self.answer(batch, outcomes).await,
            Err(error) => return Ended { statement, took, failure: Some((batch, error)) },
        }
        Ended { statement, took, failure: None }
    }

    async fn store(&self, batch: &[Caller]) -> StoreResult<Vec<Submitted>> {
        let requests = batch.iter().map(|caller| &caller.request);
        let items: Vec<(&str, &NewSubmission)> =
            requests.flat_map(|request| request.items.iter().map(|item| (&*request.tenant, &**item))).collect();
        if items.is_empty() { Ok(Vec::new()) } else { within(self.limit, submit_all(&self.pool, &items)).await }
    }

    /// Tries each half of a failed batch again, until the error is that of one request or concerns all.
    async fn isolate(&self, mut batch: Vec<Caller>, error: StoreError) {
        if batch.len() <= 1 || error.is_outage() {
            return batch.into_iter().for_each(|caller| drop(caller.reply.send(Err(error.clone()))));
        }
        batch.retain(|caller| !caller.reply.is_closed());
        let second = batch.split_off(batch.len() / 2);
        let again = async |half: Vec<Caller>| match self.store(&half).await {
            Ok(outcomes) => self.answer(half, outcomes).await,
            Err(error) => Box::pin(self.isolate(half, error)).await,
        };
        tokio::join!(again(batch), again(second));
    }

    /// A repeated key is answered with the state that its submission has now. New submissions do not wait for that read.
    async fn answer(&self, batch: Vec<Caller>, outcomes: Vec<Submitted>) {
        let mut outcomes = outcomes.into_iter();
        let mut with_repeats = Vec::new();
        let mut repeated: Vec<Uuid> = Vec::new();
        for Waiting { request, reply } in batch {
            let own: Vec<Submitted> = outcomes.by_ref().take(request.items.len()).collect();
            let earlier: Vec<_> =
                own.iter().zip(&request.items).map(|(outcome, item)| earlier(outcome, item)).collect();
            if earlier.iter().all(Option::is_none) {
                drop(reply.send(Ok(own.into_iter().map(|submitted| Written { submitted, current: None }).collect())));
            } else {
                repeated.extend(earlier.iter().flatten());
                with_repeats.push((reply, own.into_iter().zip(earlier)));
            }
        }
        if repeated.is_empty() {
            return;
        }
        let states = within(self.limit, states(&self.pool, &repeated)).await;
        for (reply, own) in with_repeats {
            let written = states.as_ref().map_err(Clone::clone).map(|states| {
                let current = |id: Option<Uuid>| states.get(&id?).cloned();
                own.map(|(submitted, earlier)| Written { submitted, current: current(earlier) }).collect()
            });
            drop(reply.send(written));
        }
    }
}

/// The submission of an earlier request that this item repeats.
fn earlier(outcome: &Submitted, item: &NewSubmission) -> Option<Uuid> {
    match outcome {
        Submitted::Known(id) | Submitted::Shadow(id) if *id != item.id => Some(id.0),
        _ => None,
    }
}

/// Takes the next requests, from each tenant in turn. The first may have more than `rows_max` submissions.
fn take(mailbox: &Mailbox<Request, Vec<Written>>, rows_max: usize) -> Vec<Caller> {
    let mut batch: Vec<Caller> = Vec::new();
    let mut rows = 0;
    let mut bytes = 0;
    while let Some(caller) =
        mailbox.queue.pop_if(|request| rows == 0 || (rows + request.items.len() <= rows_max && bytes < BYTES_MAX))
    {
        rows += caller.request.items.len();
        bytes += caller.request.items.iter().map(|item| item.request.len()).sum::<usize>();
        batch.push(caller);
    }
    batch
}
