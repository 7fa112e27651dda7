//! Reads how far a stream's consumer groups have come. One script reads them all, so a group that's deleted meanwhile,
//! or has an odd name or counter, can't affect the others.

use std::time::Duration;

use judge_relay_protocol::Destination;
use uuid::Uuid;

use super::error::classify;
use super::{StreamResult, Streams, scripts};

/// One consumer group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupState {
    /// Redis allows any bytes.
    pub name: Vec<u8>,
    /// The number of entries that it has read but not acknowledged, including any that have expired since.
    pub pending: u64,
    /// The number of entries in the stream that it hasn't read, if that's known.
    pub unread: Option<u64>,
    pub last_delivered_id: String,
    /// The age of the oldest entry that it hasn't read.
    pub unread_age: Option<Duration>,
    /// The age of the oldest entry in the stream that it hasn't acknowledged.
    pub unacknowledged_age: Option<Duration>,
    /// That entry's event.
    pub unacknowledged_event: Option<Uuid>,
    /// Whether that's the stream's first entry, so that nothing can be trimmed early.
    pub holds_first_entry: bool,
}

/// The script's row for a group, in the order of the fields.
type Row = (Vec<u8>, u64, Option<u64>, String, Option<u64>, Option<u64>, Vec<u8>, bool);

impl Streams {
    /// A stream's groups. There are none if the stream is missing.
    pub async fn groups(&self, stream: &Destination) -> StreamResult<Vec<GroupState>> {
        self.groups_counting(stream, 1).await
    }

    /// The same, but it reads up to `limit` entries for each group to count the unread ones itself.
    pub(super) async fn groups_counting(&self, stream: &Destination, limit: usize) -> StreamResult<Vec<GroupState>> {
        let key = self.key(stream);
        let mut call = scripts::GROUPS.prepare_invoke();
        call.key(&key).key(format!("{key}:lags")).arg(limit);
        let mut connection = self.connection().await?;
        let rows: Vec<Row> = call.invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))?;
        let state =
            |(name, pending, unread, last_delivered_id, unread_ms, oldest_ms, event, holds_first): Row| GroupState {
                name,
                pending,
                unread,
                last_delivered_id,
                unread_age: unread_ms.map(Duration::from_millis),
                unacknowledged_age: oldest_ms.map(Duration::from_millis),
                unacknowledged_event: Uuid::try_parse_ascii(&event).ok(),
                holds_first_entry: holds_first,
            };
        Ok(rows.into_iter().map(state).collect())
    }

    /// The groups that users have created.
    pub(super) async fn users_groups(&self, stream: &Destination) -> StreamResult<Vec<GroupState>> {
        let mut groups = self.groups(stream).await?;
        groups.retain(|group| group.name != super::GROUP.as_bytes());
        Ok(groups)
    }
}
