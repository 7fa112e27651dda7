//! How far each consumer group of `events` has acknowledged, and the period that Redis may have lost for it.
//!
//! A loss turns each group's position into a period. That period then shrinks from its start as its events are compared
//! with the stream and resent, while the position follows the new stream.

use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;

use crate::db::sql::{column, sql, sql_file};
use crate::delivery::outbox::milliseconds;
use crate::{Pool, StoreResult};

/// What PostgreSQL knows about a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupPosition {
    pub name: Vec<u8>,
    /// The group has acknowledged every event that was published before this time.
    pub acknowledged_until: Option<DateTime<Utc>>,
    /// Whether part of a lost period is left.
    pub awaits_resend: bool,
    /// The database's time when this was read.
    pub read_at: DateTime<Utc>,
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
        "select name, acknowledged_until, lost_from is not null, clock_timestamp()
         from consumer_groups where stream = 'events'"
    );
    let group = |(name, acknowledged_until, awaits_resend, read_at)| GroupPosition {
        name,
        acknowledged_until,
        awaits_resend,
        read_at,
    };
    Ok(statement.load(&mut pool.get().await?).await?.into_iter().map(group).collect())
}

/// Stores new positions, unless a loss is open and may still need the old ones.
pub async fn store(pool: &Pool, positions: &[(Vec<u8>, DateTime<Utc>)]) -> StoreResult<()> {
    let statement = sql!(
        "update consumer_groups g set acknowledged_until = seen.until
         from unnest({names}::bytea[], {times}::timestamptz[]) as seen (name, until)
         where g.stream = 'events' and g.name = seen.name
             and not exists (select from stream_losses where stream = 'events' and recovered_at is null)",
        names = column(positions, |(name, _)| &name[..]),
        times = column(positions, |(_, until)| *until)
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

/// Moves whatever is older than `kept` from the lost periods to `missed_events`, and returns the period that's left.
/// `may_be_deleted` says that retention may have deleted older events that the stream would still have.
pub async fn lost_period(pool: &Pool, kept: Duration, may_be_deleted: bool) -> StoreResult<Option<LostPeriod>> {
    let mut connection = pool.get().await?;
    sql_file!("group_positions_expire.sql", kept_ms = milliseconds(kept), may_be_deleted)
        .execute(&mut connection)
        .await?;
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
