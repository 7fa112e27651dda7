//! EventTrimmer: deletes the oldest events early when Redis nears its memory limit, so that jobs and results have room.
//! It first recreates the consumer groups that Redis has lost, because only a group protects its events.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: the oldest entries of `events` and `own-events` that every consumer group has acknowledged.
//! Leaves: those entries deleted, and the ID of the last one beside each stream, in one script call. The groups' names
//! are kept in `consumer_groups`.
//! If it dies here: the next pass measures the memory again.
//! Poison: none.
//!
//! A single script checks that every consumer group has acknowledged the entries, deletes them and records the ID of
//! the last one. Reconciler uses this ID to tell trimmed events from lost ones.
//!
//! After Redis restarts or fails over, the trimmer leaves recent events alone until Reconciler has finished comparing
//! them. Otherwise, the ID could move past events that really were lost.
//!
//! To recreate lost groups, the trimmer keeps their names in PostgreSQL and marks each of them in Redis. If a group is
//! missing but its mark isn't, an operator has deleted it.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::Destination;
use judge_relay_protocol::redis_memory::Memory;
use judge_relay_store::StoreResult;
use judge_relay_store::recovery::{consumer_groups, redis_history, stream_losses};
use judge_relay_stream::EVENT_STREAMS;
use judge_relay_supervision::Progress;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "EventTrimmer";
/// The interval while Redis has a limit. The reserve has to last this long.
const EVERY: Duration = Duration::from_secs(1);
/// The interval while it has none.
const EVERY_IDLE: Duration = Duration::from_secs(10);
/// The most batches in one pass.
const BATCHES_MAX: usize = 200;

/// The actor.
pub struct EventTrimmer(pub Arc<Engine>);

impl Periodic for EventTrimmer {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        pass(&self.0).await
    }
}

/// One pass.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    let mut memory = engine.streams.memory().await?;
    if memory == Memory::Unlimited {
        METRICS.group_fills_redis.reset();
        return restore_groups(engine).await.map(|()| Progress::Idle);
    }
    let mut progress = Progress::Done;
    // Read first, so that no entry goes that arrives after the groups were checked, or after a failover in this pass.
    let now_ms = engine.streams.now_ms().await?;
    // Trimming must continue while PostgreSQL is down, so this error is returned last.
    let restored = restore_groups(engine).await;
    if engine.streams.needs_trimming(memory).await? {
        let newest_ms = newest_that_may_go(engine, now_ms, restored.is_ok()).await?;
        progress = trim(engine, &newest_ms, &mut memory).await?;
    }
    let groups = engine.streams.blocking_groups(memory).await?;
    METRICS.group_fills_redis.reset();
    for group in groups {
        METRICS.group_fills_redis.with_label_values(&[&group.label()]).set(1);
    }
    restored.map(|()| progress)
}

/// Recreates the groups that Redis has lost, and records those that were created or deleted since the last pass.
async fn restore_groups(engine: &Engine) -> anyhow::Result<()> {
    if engine.awaits_decision() {
        // Nobody would read the original's groups in a copy.
        return Ok(());
    }
    for stream in EVENT_STREAMS {
        let known = consumer_groups::list(&engine.pool, stream).await?;
        let groups = engine.streams.restore_groups(stream, &known).await?;
        for name in &groups.recreated {
            log::warn!("{NAME}: recreated the consumer group {stream}/{}, which Redis had lost", name.escape_ascii());
        }
        for name in groups.all.difference(&known) {
            consumer_groups::remember(&engine.pool, stream, name).await?;
        }
        for name in known.difference(&groups.all) {
            consumer_groups::forget(&engine.pool, stream, name).await?;
        }
    }
    Ok(())
}

/// Trims until there is enough memory or nothing else may go, and keeps `memory` up to date.
async fn trim(engine: &Engine, newest_ms: &[(Destination, u64)], memory: &mut Memory) -> anyhow::Result<Progress> {
    let mut entries_left = memory.entries_to_trim_min(engine.streams.lengths(EVENT_STREAMS).await?.iter().sum());
    for _ in 0..BATCHES_MAX {
        let counts = engine.streams.trim_early(newest_ms, *memory).await?;
        for ((stream, _), count) in newest_ms.iter().zip(&counts) {
            METRICS.events_trimmed_total.with_label_values(&[stream.as_str()]).inc_by(*count as u64);
        }
        let trimmed: usize = counts.iter().sum();
        entries_left = entries_left.saturating_sub(trimmed);
        *memory = engine.streams.memory().await?;
        if trimmed == 0 || (entries_left == 0 && !engine.streams.needs_trimming(*memory).await?) {
            return Ok(Progress::Done);
        }
    }
    Ok(Progress::More)
}

/// The time of the newest entry that may go from each stream. Recent entries stay while a lost group may still need them.
/// And the Reconciler doesn't resend events that are older than the last trimmed one. So after a restart or failover,
/// recent events stay until it has found those that Redis lost.
async fn newest_that_may_go(engine: &Engine, now_ms: u64, has_groups: bool) -> anyhow::Result<[(Destination, u64); 2]> {
    let history = engine.streams.history().await?;
    // While PostgreSQL is down, a failover can't be ruled out, so recent events stay. Older ones still make room.
    let is_compared = has_groups && is_compared(engine, history).await.unwrap_or(false);
    let recent_ms = now_ms.saturating_sub(engine.config.pace.events_resend.as_millis().try_into()?);
    let events_ms = if is_compared { now_ms } else { recent_ms };
    let own_events_ms = if has_groups { now_ms } else { recent_ms };
    Ok([(Destination::EVENTS, events_ms), (Destination::OWN_EVENTS, own_events_ms)])
}

/// Whether the Reconciler knows this master and has no events left to compare with its stream.
async fn is_compared(engine: &Engine, history: Option<String>) -> StoreResult<bool> {
    if history.is_some() && history != redis_history::current(&engine.pool).await? {
        return Ok(false);
    }
    Ok(stream_losses::open(&engine.pool).await?.iter().all(|loss| loss.stream != Destination::EVENTS.as_str()))
}
