//! OwnEventPublisher: copies own events from the event log to their Redis stream.
//!
//! Boundary: a batch of a site's own events may or may not have reached Redis.
//! Takes: the events after the cursor that Redis stores beside the stream, as far as Redis has room for them.
//! Leaves: their entries and the new cursor, in one script call. PostgreSQL gets a copy of the position, so that
//! retention can count the events that expire while they wait.
//! If it dies here: any replica can continue from the cursor in Redis, because one script both appends the events and
//! moves the cursor. If Redis loses entries, the cursor goes back with them.
//! Poison: none; invalid events are quarantined before the log.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::kill_point::KillPoint;
use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Destination;
use judge_relay_protocol::redis_memory::EventRoom;
use judge_relay_store::events::event_log::LoggedEvent;
use judge_relay_store::events::own_events;
use judge_relay_stream::OwnEventOut;
use judge_relay_supervision::Progress;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "OwnEventPublisher";
/// The most events in one script call.
const BATCH: u16 = 200;
/// The most bytes of payloads in one script call. One payload can have 64 KiB.
const BATCH_BYTES: u64 = 512 << 10;
/// The pause while events are held back, during which EventTrimmer may make room.
const HELD_BACK_PAUSE: Duration = Duration::from_secs(1);

/// The actor.
pub struct OwnEventPublisher(pub Arc<Engine>);

impl Periodic for OwnEventPublisher {
    /// EventLogWriter wakes it. The interval only matters after a crash or a loss.
    const SCHEDULE: Schedule = Schedule::new(NAME, Duration::from_secs(10));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        pass(&self.0).await
    }
}

/// One pass.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    let (limit, age) = (engine.config.own_stream_bytes, engine.config.pace.events_age);
    if limit == 0 {
        own_events::note_copied(&engine.pool, None).await?;
        return Ok(Progress::Idle);
    }
    let cursor = engine.streams.own_cursor().await?;
    let first = own_events::logged(&engine.pool, cursor, age, 1).await?.pop();
    let copied_through = first.as_ref().map(|first| first.cursor().position - 1).or(cursor.map(|last| last.position));
    if copied_through.is_some() {
        own_events::note_copied(&engine.pool, copied_through).await?;
    }
    // Judging needs the same Redis.
    let is_full = first.is_some() && engine.streams.own_bytes().await? >= limit;
    METRICS.own_stream_full.set(is_full.into());
    anyhow::ensure!(
        !is_full,
        "the stream own-events is full, and events wait in the event log; trim it, raise \
         JUDGE_RELAY_OWN_STREAM_BYTES, or set that to 0 if nobody reads the stream"
    );
    let Some(first) = first else { return Ok(Progress::Idle) };
    let batch_bytes = match engine.streams.room_for(&Destination::OWN_EVENTS).await? {
        EventRoom::Unlimited => BATCH_BYTES,
        EventRoom::Batch(bytes) => bytes.min(BATCH_BYTES),
        EventRoom::HeldBack => return Ok(Progress::Little(HELD_BACK_PAUSE)),
    };
    // The first event's size suggests how many are worth reading.
    let count = u16::try_from(batch_bytes / payload_bytes(&first)).unwrap_or(BATCH).clamp(1, BATCH);
    let mut events = own_events::logged(&engine.pool, cursor, age, count).await?;
    events.truncate(fitting(&events, batch_bytes).max(1));
    KillPoint::OwnRead.pass();
    let appended = engine.streams.append_own(cursor, &events.iter().map(entry).collect::<Vec<_>>()).await;
    // If another replica was faster, that one continues.
    if !appended.inspect_err(|error| engine.health.redis_rejected(error))? {
        return Ok(Progress::Idle);
    }
    KillPoint::OwnAppended.pass();
    METRICS.outbox_published_total.with_label_values(&[Destination::OWN_EVENTS.as_str()]).inc_by(events.len() as u64);
    Ok(Progress::More)
}

fn payload_bytes(event: &LoggedEvent) -> u64 {
    event.payload.0.get().len() as u64
}

/// How many of the first events fit in this many bytes.
fn fitting(events: &[LoggedEvent], bytes: u64) -> usize {
    let remainders = events.iter().scan(bytes, |left, event| {
        *left = left.checked_sub(payload_bytes(event))?;
        Some(*left)
    });
    remainders.count()
}

/// The stream's entry for a row of the event log.
pub fn entry(event: &LoggedEvent) -> OwnEventOut<'_> {
    OwnEventOut {
        cursor: event.cursor(),
        id: event.id,
        tenant: &event.tenant,
        aggregate_type: &event.aggregate_type,
        aggregate_id: &event.aggregate_id,
        sequence: event.sequence,
        event_type: &event.event_type,
        schema_version: event.schema_version,
        occurred_ms: event.occurred_at.timestamp_millis(),
        payload: event.payload.0.get(),
    }
}
