//! Requests that wait for a change. They hold no database connection: one task per replica polls for all of them, with one query.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actix_web::{HttpRequest, web};
use judge_relay_base::telemetry::METRICS;
use judge_relay_config::EventsConfig;
use judge_relay_protocol::callback_url::CallbackKeys;
use judge_relay_protocol::cursor::Cursor;
use judge_relay_store::delivery::live_status::{self, LiveStatus, Polled};
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use uuid::Uuid;

use super::limits::departures::{ConnectionId, Departures};
use super::limits::read_queue::ReadQueue;
use super::{Api, ApiError};

/// The largest value of the parameter `wait`.
pub(super) const SECONDS_MAX: u16 = 60;
/// Between two polls, unless this replica logs events earlier.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// Each submission in a poll delays the next one by this, which bounds the polls' share of the database's time.
const PAUSE_PER_SUBMISSION: Duration = Duration::from_micros(200);
/// Keeps one signed URL from using up the places of its tenant.
const STREAMS_PER_SUBMISSION: usize = 100;

/// What the feed and the live status need.
pub struct EventOptions {
    /// Their settings.
    pub config: EventsConfig,
    /// Sign the URLs for browsers.
    pub keys: CallbackKeys,
    /// Notified when this replica has logged events, or ended a run.
    pub logged: Arc<Notify>,
}

/// The open waits of one replica.
pub(super) struct Waits {
    state: Mutex<State>,
    pub(super) departures: Departures,
    /// For pages of the feed, and runs that have ended.
    pub(super) reads: ReadQueue,
}

#[derive(Default)]
struct State {
    places: HashMap<Quota, usize>,
    /// Those that the next poll takes.
    waiters: Vec<Waiter>,
    poller: Option<JoinHandle<()>>,
}

impl Waits {
    pub(super) fn new(connections: usize) -> Waits {
        Waits { state: Mutex::default(), departures: Departures::default(), reads: ReadQueue::for_waits(connections) }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
enum Quota {
    Replica,
    Tenant(String),
    /// Half of a tenant's places, so that browsers cannot keep out its back end.
    TenantStreams(String),
    SubmissionStreams(Uuid),
}

impl Quota {
    /// The error of one more wait, if `taken` has reached the limit.
    fn refusal(&self, taken: usize, waits_max: usize) -> Option<ApiError> {
        let of_waits = |limit, what| (taken >= limit).then_some(ApiError::TooManyWaits(limit, what));
        match self {
            Quota::Replica => of_waits(waits_max, "open waits"),
            Quota::Tenant(_) => of_waits(waits_max / 2, "open waits per tenant"),
            Quota::TenantStreams(_) => of_waits(waits_max / 4, "live status streams per tenant"),
            Quota::SubmissionStreams(_) => {
                (taken >= STREAMS_PER_SUBMISSION).then_some(ApiError::TooManyStreams(STREAMS_PER_SUBMISSION))
            }
        }
    }
}

/// What a request has seen, and waits to change.
pub(super) enum Seen {
    /// A status, of which only the version matters.
    Version(LiveStatus),
    Status(LiveStatus),
    Log {
        tenant: String,
        cursor: Cursor,
    },
}

/// Why a wait has ended.
pub(super) enum Outcome {
    /// The new status; none if the submission was deleted.
    Status(Option<LiveStatus>),
    Events,
    TimedOut,
    /// The client has closed the connection, or its sending side.
    ClientLeft,
    Shutdown,
}

struct Waiter {
    seen: Seen,
    connection: Option<ConnectionId>,
    reply: oneshot::Sender<Outcome>,
}

/// The right to wait, until it is dropped.
pub(super) struct WaitPermit {
    api: web::Data<Api>,
    connection: Option<ConnectionId>,
    quotas: Vec<Quota>,
}

impl WaitPermit {
    /// A place for a long poll, or for a stream of this submission.
    pub(super) fn take(
        api: &web::Data<Api>,
        request: &HttpRequest,
        tenant: &str,
        stream: Option<Uuid>,
    ) -> Result<WaitPermit, ApiError> {
        let mut quotas = vec![Quota::Replica, Quota::Tenant(tenant.to_owned())];
        if let Some(submission) = stream {
            quotas.extend([Quota::TenantStreams(tenant.to_owned()), Quota::SubmissionStreams(submission)]);
        }
        let waits_max = api.events.config.waits_max;
        let mut state = api.waits.state();
        for quota in &quotas {
            if let Some(refusal) = state.places.get(quota).and_then(|taken| quota.refusal(*taken, waits_max)) {
                METRICS.http_limited_total.with_label_values(&["waits"]).inc();
                return Err(refusal);
            }
        }
        for quota in &quotas {
            *state.places.entry(quota.clone()).or_default() += 1;
        }
        METRICS.http_waits_open.inc();
        Ok(WaitPermit { api: api.clone(), connection: ConnectionId::of(request), quotas })
    }

    /// Waits until the database differs from what was seen.
    pub(super) async fn wait(&self, seen: Seen, deadline: Instant) -> Outcome {
        let (reply, changed) = oneshot::channel();
        {
            let mut state = self.api.waits.state();
            state.waiters.push(Waiter { seen, connection: self.connection, reply });
            if state.poller.as_ref().is_none_or(JoinHandle::is_finished) {
                #[expect(
                    clippy::disallowed_methods,
                    reason = "a panic ends the waits, and the next one starts the task again"
                )]
                let poller = actix_rt::spawn(poll_while_needed(self.api.clone()));
                state.poller = Some(poller);
            }
        }
        tokio::select! {
            biased;
            () = self.api.registry.drain_begins() => Outcome::Shutdown,
            outcome = changed => outcome.unwrap_or(Outcome::TimedOut),
            () = sleep_until(deadline) => Outcome::TimedOut,
        }
    }
}

impl Drop for WaitPermit {
    fn drop(&mut self) {
        let mut state = self.api.waits.state();
        for quota in self.quotas.drain(..) {
            if let Some(taken @ 2..) = state.places.remove(&quota) {
                state.places.insert(quota, taken - 1);
            }
        }
        METRICS.http_waits_open.dec();
    }
}

async fn poll_while_needed(api: web::Data<Api>) {
    let mut waiters: Vec<Waiter> = Vec::new();
    loop {
        timeout(POLL_EVERY, api.events.logged.notified()).await.unwrap_or_default();
        let closed = api.waits.departures.closed();
        // Taken before the query, so that its result is never older than what a waiter has seen.
        {
            let mut state = api.waits.state();
            waiters.append(&mut state.waiters);
            for waiter in waiters.extract_if(.., |waiter| waiter.connection.is_some_and(|id| closed.contains(&id))) {
                waiter.reply.send(Outcome::ClientLeft).ok();
            }
            waiters.retain(|waiter| !waiter.reply.is_closed());
            if waiters.is_empty() {
                state.poller = None;
                return;
            }
        }
        let (mut ids, mut tenants) = (BTreeSet::new(), BTreeSet::new());
        for waiter in &waiters {
            match &waiter.seen {
                Seen::Version(status) | Seen::Status(status) => ids.insert(status.id),
                Seen::Log { tenant, .. } => tenants.insert(tenant.as_str()),
            };
        }
        let (ids, tenants) = (Vec::from_iter(ids), Vec::from_iter(tenants));
        METRICS.http_wait_polls_total.inc();
        let polled = api.within_limit(live_status::poll(&api.lookup_pool, &ids, &tenants)).await;
        match polled {
            Ok(polled) => waiters = waiters.into_iter().filter_map(|waiter| waiter.unless_answered(&polled)).collect(),
            Err(error) => log::debug!("open waits continue without PostgreSQL: {error}"),
        }
        sleep(PAUSE_PER_SUBMISSION.mul_f64(ids.len() as f64)).await;
    }
}

impl Waiter {
    fn unless_answered(self, polled: &Polled) -> Option<Waiter> {
        let outcome = match &self.seen {
            Seen::Version(seen) => {
                let status = polled.statuses.get(&seen.id);
                (status.map(LiveStatus::version) != Some(seen.version())).then(|| Outcome::Status(status.cloned()))
            }
            Seen::Status(seen) => {
                let status = polled.statuses.get(&seen.id);
                (status != Some(seen)).then(|| Outcome::Status(status.cloned()))
            }
            // After a failover, a new event can have a lower position than the cursor.
            Seen::Log { tenant, cursor } => (polled.newest_events.get(tenant))
                .filter(|(position, logged_at)| *position > cursor.position || *logged_at > cursor.logged_at)
                .map(|_| Outcome::Events),
        };
        let Some(outcome) = outcome else { return Some(self) };
        // It fails only if the request has just ended.
        self.reply.send(outcome).ok();
        None
    }
}
