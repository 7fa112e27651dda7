//! The drill `small-redis`: nobody reads the events, and Redis has room for only a tenth of them.

use std::time::Duration;

use super::context::{Context, body};
use crate::drill::environment::PREFIX;
use crate::drill::oracle::memory::MemoryMeter;

/// Just above the lease, which is the lower limit.
pub(super) const DEDUP_TTL_MS: &str = "11000";
/// The verdicts whose size is measured before Redis gets its limit.
const SAMPLE: usize = 200;
/// With less room, the buffers of Redis's connections would matter more than the events.
const ROOM_MIN: usize = 1_000_000;

pub(super) async fn unread_events(context: &Context<'_>) -> anyhow::Result<()> {
    let mut redis = MemoryMeter::connect(context.redis_url).await?;
    let (count, record) = (context.parameters.size.count, &context.record);
    judge(context, 0, SAMPLE).await?;
    let event_bytes = redis.bytes_of(&events_key()).await? / SAMPLE;
    record.figure("bytes of a verdict's event", event_bytes as f64, "");

    let room = ROOM_MIN.max(count / 10 * event_bytes);
    let limit = redis.leave_room(room).await?;
    let capacity = room / event_bytes;
    record
        .fault(&format!("Redis is limited to {limit} bytes, with room for the events of {capacity} verdicts"))
        .await?;

    // The deduplication keys of one round fit easily, and expire before the next round ends.
    let mut rounds = tokio::time::interval(Duration::from_millis(DEDUP_TTL_MS.parse()?));
    rounds.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    for done in (0..count).step_by(capacity / 2) {
        rounds.tick().await;
        judge(context, SAMPLE + done, (capacity / 2).min(count - done)).await?;
    }
    record.figure("times that the events would have filled Redis", count as f64 / capacity as f64, "");
    check(context, &mut redis, SAMPLE + count).await
}

/// Has `count` more submissions judged, and waits until their events are published.
async fn judge(context: &Context<'_>, judged: usize, count: usize) -> anyhow::Result<()> {
    context.submit((0..count).map(|number| body(&(number % 20).to_string(), "default", "accepted"))).await?;
    context.settle(judged + count, 0).await?;
    let waiting = "select 'event' from outbox_events where destination = 'events' and published_at is null limit 1";
    context.until("the last event", async || context.sql(waiting).await.ok().filter(Vec::is_empty)).await.map(drop)
}

/// Each verdict's event must have entered the stream exactly once, and the status must mention the trimming.
async fn check(context: &Context<'_>, redis: &mut MemoryMeter, verdicts: usize) -> anyhow::Result<()> {
    let record = &context.record;
    let added = redis.entries_added(&events_key()).await?;
    if added != verdicts {
        record.violation(format!("{added} events entered the stream for {verdicts} verdicts"));
    }
    for loss in context.sql("select stream from stream_losses").await? {
        record.violation(format!("the service believes that Redis lost entries of {loss}"));
    }
    let is_mentioned = async || {
        let status = context.client.get("/v1/status").await.ok()?;
        status["problems"].as_array()?.iter().any(|notice| notice["code"] == "events_trimmed").then_some(())
    };
    context.until("the notice events_trimmed", is_mentioned).await?;
    record.speed_at_most("writes that Redis rejected", redis.rejected_writes().await? as f64, 0.0, "");
    Ok(())
}

fn events_key() -> String {
    format!("{PREFIX}:events")
}
