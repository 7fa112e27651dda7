//! How far each consumer group of `events` has acknowledged, and the period that Redis may have lost for it.
//!
//! A loss turns each group's position into a period. That period then shrinks from its start as its events are compared
//! with the stream and resent, while the position follows the new stream.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::db::sql::{column, sql, sql_file};
use crate::delivery::outbox::milliseconds;
use crate::{Pool, StoreResult};

/// What PostgreSQL knows about a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupPosition {
    pub name: Vec<u8>,
    /// The group has acknowledged every event that was published before this time.
    pub acknowledged_until: Option<DateTime<Utc>>,
    /// Whether it had an unacknowledged event at that position.
    pub is_behind: bool,
    /// Whether part of a lost period is left.
    pub awaits_resend: bool,
    /// The database's time when this was read.
    pub read_at: DateTime<Utc>,
}

/// A group's position according to Redis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeenPosition {
    pub name: Vec<u8>,
    pub acknowledged_until: DateTime<Utc>,
    /// The oldest event that it hasn't acknowledged.
    pub next_event: Option<Uuid>,
}

/// How far back lost events can be resent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reach {
    /// Both the stream and the outbox keep events for this long.
    pub kept: Duration,
    /// The outbox keeps them for this long, or forever.
    pub stored: Option<Duration>,
}

/// The period that's left to compare, for all groups together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LostPeriod {
    pub from: DateTime<Utc>,
    pub until: DateTime<Utc>,
    /// Whether its first event is known to be waiting for memory in Redis.
    pub lacks_room: bool,
}

pub async fn list(pool: &Pool) -> StoreResult<Vec<GroupPosition>> {
    let statement = sql!(
        "select name, acknowledged_until, is_behind, lost_from is not null, clock_timestamp()
         from consumer_groups where stream = 'events'"
    );
    let group = |(name, acknowledged_until, is_behind, awaits_resend, read_at)| GroupPosition {
        name,
        acknowledged_until,
        is_behind,
        awaits_resend,
        read_at,
    };
    Ok(statement.load(&mut pool.get().await?).await?.into_iter().map(group).collect())
}

/// Stores new positions, unless a loss is open and may still need the old ones. A position never passes its event, even
/// if a clock has jumped.
pub async fn store(pool: &Pool, positions: &[SeenPosition]) -> StoreResult<()> {
    let statement = sql!(
        "update consumer_groups g
         set acknowledged_until = least(seen.until, (select published_at from outbox_events where event_id = seen.event)),
             is_behind = seen.event is not null
         from unnest({names}::bytea[], {times}::timestamptz[], {events}::uuid[]) as seen (name, until, event)
         where g.stream = 'events' and g.name = seen.name
             and not exists (select from stream_losses where stream = 'events' and recovered_at is null)",
        names = column(positions, |seen| &seen.name[..]),
        times = column(positions, |seen| seen.acknowledged_until),
        events = column(positions, |seen| seen.next_event)
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Notes that Redis may have lost any event before `until`. A group whose position isn't known gets those of the last
/// `unknown_age`. Repeating the call with the same time changes nothing.
pub async fn note_loss(pool: &Pool, until: DateTime<Utc>, unknown_age: Duration) -> StoreResult<()> {
    let statement = sql_file!("group_positions_note_loss.sql", until, unknown_age_ms = milliseconds(unknown_age));
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}

/// Cuts off the part of the lost periods that's out of reach, and returns the period that's left. That part goes to
/// `missed_events`, unless the stream still has events that are as old.
pub async fn lost_period(pool: &Pool, reach: Reach, has_old_events: bool) -> StoreResult<Option<LostPeriod>> {
    let mut connection = pool.get().await?;
    let kept_ms = milliseconds(reach.kept);
    let stored_ms = reach.stored.map(milliseconds);
    sql_file!("group_positions_expire.sql", kept_ms, stored_ms, has_old_events).execute(&mut connection).await?;
    let statement = sql!(
        "select lost_from, lost_until, lacks_room from consumer_groups
         where lost_from is not null order by lost_from limit 1"
    );
    let mut rows: Vec<(DateTime<Utc>, DateTime<Utc>, bool)> = statement.load(&mut connection).await?;
    Ok(rows.pop().map(|(from, until, lacks_room)| LostPeriod { from, until, lacks_room }))
}

/// Records that only the `rest` of a period is left. After another loss, the period has another end, and nothing changes.
pub async fn advance(pool: &Pool, rest: LostPeriod) -> StoreResult<()> {
    let statement = sql!(
        "update consumer_groups
         set lost_from = nullif(greatest(lost_from, {from}), lost_until), lacks_room = {lacks_room}
         where lost_from is not null and lost_until = {until}",
        from = rest.from,
        until = rest.until,
        lacks_room = rest.lacks_room
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
