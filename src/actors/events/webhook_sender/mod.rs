//! WebhookSender: delivers the events of the event log to the tenants' endpoints. It does not use Redis.
//!
//! Boundary: the request may or may not have reached the receiver.
//! Takes: new events, due deliveries and test events.
//! Leaves: a lease before each request, and the result after it.
//! If it dies here: the delivery's lease expires, and any replica can resend the event with the same ID.
//! Poison: an event that fails while others succeed is parked and retried hourly. Only its own aggregate waits for it.
//!
//! Any replica can serve an endpoint, and it leases deliveries while holding the endpoint's row lock. To keep a
//! submission's events in order, only one of its deliveries is leased at a time. An event stays in `event_log` for as
//! long as it has a delivery, even after the log's start has moved past it.

pub mod client;

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow};
use judge_relay_base::telemetry::METRICS;
use judge_relay_operations::common::shell;
use judge_relay_operations::events::payloads::{self, Event};
use judge_relay_protocol::webhook::TEST_EVENT;
use judge_relay_protocol::webhook::address::ByTenant;
use judge_relay_protocol::webhook::delivery::DeliveryDecision;
use judge_relay_store::events::event_log::{self, Payload};
use judge_relay_store::events::webhooks::sending::{self, Finished, Lease, Sender, SendingEndpoint, Step};
use judge_relay_supervision::{Progress, catch_item};
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::Instant;
use uuid::Uuid;

use self::client::{Client, Request};
use crate::actors::Engine;
use crate::actors::isolation::Suspended;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "WebhookSender";
/// The longest wait for work that does not wake this replica.
const POLL: Duration = Duration::from_secs(1);
/// The same while no endpoint exists.
const POLL_UNUSED: Duration = Duration::from_secs(3);
/// A lease outlasts the request's timeout by this: half to read the events, half to record the result.
const LEASE_MARGIN: Duration = Duration::from_secs(10);

/// The actor. Its passes use one database connection at a time, and never wait for a receiver.
pub struct WebhookSender {
    engine: Arc<Engine>,
    /// They don't share connections, because an address is only checked when a connection is made.
    clients: ByTenant<Rc<Client>>,
    /// Each ends with the id of its endpoint and its result.
    requests: JoinSet<(Uuid, Finished)>,
    /// The leases of `requests`.
    running: Vec<Uuid>,
    /// Results that are not recorded yet, by endpoint.
    finished: HashMap<Uuid, Vec<Finished>>,
    /// Without any endpoint, wake-ups before this time cause no query.
    unused_until: Instant,
    suspended: Suspended,
}

impl Periodic for WebhookSender {
    const SCHEDULE: Schedule = Schedule::new(NAME, Duration::from_millis(10));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        if self.engine.awaits_decision() {
            return Ok(Progress::Rest(POLL));
        }
        if let Some(rest) = self.unused_until.checked_duration_since(Instant::now()) {
            return Ok(Progress::Rest(rest));
        }
        let schedule = sending::schedule(&self.engine.pool).await?;
        if schedule.is_empty() {
            self.unused_until = Instant::now() + POLL_UNUSED;
        }
        while let Some(ended) = self.requests.try_join_next() {
            // The client catches a request's panic, so this one is the actor's.
            let (endpoint, finished) = ended.unwrap_or_else(|error| judge_relay_supervision::crash(error.to_string()));
            self.running.retain(|lease| *lease != finished.lease);
            self.finished.entry(endpoint).or_default().push(finished);
        }
        self.finished.retain(|endpoint, _| schedule.iter().any(|(id, _)| id == endpoint));

        let mut rest = POLL;
        let mut failure: Option<anyhow::Error> = None;
        for (endpoint, seconds) in schedule {
            if self.suspended.contains(endpoint) {
                continue;
            }
            let wait = seconds.map_or(POLL, |seconds| Duration::try_from_secs_f64(seconds).unwrap_or_default());
            if wait.is_zero() || self.finished.contains_key(&endpoint) {
                let caught = catch_item(self.step(endpoint)).await;
                let stepped = caught.unwrap_or_else(|panic| {
                    Err(anyhow!("webhook {endpoint}: {}", self.suspended.add(endpoint, &panic)))
                });
                failure = failure.or(stepped.err());
                rest = Duration::ZERO;
            }
            rest = rest.min(wait);
        }
        let failure = failure.inspect(|error| self.engine.errors.note(NAME, format_args!("{error:#}")));
        failure.map_or(Ok(if rest.is_zero() { Progress::Done } else { Progress::Rest(rest) }), Err)
    }
}

impl WebhookSender {
    /// An actor for this replica.
    pub fn new(engine: Arc<Engine>, tls: Arc<rustls::ClientConfig>) -> WebhookSender {
        let config = &engine.config;
        let clients = config.access.webhook_addresses.clone().map(|policy| {
            Rc::new(Client::new(policy, config.webhooks.timeout, Arc::clone(&tls), judge_relay_http_client::resolve))
        });
        let (requests, running, finished) = Default::default();
        WebhookSender {
            engine,
            clients,
            requests,
            running,
            finished,
            unused_until: Instant::now(),
            suspended: Suspended::default(),
        }
    }

    async fn step(&mut self, id: Uuid) -> anyhow::Result<()> {
        let (engine, began) = (Arc::clone(&self.engine), Instant::now());
        let (pool, config) = (&engine.pool, &engine.config.webhooks);
        let (timeout, lease) = (config.timeout, config.timeout + LEASE_MARGIN);
        let sender = Sender { instance: engine.instance, running: &self.running, timeout, lease, rules: &config.rules };
        let finished = self.finished.get(&id).map_or(&[][..], Vec::as_slice);
        let Some(step) = sending::step(pool, id, &sender, finished).await? else { return Ok(()) };
        self.finished.remove(&id);
        report(&step);

        let Step { endpoint, leased, .. } = step;
        let positions: Vec<i64> = leased.iter().filter_map(|lease| Some(lease.head.as_ref()?.position)).collect();
        let mut events = HashMap::new();
        if !positions.is_empty() {
            let logged = event_log::at(pool, &positions).await?;
            let found: Vec<i64> = logged.iter().map(|event| event.position).collect();
            let details = endpoint.details.then_some(engine.config.events.details_bytes);
            events.extend(found.into_iter().zip(payloads::render(pool, logged, details).await?));
        }
        anyhow::ensure!(
            began.elapsed() < LEASE_MARGIN / 2,
            "PostgreSQL is too slow to send webhooks within their leases"
        );
        for lease in leased {
            let event = match &lease.head {
                // Retention may have deleted the event since the step.
                Some(head) => events.remove(&head.position),
                None => Some(test_event(&endpoint, lease.event_id)?),
            };
            if let Some(event) = event {
                self.send(&endpoint, &lease, &event)?;
            }
        }
        Ok(())
    }

    /// Starts a request, whose end wakes the actor.
    fn send(&mut self, endpoint: &SendingEndpoint, lease: &Lease, event: &Event) -> anyhow::Result<()> {
        let (id, at, body) = (event.id.to_string(), endpoint.now, serde_json::to_vec(event)?);
        let signature = endpoint.secrets.sign(&id, at, &body).ok().context("a webhook secret is invalid; rotate it")?;
        let (url, credentials) = (endpoint.url.clone(), endpoint.credentials.clone());
        let request = Request { url, credentials, id, at, signature, body: body.into() };
        let (client, engine) = (Rc::clone(self.clients.of(&endpoint.tenant)), Arc::clone(&self.engine));
        let (endpoint, lease) = (endpoint.id, lease.id);
        self.running.push(lease);
        self.requests.spawn_local(async move {
            let (outcome, attempt) = client.send(&request).await;
            engine.addresses.webhooks.wake();
            (endpoint, Finished { lease, outcome, attempt })
        });
        Ok(())
    }
}

/// RetentionSweeper's work on webhooks: deletes one batch of deliveries and returns how many.
pub async fn sweep(engine: &Engine) -> anyhow::Result<usize> {
    let deleted = judge_relay_store::events::webhooks::retention::sweep(&engine.pool).await?;
    METRICS.rows_swept_total.with_label_values(&["webhook_deliveries"]).inc_by(deleted as u64);
    Ok(deleted)
}

fn test_event(endpoint: &SendingEndpoint, id: Uuid) -> serde_json::Result<Event> {
    Ok(Event {
        id,
        event_type: TEST_EVENT.to_owned(),
        timestamp: endpoint.now,
        tenant: endpoint.tenant.clone(),
        aggregate_type: "webhook".to_owned(),
        aggregate_id: endpoint.name.clone(),
        sequence: 0,
        schema_version: 1,
        data: Payload(serde_json::value::to_raw_value(&json!({ "endpoint": endpoint.name }))?),
        details: None,
        details_url: None,
    })
}

fn report(step: &Step) {
    let SendingEndpoint { tenant, name, .. } = &step.endpoint;
    for (event, decision) in &step.decisions {
        let outcome = match decision {
            DeliveryDecision::Delivered => "delivered",
            DeliveryDecision::Retry(_) => "failed",
            DeliveryDecision::Park(_) => {
                log::warn!(
                    tenant:% = tenant, webhook:% = name, event_id:% = event;
                    "webhook {name} of tenant {tenant:?} keeps rejecting event {event}: parked, retrying hourly; see `{}`",
                    shell::command_on("webhooks deliveries", name, tenant)
                );
                "parked"
            }
            DeliveryDecision::Disable => {
                log::warn!(
                    tenant:% = tenant, webhook:% = name, event_id:% = event;
                    "webhook {name} of tenant {tenant:?} responded with a 410 and is disabled; repair it, then run `{}`",
                    shell::command_on("webhooks enable", name, tenant)
                );
                "failed"
            }
        };
        METRICS.webhook_requests_total.with_label_values(&[outcome]).inc();
    }
}
