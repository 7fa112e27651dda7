//! Events that the consumers of a Redis stream have missed (`missed_events`), or can't get until Redis has more room.

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::db::sql::sql;
use crate::{Pool, StoreResult};

/// A period whose events haven't reached a consumer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissedEvents {
    /// The ID that an operator acknowledges. It's absent if the events are only waiting for room.
    pub id: Option<Uuid>,
    /// The consumer group of `events`.
    pub group: Vec<u8>,
    pub from: DateTime<Utc>,
    pub until: DateTime<Utc>,
    /// The number of own events, if this is about them and not about a group.
    pub own_events: Option<i64>,
}

pub async fn list(pool: &Pool) -> StoreResult<Vec<MissedEvents>> {
    let statement = sql!(
        "select id, group_name, missed_from, missed_until, events from missed_events
         union all
         select null, name, lost_from, lost_until, null from consumer_groups where lacks_room and lost_from is not null
         order by 2, 3"
    );
    let missed = |(id, group, from, until, own_events)| MissedEvents { id, group, from, until, own_events };
    Ok(statement.load(&mut pool.get().await?).await?.into_iter().map(missed).collect())
}
