//! Events that Redis has lost: with their stream, by a restart or failover, or on a second master.

use std::time::Duration;

use judge_relay_protocol::Destination;
use judge_relay_store::db::clock;
use judge_relay_store::recovery::lost_events::{self, PublishedEvent};
use judge_relay_store::recovery::redis_history::{self, Seen};
use judge_relay_store::recovery::stream_losses::{self, Loss};

use super::{Engine, NAME, PAGE, PAGES_MAX, TRANSIT_TIME, found};

/// Events that one statement makes due again.
const AT_ONCE: i32 = 2_000;
/// An event may have been appended before its stream was lost and marked this long after.
const LATE_MARK: Duration = Duration::from_secs(20);
/// The polling interval while a mark is being written.
const MARK: Duration = Duration::from_millis(5);

/// Whether this replica is connected to the current master.
pub(super) async fn is_current_master(engine: &Engine, history: Option<&str>) -> anyhow::Result<bool> {
    let Some(history) = history else { return Ok(true) };
    let seen = redis_history::note(&engine.pool, history, engine.config.pace.events_resend).await?;
    if seen == Seen::New {
        log::warn!("{NAME}: Redis has restarted or has a new master; the newest events are compared with their stream");
    }
    Ok(seen != Seen::Replaced)
}

/// Schedules a comparison of all recent events with the stream.
pub(super) async fn schedule_comparison(engine: &Engine) -> anyhow::Result<()> {
    lost_events::rewind_mark(&engine.pool, engine.config.pace.events_resend).await?;
    stream_losses::record(&engine.pool, Destination::EVENTS.as_str(), "stream").await?;
    Ok(())
}

/// Notices a stream that was deleted and then created by a consumer (`MKSTREAM`): it lacks the oldest event up to `age`,
/// although nothing was removed from it. Entries that were trimmed or deleted on purpose are not restored.
pub(super) async fn check_stream(engine: &Engine, age: Duration, history: Option<&str>) -> anyhow::Result<()> {
    let Some(oldest) = lost_events::oldest(&engine.pool, age).await? else {
        return Ok(());
    };
    let present =
        engine.streams.present(&Destination::EVENTS, &[(&*oldest.stream_id, oldest.event_id)], history).await?;
    if present == [false] && engine.streams.events_are_untrimmed().await? {
        schedule_comparison(engine).await?;
    }
    Ok(())
}

/// The stream is missing: all recent events are due again.
pub(super) async fn requeue_all(engine: &Engine) -> anyhow::Result<()> {
    let window = engine.config.pace.events_resend;
    lost_events::rewind_mark(&engine.pool, window).await?;
    // Another replica may do the same and finish first. What is published after that must not be sent once more.
    let is_missing = async || anyhow::Ok(engine.streams.missing(&Destination::EVENTS).await?.is_some());
    while is_missing().await? && lost_events::end_leases(&engine.pool).await? > 0 {
        tokio::time::sleep(MARK).await;
    }
    let missing_at = clock::now(&engine.pool).await?;
    if !is_missing().await? {
        return Ok(());
    }
    let mut due = 0;
    loop {
        match lost_events::requeue_all(&engine.pool, window, missing_at, AT_ONCE).await? {
            0 => break,
            sent_again => due += sent_again,
        }
    }
    found("events", due);
    if due > 0 {
        log::warn!("{NAME}: {due} events are sent again");
    }
    Ok(())
}

/// Compares the events that were published before the loss, or marked soon after it, with their stream; continues where the last
/// pass stopped.
pub(super) async fn compare(engine: &Engine, loss: &Loss, history: Option<&str>) -> anyhow::Result<()> {
    let (mut due, mut from) = (0, None);
    let until = loss.found_at + LATE_MARK / 2;
    let mut is_done = false;
    for _ in 0..PAGES_MAX {
        let sent = lost_events::published(&engine.pool, from, until, PAGE).await?;
        let Some(newest) = sent.last().map(|sent| sent.published_at) else {
            is_done = true;
            break;
        };
        let ids: Vec<_> = sent.iter().map(|sent| (&*sent.stream_id, sent.event_id)).collect();
        let present = engine.streams.present(&Destination::EVENTS, &ids, history).await?;
        // Read last, so that it includes whatever EventTrimmer deleted before the lookup.
        let trimmed = engine.streams.trimmed(&Destination::EVENTS).await?;
        let absent: Vec<&PublishedEvent> = (sent.iter().zip(present))
            .filter(|(sent, present)| !present && !trimmed.is_some_and(|trimmed| trimmed.covers(&sent.stream_id)))
            .map(|(sent, _)| sent)
            .collect();
        if !absent.is_empty() {
            due += lost_events::requeue(&engine.pool, &absent).await?;
        }
        lost_events::advance_mark(&engine.pool, newest, TRANSIT_TIME).await?;
        from = Some(newest);
        if sent.len() < usize::try_from(PAGE).unwrap_or(usize::MAX) {
            is_done = true;
            break;
        }
    }
    found("events", due);
    if due > 0 {
        log::warn!("{NAME}: {due} events are not in their stream and are sent again");
    }
    // An unfinished comparison must not close the loss, however old the loss is.
    stream_losses::repaired(&engine.pool, loss, due, if is_done { LATE_MARK } else { Duration::MAX }).await?;
    Ok(())
}
