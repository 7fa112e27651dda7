//! StreamPublisher: appends leased rows to Redis and marks them as published. OutboxPoller chooses the rows.
//!
//! Boundary: the row was appended to Redis, but it isn't marked as published yet.
//! Takes: a `PublishBatch` of leased rows.
//! Leaves: stream entries, and `published_at` where the fence still matches.
//! If it dies here: the leases expire, and the rows are appended again. The deduplication key suppresses the copies. If
//! the key is lost, the unique index of live attempts still prevents a second attempt.
//! Drill: `kill-points` at `appended`.
//! Poison: a row that can never be published is quarantined. Only the later events of its submission wait for it.

use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Context, Handler, ResponseActFuture, Supervised, WrapFuture};
use judge_relay_base::kill_point::KillPoint;
use judge_relay_base::telemetry::METRICS;
use judge_relay_operations::delivery::health::Health;
use judge_relay_protocol::Destination;
use judge_relay_protocol::outgoing::unpublishable;
use judge_relay_store::Pool;
use judge_relay_store::delivery::outbox::{self, Leased, Published, Unpublished};
use judge_relay_store::recovery::redis_history;
use judge_relay_stream::{Appended, EventOut, StreamError, Streams};
use judge_relay_supervision::{CheckedPolicy, Escalation, PolicyError, catch_item};
use tokio::time::Instant;

use crate::actors::addresses::Address;
use crate::actors::errors::ActorErrors;
use crate::actors::{Engine, PublishBatch, PublishReport, Wake, policy};

/// The actor's name.
pub const NAME: &str = "StreamPublisher";
/// The delay before a row that Redis refused is due again. Recreating a missing stream takes about as long.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// The actor's supervision policy.
pub fn supervised() -> Result<CheckedPolicy, PolicyError> {
    policy(NAME, Escalation::EndProcess).checked()
}

/// Everything that the actor uses: stores, addresses, shared state and settings.
pub struct Resources {
    pool: Pool,
    streams: Streams,
    dispatcher: Address<Wake>,
    reconciler: Address<Wake>,
    health: Arc<Health>,
    errors: Arc<ActorErrors>,
    lease_margin: Duration,
    dedup_ttl: Duration,
}

impl Resources {
    /// The actor's part of the engine.
    pub fn of(engine: &Engine) -> Resources {
        Resources {
            pool: engine.pool.clone(),
            streams: engine.streams.clone(),
            dispatcher: engine.addresses.dispatcher.clone(),
            reconciler: engine.addresses.reconciler.clone(),
            health: Arc::clone(&engine.health),
            errors: Arc::clone(&engine.errors),
            lease_margin: engine.config.pace.lease_margin,
            dedup_ttl: engine.config.pace.dedup_ttl,
        }
    }
}

/// The actor.
pub struct StreamPublisher {
    resources: Arc<Resources>,
}

impl StreamPublisher {
    /// An actor for this process's streams.
    pub fn new(resources: Arc<Resources>) -> StreamPublisher {
        StreamPublisher { resources }
    }
}

impl Actor for StreamPublisher {
    type Context = Context<Self>;
}

impl Supervised for StreamPublisher {}

impl Handler<PublishBatch> for StreamPublisher {
    type Result = ResponseActFuture<Self, PublishReport>;

    fn handle(&mut self, batch: PublishBatch, _: &mut Self::Context) -> Self::Result {
        let resources = Arc::clone(&self.resources);
        let work = async move { publish(&resources, batch).await };
        Box::pin(work.into_actor(self))
    }
}

/// Publishes one batch: appends, marks, and releases the rows that failed.
pub async fn publish(resources: &Resources, batch: PublishBatch) -> PublishReport {
    for row in &batch.rows {
        METRICS.outbox_claimed_total.with_label_values(&[destination_kind(&row.destination)]).inc();
    }
    let is_late = batch.claimed_at.elapsed() + resources.lease_margin >= batch.lease;
    if is_late {
        // Another replica may have claimed these rows by now. Not sending them is harmless.
        METRICS.outbox_errors_total.with_label_values(&["late"]).inc();
        return PublishReport { outage: Some("the lease was about to end".to_owned()), ..PublishReport::default() };
    }
    let mut rows = Vec::with_capacity(batch.rows.len());
    let mut unpublished = Vec::new();
    for row in batch.rows {
        let checked = catch_item(async { unpublishable(row.destination.as_str(), &row.payload) }).await;
        match checked.unwrap_or_else(|panic| Some(format!("checking its payload {panic}"))) {
            Some(why) => {
                log::error!(
                    submission_id:% = row.aggregate_id, event_id:% = row.event_id;
                    "outbox event {} is quarantined: {why}",
                    row.event_id
                );
                unpublished.push(to_quarantine(&row, why));
            }
            None => rows.push(row),
        }
    }
    let entries: Vec<EventOut> = rows.iter().map(entry).collect();
    KillPoint::Claimed.pass();
    let appended = match append(resources, &entries).await {
        Ok(appended) => appended,
        Err(error) => {
            METRICS.outbox_errors_total.with_label_values(&["unavailable"]).inc();
            // The outcome of the append is unknown. Keep the lease; the rows are published again when it expires.
            return record_outcomes(resources, &[], &unpublished, batch.claimed_at, Some(error.to_string())).await;
        }
    };
    KillPoint::Appended.pass();
    if rows.iter().any(|row| row.destination != Destination::EVENTS) {
        // The dispatcher need not wait until the rows are marked as published.
        resources.dispatcher.wake();
    }
    let mut published = Vec::new();
    let mut is_stream_missing = false;
    let mut outage = None;
    for (row, outcome) in rows.iter().zip(appended) {
        match outcome {
            Appended::Now(stream_id) => published.push(count_published(row, stream_id)),
            Appended::Before(stream_id) => {
                METRICS.outbox_dedup_hits_total.inc();
                published.push(count_published(row, stream_id));
            }
            Appended::StreamMissing => {
                is_stream_missing = true;
                unpublished.push(to_retry(row, "its stream is missing".to_owned()));
            }
            Appended::Refused(why) => {
                METRICS.outbox_errors_total.with_label_values(&["refused"]).inc();
                resources.errors.note(NAME, format_args!("Redis refuses an entry: {why}"));
                resources.health.redis_rejected(&StreamError::of_reply(&why));
                // WRONGTYPE and ERR concern one stream. Other errors concern the server: it is full, read-only, or
                // without a disk.
                if !why.starts_with("WRONGTYPE") && !why.starts_with("ERR") {
                    outage.get_or_insert_with(|| format!("Redis takes no entries: {why}"));
                }
                unpublished.push(to_retry(row, why));
            }
        }
    }
    if is_stream_missing {
        resources.reconciler.wake();
    }
    record_outcomes(resources, &published, &unpublished, batch.claimed_at, outage).await
}

/// Appends the entries. A batch with a repeated event goes only to the current Redis master. A former master would lose
/// the event, and the service would have to repeat it once more.
async fn append(resources: &Resources, entries: &[EventOut]) -> anyhow::Result<Vec<Appended>> {
    let has_repeats = entries.iter().any(|entry| entry.replay > 0);
    let history = if has_repeats { redis_history::current(&resources.pool).await? } else { None };
    Ok(resources.streams.append_to(history.as_deref(), entries, resources.dedup_ttl).await?)
}

/// Records the outcomes. If that fails, the leases expire, and the rows are published again and deduplicated.
async fn record_outcomes(
    resources: &Resources,
    published: &[Published],
    unpublished: &[Unpublished],
    claimed_at: Instant,
    mut outage: Option<String>,
) -> PublishReport {
    let mut report = PublishReport::default();
    if !published.is_empty() {
        match outbox::mark_published(&resources.pool, published).await {
            Ok(marked) => {
                report.published = marked;
                METRICS.outbox_claim_lost_total.inc_by((published.len() - marked.min(published.len())) as u64);
                METRICS.outbox_publish_seconds.observe(claimed_at.elapsed().as_secs_f64());
            }
            Err(error) => outage = Some(error.to_string()),
        }
    }
    if !unpublished.is_empty() {
        match outbox::release(&resources.pool, unpublished, RETRY_AFTER).await {
            Ok(_) => {
                report.quarantined = unpublished.iter().filter(|row| row.is_poison).count();
                METRICS.outbox_quarantined_total.inc_by(report.quarantined as u64);
            }
            Err(error) => outage = Some(error.to_string()),
        }
    }
    report.outage = outage.inspect(|why| resources.errors.note(NAME, why));
    report
}

fn count_published(row: &Leased, stream_id: String) -> Published {
    METRICS.outbox_published_total.with_label_values(&[destination_kind(&row.destination)]).inc();
    Published { event_id: row.event_id, fence: row.fence, stream_id }
}

fn to_retry(row: &Leased, error: String) -> Unpublished {
    Unpublished { event_id: row.event_id, fence: row.fence, error, is_poison: false }
}

fn to_quarantine(row: &Leased, error: String) -> Unpublished {
    Unpublished { event_id: row.event_id, fence: row.fence, error, is_poison: true }
}

fn entry(row: &Leased) -> EventOut {
    EventOut {
        destination: row.destination.clone(),
        event_id: row.event_id,
        replay: row.replay,
        aggregate_id: row.aggregate_id,
        sequence: row.aggregate_sequence,
        generation: row.generation,
        event_type: row.event_type.clone(),
        schema_version: row.schema_version,
        cause: row.cause.clone(),
        occurred_ms: row.occurred_ms,
        payload: row.payload.to_string(),
    }
}

/// Maps all `judge:<lane>` destinations to one label value.
fn destination_kind(destination: &Destination) -> &'static str {
    if *destination == Destination::EVENTS { "events" } else { "judge" }
}
