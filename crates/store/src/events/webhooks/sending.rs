//! One step of an endpoint, in one transaction: record finished requests, copy new events, lease the next deliveries.
//!
//! Any replica may take the next step. A result counts only while its lease is still in the endpoint's row.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::states::DeliveryState;
use judge_relay_protocol::webhook::delivery::{
    DeliveryDecision, DeliveryOutcome, DeliveryRules, EndpointHealth, HeadSelection, RequestStart, Tries,
};
use judge_relay_protocol::webhook::pace::{Pace, PaceSample};
use judge_relay_protocol::webhook::secrets::Secrets;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{WebhookAttempt, decode, set_heads_due};
use crate::db::sql::{json_row, sql, sql_file};
use crate::delivery::instances::DEAD_AFTER_SECONDS;
use crate::{Pool, StoreResult};

/// While requests are in flight, their leases are checked this often.
const LEASE_CHECK: Duration = Duration::from_secs(2);

/// The replica that takes a step.
pub struct Sender<'a> {
    /// Its id in `instances`.
    pub instance: Uuid,
    /// The leases whose requests it is running. It has lost its others, in a crash of the actor or a failed step.
    pub running: &'a [Uuid],
    /// The longest time for one request.
    pub timeout: Duration,
    /// How long a new lease lasts.
    pub lease: Duration,
    /// The settings of the retries.
    pub rules: &'a DeliveryRules,
}

/// A finished request.
pub struct Finished {
    pub lease: Uuid,
    /// How it ended.
    pub outcome: DeliveryOutcome,
    /// The same for people.
    pub attempt: WebhookAttempt,
}

/// What a step has done.
pub struct Step {
    /// The endpoint afterwards.
    pub endpoint: SendingEndpoint,
    /// What became of the finished requests, by event id.
    pub decisions: Vec<(Uuid, DeliveryDecision)>,
    /// The requests to send.
    pub leased: Vec<Lease>,
}

json_row! {
    /// An endpoint as the sender needs it.
    #[derive(Deserialize)]
    pub struct SendingEndpoint {
        pub id: Uuid,
        pub tenant: String,
        pub name: String,
        /// Its URL, without a user or password.
        pub url: String,
        /// What follows `Basic` in the `Authorization` header.
        pub credentials: Option<String>,
        /// Does it get complete verdicts?
        pub details: bool,
        pub secrets: Secrets,
        /// The database's time at the start of the step.
        pub now: DateTime<Utc>,
        event_types: Vec<String>,
        position: i64,
        health: EndpointHealth,
        pace: Pace,
        concurrency_max: Option<u32>,
        leases: Vec<Lease>,
        disabled_reason: Option<String>,
        last_attempt: Option<Value>,
        test_id: Option<Uuid>,
        test_result: Option<Value>,
        live_replicas: Vec<Uuid>,
    }
}

/// The right to send one request.
#[derive(Clone, Serialize, Deserialize)]
pub struct Lease {
    /// New for each request.
    pub id: Uuid,
    /// The same for each request of an event.
    pub event_id: Uuid,
    /// The delivery; none for a test event.
    pub head: Option<DeliveryHead>,
    owner: Uuid,
    until: DateTime<Utc>,
    start: RequestStart,
    /// The endpoint's requests when this one began, including itself but not the retry of a parked delivery.
    #[serde(default)]
    in_flight: u32,
}

/// A delivery that may be sent: the first pending one of an aggregate, or a parked one.
#[derive(Clone, Serialize, Deserialize)]
pub struct DeliveryHead {
    /// Its event's position in the log.
    pub position: i64,
    event_id: Uuid,
    aggregate_type: String,
    aggregate_id: String,
    parked_until: Option<DateTime<Utc>>,
    #[serde(flatten)]
    tries: Tries,
}

/// Every endpoint with the seconds until its next step; none if it waits for an event.
pub async fn schedule(pool: &Pool) -> StoreResult<Vec<(Uuid, Option<f64>)>> {
    Ok(sql_file!("schedule.sql").load(&mut pool.get().await?).await?)
}

/// Takes one step. `None`: the endpoint is locked or deleted, and nothing was recorded.
pub async fn step(pool: &Pool, id: Uuid, sender: &Sender<'_>, finished: &[Finished]) -> StoreResult<Option<Step>> {
    pool.get().await?.transaction(async |connection| step_in(connection, id, sender, finished).await).await
}

async fn step_in(
    connection: &mut AsyncPgConnection,
    id: Uuid,
    sender: &Sender<'_>,
    finished: &[Finished],
) -> StoreResult<Option<Step>> {
    let lock = sql_file!("lock.sql", id, dead_after_seconds = DEAD_AFTER_SECONDS);
    let Some(row) = lock.load::<Value>(connection).await?.pop() else { return Ok(None) };
    let mut step = Step { endpoint: decode(row)?, decisions: Vec::new(), leased: Vec::new() };
    let mut changed = step.record(connection, sender, finished).await?;
    changed.extend(step.endpoint.copy_events(connection).await?);
    set_heads_due(connection, id, &changed, true).await?;
    step.endpoint.drop_lost_leases(sender);
    let max = step.endpoint.concurrency_max.unwrap_or(u32::MAX).min(sender.rules.concurrency as u32);
    // A parked retry may hang, so it doesn't take a place within the pace's limit, only within the configured one.
    let room = max.saturating_sub(step.endpoint.is_retrying_parked().into());
    let concurrency = step.endpoint.pace.concurrency(max, step.endpoint.in_flight()).min(room);
    let rules = DeliveryRules { concurrency: concurrency as usize, ..*sender.rules };
    let next_due = match step.endpoint.disabled_reason {
        None => step.lease_deliveries(connection, &Sender { rules: &rules, ..*sender }).await?,
        Some(_) => None,
    };
    let SendingEndpoint { test_id, test_result, leases, .. } = &step.endpoint;
    if let Some(test) = test_id.filter(|_| test_result.is_none() && leases.iter().all(|lease| lease.head.is_some())) {
        step.lease(sender, test, None);
    }
    step.endpoint.save(connection, next_due).await?;
    Ok(Some(step))
}

impl Step {
    /// Returns the positions of the deliveries that it changed.
    async fn record(
        &mut self,
        connection: &mut AsyncPgConnection,
        sender: &Sender<'_>,
        finished: &[Finished],
    ) -> StoreResult<Vec<i64>> {
        let (endpoint, mut rows, mut positions) = (&mut self.endpoint, Vec::new(), Vec::new());
        for Finished { lease, outcome, attempt } in finished {
            let Some(lease) = endpoint.leases.extract_if(.., |held| held.id == *lease).next() else { continue };
            let Some(DeliveryHead { position, parked_until, mut tries, .. }) = lease.head else {
                if endpoint.test_id == Some(lease.event_id) {
                    endpoint.test_result = Some(json!(attempt));
                }
                continue;
            };
            let (duration, is_retry) = (Duration::from_millis(attempt.duration_ms), tries.requests > 0);
            let sample = PaceSample { outcome: *outcome, duration, in_flight: lease.in_flight, is_retry };
            let random = judge_relay_base::jitter::fraction();
            let (health, now) = (&mut endpoint.health, endpoint.now);
            let (old_state, decision) = match parked_until {
                Some(_) => (DeliveryState::Parked, health.record_parked(&mut tries, *outcome, now, random)),
                None => (
                    DeliveryState::Pending,
                    health.record(sender.rules, &mut tries, lease.start, *outcome, now, random),
                ),
            };
            if parked_until.is_none() || decision == DeliveryDecision::Delivered {
                endpoint.pace.record(sample, sender.timeout, now);
            }
            let (state, due_at) = match decision {
                DeliveryDecision::Delivered => (DeliveryState::Delivered, None),
                DeliveryDecision::Park(until) => (DeliveryState::Parked, Some(until)),
                DeliveryDecision::Retry(at) => (old_state, Some(at)),
                DeliveryDecision::Disable => {
                    endpoint.disabled_reason.get_or_insert_with(|| "gone".to_owned());
                    (old_state, Some(now))
                }
            };
            rows.push(json!({
                "position": position, "old_state": old_state.as_str(), "state": state.as_str(), "due_at": due_at,
                "attempt": attempt,
                "requests": tries.requests, "attempts_used": tries.attempts_used, "successes_seen": tries.successes_seen,
            }));
            positions.push(position);
            endpoint.last_attempt = Some(json!(attempt));
            self.decisions.push((lease.event_id, decision));
        }
        if !rows.is_empty() {
            let record = sql_file!("record.sql", endpoint = endpoint.id, rows = Value::Array(rows));
            record.execute(connection).await?;
        }
        Ok(positions)
    }

    /// Returns when more will be due, unless that depends on a request in flight.
    async fn lease_deliveries(
        &mut self,
        connection: &mut AsyncPgConnection,
        sender: &Sender<'_>,
    ) -> StoreResult<Option<DateTime<Utc>>> {
        let endpoint = &self.endpoint;
        let next_start = endpoint.pace.wait_until(endpoint.now);
        let (wanted, heads) = match endpoint.health.select(sender.rules, endpoint.in_flight() as usize, endpoint.now) {
            HeadSelection::Wait(until) => return Ok(Some(until)),
            _ if next_start.is_some() => return Ok(next_start),
            HeadSelection::Due(0) => return Ok(None),
            HeadSelection::Due(limit) => (limit, endpoint.heads(connection, limit, false).await?),
            HeadSelection::Oldest => (1, endpoint.heads(connection, 1, true).await?),
            HeadSelection::LeastTried { untried_only } => {
                let leases = json!(endpoint.leases);
                let query = sql_file!("least_tried.sql", endpoint = endpoint.id, untried_only, leases);
                let found: Vec<Value> = query.load(connection).await?;
                (1, if found.is_empty() { endpoint.heads(connection, 1, true).await? } else { found })
            }
        };
        for head in heads {
            let head: DeliveryHead = decode(head)?;
            self.lease(sender, head.event_id, Some(head));
        }
        if self.leased.len() == wanted {
            return Ok(self.endpoint.pace.wait_until(self.endpoint.now));
        }
        let in_flight = self.endpoint.leases.iter().filter_map(|lease| Some(lease.head.as_ref()?.position));
        let statement = sql!(
            "select min(due_at) filter (where due_at > {now}), count(*) from webhook_deliveries
             where endpoint_id = {endpoint} and due_at is not null and position <> all({in_flight})",
            endpoint = self.endpoint.id,
            now = self.endpoint.now,
            in_flight = in_flight.collect::<Vec<_>>()
        );
        let (next_due, waiting): (Option<DateTime<Utc>>, i64) = statement.get_result(connection).await?;
        if waiting == 0 && self.endpoint.leases.is_empty() {
            // An endpoint that has nothing left to receive isn't failing.
            self.endpoint.health.reset();
        }
        let parked_due = self.lease_parked(connection, sender).await?;
        Ok(next_due.into_iter().chain(parked_due).min())
    }

    /// Parked deliveries use room that the pending ones have left, and go one at a time, so that they can't crowd
    /// those out. Returns when the next one will be due, unless that depends on a request in flight or a probe.
    async fn lease_parked(
        &mut self,
        connection: &mut AsyncPgConnection,
        sender: &Sender<'_>,
    ) -> StoreResult<Option<DateTime<Utc>>> {
        let SendingEndpoint { id, health, leases, now, .. } = &self.endpoint;
        if health.probe_at.is_some() || self.endpoint.is_retrying_parked() {
            return Ok(None);
        }
        let query = sql_file!("next_parked.sql", endpoint = *id, leases = json!(leases));
        let Some(row) = query.load::<Value>(connection).await?.pop() else { return Ok(None) };
        let parked: DeliveryHead = decode(row)?;
        let due_at = parked.parked_until.max(health.parked_paused_until);
        if due_at > Some(*now) {
            return Ok(due_at);
        }
        self.lease(sender, parked.event_id, Some(parked));
        Ok(None)
    }

    fn lease(&mut self, sender: &Sender<'_>, event_id: Uuid, head: Option<DeliveryHead>) {
        let position = head.as_ref().map_or(0, |head| head.position);
        let (until, start) = (self.endpoint.now + sender.lease, self.endpoint.health.start(position));
        let in_flight = self.endpoint.in_flight() + 1;
        let lease = Lease { id: Uuid::new_v4(), event_id, head, owner: sender.instance, until, start, in_flight };
        let SendingEndpoint { health, pace, now, .. } = &mut self.endpoint;
        match lease.head.as_ref().map(|head| head.parked_until) {
            // Only the other parked deliveries wait for the gap after a parked one.
            Some(Some(_)) => health.parked_paused_until = pace.gap_end(*now),
            Some(None) => pace.start(*now),
            None => {}
        }
        self.endpoint.leases.push(lease.clone());
        self.leased.push(lease);
    }
}

impl SendingEndpoint {
    fn is_retrying_parked(&self) -> bool {
        self.leases.iter().filter_map(|lease| lease.head.as_ref()).any(|head| head.parked_until.is_some())
    }

    /// The requests in flight, apart from the retry of a parked delivery.
    fn in_flight(&self) -> u32 {
        self.leases.len() as u32 - u32::from(self.is_retrying_parked())
    }

    /// A disabled endpoint gets deliveries too, so that its backlog and its losses can be seen.
    async fn copy_events(&mut self, connection: &mut AsyncPgConnection) -> StoreResult<Vec<i64>> {
        let statement = sql_file!(
            "copy.sql",
            endpoint = self.id,
            tenant = &self.tenant,
            position = self.position,
            event_types = &self.event_types
        );
        let (position, copied) = statement.get_result::<(i64, Vec<i64>)>(connection).await?;
        self.position = position;
        Ok(copied)
    }

    fn drop_lost_leases(&mut self, sender: &Sender<'_>) {
        self.leases.retain(|lease| {
            if lease.owner == sender.instance {
                sender.running.contains(&lease.id)
            } else {
                lease.until > self.now && self.live_replicas.contains(&lease.owner)
            }
        });
    }

    async fn heads(&self, connection: &mut AsyncPgConnection, limit: usize, is_probe: bool) -> StoreResult<Vec<Value>> {
        let statement =
            sql_file!("heads.sql", endpoint = self.id, limit = limit as i64, is_probe, leases = json!(self.leases));
        Ok(statement.load(connection).await?)
    }

    async fn save(&self, connection: &mut AsyncPgConnection, next_due: Option<DateTime<Utc>>) -> StoreResult<()> {
        let lease_check = (!self.leases.is_empty()).then(|| self.now + LEASE_CHECK);
        let statement = sql!(
            "update webhook_endpoints
             set position = {position}, health = {health}, leases = {leases}, next_step_at = {next_step_at},
                 disabled_reason = {disabled_reason}, last_attempt = {last_attempt}, test_result = {test_result},
                 pace = {pace}
             where id = {id}",
            id = self.id,
            position = self.position,
            health = json!(self.health),
            leases = json!(self.leases),
            next_step_at = next_due.into_iter().chain(lease_check).min(),
            disabled_reason = &self.disabled_reason,
            last_attempt = &self.last_attempt,
            test_result = &self.test_result,
            pace = json!(self.pace)
        );
        statement.execute(connection).await?;
        Ok(())
    }
}
