//! Consumer groups that were far behind when Redis lost events. Recent events are resent at once, but older ones only
//! for these groups, and only as fast as Redis has room for them.

use std::time::Duration;

use chrono::TimeDelta;
use judge_relay_protocol::Destination;
use judge_relay_store::recovery::group_positions::{self, GroupPosition, LostPeriod, Reach, SeenPosition};
use judge_relay_store::recovery::lost_events::{self, PublishedEvent};
use judge_relay_store::recovery::stream_losses::Loss;

use super::{Engine, NAME, PAGE, PAGES_MAX, TRANSIT_TIME, found};

/// A position is stored again once it has moved this far.
const STEP: TimeDelta = TimeDelta::seconds(10);

/// Reads the positions that have moved. After a loss, a group looks as if it had caught up, so they're only valid if a
/// search for losses begins after this call and finds none.
pub(super) async fn moved(engine: &Engine, known: &[GroupPosition]) -> anyhow::Result<Vec<SeenPosition>> {
    if known.is_empty() {
        return Ok(Vec::new());
    }
    let groups = engine.streams.groups(&Destination::EVENTS).await?;
    let position = |known: &GroupPosition| {
        let group = groups.iter().find(|group| group.name == known.name)?;
        let until = known.read_at - group.unacknowledged_age.unwrap_or_default();
        let has_moved = known.acknowledged_until.is_none_or(|stored| (until - stored).abs() > STEP);
        let name = known.name.clone();
        let next_event = group.unacknowledged_event;
        let has_fallen_behind = next_event.is_some() && !known.is_behind;
        (has_moved || has_fallen_behind).then_some(SeenPosition { name, acknowledged_until: until, next_event })
    };
    Ok(known.iter().filter_map(position).collect())
}

/// Stores the positions, unless Redis has restarted since the search for losses read its `history`.
pub(super) async fn store(engine: &Engine, positions: &[SeenPosition], history: Option<&str>) -> anyhow::Result<()> {
    if !positions.is_empty() && engine.streams.history().await?.as_deref() == history {
        group_positions::store(&engine.pool, positions).await?;
    }
    Ok(())
}

/// Notes the period that each group needs. It overlaps a little with the recent events, so that nothing falls between.
pub(super) async fn note_loss(engine: &Engine, loss: &Loss) -> anyhow::Result<()> {
    let until = loss.found_at - engine.config.pace.events_resend + TRANSIT_TIME;
    let mut unknown_age = reach(engine).kept - TRANSIT_TIME;
    // Every group has acknowledged what was trimmed early.
    if let Some(trimmed) = engine.streams.trimmed(&Destination::EVENTS).await? {
        let age = Duration::from_millis(engine.streams.now_ms().await?.saturating_sub(trimmed.until.ms));
        unknown_age = unknown_age.min(age + TRANSIT_TIME);
    }
    Ok(group_positions::note_loss(&engine.pool, until, unknown_age).await?)
}

fn reach(engine: &Engine) -> Reach {
    let days = [engine.config.keep.history, engine.config.keep.submissions].into_iter().filter(|days| *days > 0).min();
    let stored = days.map(|days| Duration::from_hours(24) * days.unsigned_abs());
    Reach { kept: engine.config.pace.events_age.min(stored.unwrap_or(Duration::MAX)), stored }
}

/// The age up to which a group expects events to be in the stream. Those that await a resend are known to be missing.
pub(super) fn needed_age(engine: &Engine, known: &[GroupPosition]) -> Duration {
    // The margin keeps the event at a position within this age while time passes.
    let age = |group: &GroupPosition| Some((group.read_at - group.acknowledged_until?).to_std().ok()? + TRANSIT_TIME);
    let oldest = known.iter().filter_map(age).max().filter(|_| known.iter().all(|group| !group.awaits_resend));
    oldest.unwrap_or_default().min(reach(engine).kept - TRANSIT_TIME * 2).max(engine.config.pace.events_resend)
}

/// Whether the stream has events from both before and after the `age`. A restart loses only the newest entries, so it
/// hasn't lost any that are older, even if a group is that far behind.
async fn has_old_events(engine: &Engine, age: Duration, history: Option<&str>) -> anyhow::Result<bool> {
    let groups = engine.streams.groups(&Destination::EVENTS).await?;
    if groups.iter().all(|group| group.unacknowledged_age < Some(age - TRANSIT_TIME)) {
        return Ok(false);
    }
    let next = lost_events::oldest(&engine.pool, age).await?;
    let ids = Vec::from_iter(next.iter().map(|next| (&*next.stream_id, next.event_id)));
    Ok(!engine.streams.present(&Destination::EVENTS, &ids, history).await?.contains(&false))
}

/// Compares the next part of the lost period with the stream, and makes as many missing events due as Redis has room
/// for. Returns false if the rest is waiting for room.
pub(super) async fn resend(engine: &Engine, history: Option<&str>) -> anyhow::Result<bool> {
    let reach = reach(engine);
    let has_old_events = has_old_events(engine, reach.kept, history).await?;
    let period = group_positions::lost_period(&engine.pool, reach, has_old_events).await?;
    let Some(mut period) = period else { return Ok(true) };
    // Counted first, so that an event that's published in between counts twice rather than not at all.
    let waiting = lost_events::waiting(&engine.pool, PAGE).await?;
    let room = engine.streams.room_to_resend().await?.min(PAGE.try_into()?);
    if room == 0 && period.lacks_room {
        return Ok(false);
    }
    for _ in 0..PAGES_MAX {
        let sent = lost_events::published(&engine.pool, Some(period.from), period.until, PAGE).await?;
        let ids: Vec<_> = sent.iter().map(|sent| (&*sent.stream_id, sent.event_id)).collect();
        let present = engine.streams.present(&Destination::EVENTS, &ids, history).await?;
        let absent: Vec<&PublishedEvent> =
            sent.iter().zip(present).filter(|(_, present)| !present).map(|(sent, _)| sent).collect();
        let (now, later) = absent.split_at(room.saturating_sub(waiting).min(absent.len()));
        if !now.is_empty() {
            let due = lost_events::requeue(&engine.pool, now).await?;
            found("events", due);
            log::info!("{NAME}: {due} older events are resent for a consumer group that was behind");
        }
        let next = later.first().copied().or_else(|| sent.get(usize::try_from(PAGE - 1).ok()?));
        let from = next.map_or(period.until, |next| next.published_at);
        period = LostPeriod { from, lacks_room: room == 0 && !later.is_empty(), ..period };
        if next.is_none() || !absent.is_empty() {
            break;
        }
    }
    group_positions::advance(&engine.pool, period).await?;
    Ok(!period.lacks_room)
}
