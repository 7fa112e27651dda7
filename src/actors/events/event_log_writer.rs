//! EventLogWriter: appends committed events to the event log. It does not use Redis.
//!
//! Boundary: an event is committed, but it isn't in the log yet.
//! Takes: the rows of `event_log_queue`.
//! Leaves: their events in `event_log`, in the same durable transaction.
//! If it dies here: the event is still queued, because one durable transaction dequeues, numbers and appends it.
//! Poison: an event with an invalid payload waits for an operator, and so do its submission's later events.
//!
//! The feed, webhooks and Debezium all read from the log, so none of them depend on Redis.
//!
//! An advisory lock allows only one writer at a time, so positions become visible in order. The outbox itself can't
//! serve as the log, because a reader that followed a serial number would miss any row that committed after a higher
//! one.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::telemetry::METRICS;
use judge_relay_store::events::event_log::{self, feed};
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "EventLogWriter";
/// The most events in one transaction.
const BATCH: i32 = 2_000;
/// The pause after an append, during which wake-ups are ignored: a transaction costs as much as dozens of events.
const GATHER: Duration = Duration::from_millis(100);
/// The longest wait for events whose writer does not wake this actor.
const IDLE_MAX: Duration = Duration::from_millis(1_400);
/// The interval between two checks of the events that wait for a repair.
const CHECK_HELD_EVERY: Duration = Duration::from_secs(2);
/// The most expired events in one deletion.
const SWEEP_BATCH: i64 = 5_000;

/// The actor.
pub struct EventLogWriter {
    engine: Arc<Engine>,
    check_held_at: Instant,
}

impl EventLogWriter {
    /// An actor for this replica.
    pub fn new(engine: Arc<Engine>) -> EventLogWriter {
        EventLogWriter { engine, check_held_at: Instant::now() }
    }
}

impl Periodic for EventLogWriter {
    const SCHEDULE: Schedule = Schedule::new(NAME, IDLE_MAX);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let release_held = self.check_held_at <= Instant::now();
        if release_held {
            self.check_held_at = Instant::now() + CHECK_HELD_EVERY;
        }
        pass(&self.engine, release_held).await
    }
}

/// Appends one batch of queued events. With `release_held`, it also checks the events that wait for a repair.
pub async fn pass(engine: &Engine, release_held: bool) -> anyhow::Result<Progress> {
    let taken = event_log::append(&engine.pool, BATCH, release_held).await?;
    if taken > Some(0) {
        engine.logged.notify_one();
        engine.addresses.webhooks.wake();
        engine.addresses.own_events.wake();
    }
    Ok(match taken {
        Some(0) => Progress::Idle,
        Some(taken) if taken >= BATCH.into() => Progress::More,
        // `None` means that another replica is appending. That replica may not see the newest event, so this actor
        // tries again soon.
        Some(_) | None => Progress::Little(GATHER + engine.gathering.pause()),
    })
}

/// RetentionSweeper's work on the log: deletes one batch of expired events and returns how many.
pub async fn sweep(engine: &Engine) -> anyhow::Result<usize> {
    feed::forget_unused(&engine.pool).await?;
    let expired = event_log::expired(&engine.pool, engine.config.events.keep_days, SWEEP_BATCH).await?;
    let Some(positions) = expired else { return Ok(0) };
    let deleted = event_log::expire_through(&engine.pool, *positions.end()).await?;
    METRICS.rows_swept_total.with_label_values(&["event_log"]).inc_by(deleted as u64);
    Ok(deleted)
}
