//! Read-only reports on the streams: length, consumers and lag.

use std::collections::BTreeMap;
use std::time::Duration;

use judge_relay_protocol::Destination;
use judge_relay_protocol::consumer_lag::ConsumerLag;
use judge_relay_protocol::redis_memory::EntryId;
use redis::streams::StreamRangeReply;
use redis::{AsyncCommands, FromRedisValue, Value};
use serde::Serialize;
use utoipa::ToSchema;

use super::error::classify;
use super::{EVENT_STREAMS, GroupState, StreamResult, Streams};

/// A report counts up to this many of a group's unread entries itself. An own event can have 64 KiB.
const COUNTED_MAX: usize = 100;

/// One stream.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct StreamReport {
    /// `judge:<lane>`, `results`, `events` or, once you publish your own events, `own-events`.
    #[schema(example = "events")]
    pub name: String,
    /// Its key in Redis.
    pub key: String,
    /// Whether the stream exists. The Reconciler actor recreates a missing stream within about a second.
    pub exists: bool,
    /// The number of entries in the stream.
    pub length: u64,
    /// The age of its oldest entry, in seconds.
    pub oldest_seconds: Option<f64>,
    /// Its consumer groups.
    pub groups: Vec<GroupReport>,
}

/// A consumer group.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct GroupReport {
    /// The group's name. The service's own group is called `judge-relay`.
    #[schema(example = "my-judge")]
    pub name: String,
    /// The number of entries that have been read but not acknowledged.
    pub pending: u64,
    /// The number of entries in the stream that the group hasn't read yet, or null if that's unknown.
    pub lag: Option<u64>,
    /// The age in seconds of the oldest entry that the group hasn't read yet, or null if it has read them all. A
    /// consumer of `events` loses events when this age reaches `JUDGE_RELAY_EVENTS_AGE_MS`.
    pub behind_seconds: Option<f64>,
    /// The last entry that was delivered to the group.
    pub last_delivered_id: String,
    /// Its consumers.
    pub consumers: Vec<ConsumerReport>,
}

/// A consumer.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct ConsumerReport {
    /// Its name. In the service's own group, this is the process's ID.
    pub name: String,
    /// The number of entries that it has read but not acknowledged.
    pub pending: u64,
    /// The number of seconds since its last read.
    pub idle_seconds: f64,
}

impl Streams {
    /// The lag of the users' consumer groups. An entry counts until it is acknowledged.
    pub async fn group_lags(&self) -> StreamResult<Vec<ConsumerLag>> {
        let mut lags = Vec::new();
        for destination in EVENT_STREAMS {
            lags.extend(self.users_groups(destination).await?.into_iter().map(|group| {
                // If the number isn't known, there's at least one unread entry.
                let events = group.unacknowledged_age.map_or(0, |_| group.pending + group.unread.unwrap_or(1));
                ConsumerLag {
                    kind: "group".to_owned(),
                    tenant: String::new(),
                    name: format!("{destination}/{}", String::from_utf8_lossy(&group.name)),
                    events: events.try_into().unwrap_or(i64::MAX),
                    seconds: group.unacknowledged_age.unwrap_or_default().as_secs_f64(),
                }
            }));
        }
        Ok(lags)
    }

    /// Reports on a stream and its consumers.
    pub async fn report(&self, destination: &Destination) -> StreamResult<StreamReport> {
        let key = self.key(destination);
        let failed = |error| classify(error, &key);
        let mut groups = Vec::new();
        for group in self.groups_counting(destination, COUNTED_MAX).await? {
            groups.extend(self.group_report(&key, group).await?);
        }
        let now_ms = self.now_ms().await?;
        let mut connection = self.connection().await?;
        let exists = connection.exists(&key).await.map_err(failed)?;
        let length = connection.xlen(&key).await.map_err(failed)?;
        let first: StreamRangeReply = connection.xrange_count(&key, "-", "+", 1).await.map_err(failed)?;
        let first = first.ids.first().and_then(|entry| EntryId::parse(&entry.id));
        let oldest_seconds = first.map(|id| now_ms.saturating_sub(id.ms) as f64 / 1000.0);
        Ok(StreamReport { name: destination.to_string(), key, exists, length, oldest_seconds, groups })
    }

    /// Returns nothing if the group has just been deleted.
    async fn group_report(&self, key: &str, group: GroupState) -> StreamResult<Option<GroupReport>> {
        let consumers: Vec<BTreeMap<String, Value>> =
            match self.connection().await?.xinfo_consumers(key, &group.name).await {
                Err(error) if error.code() == Some("NOGROUP") => return Ok(None),
                reply => reply.map_err(|error| classify(error, key))?,
            };
        let consumer = |fields: &BTreeMap<String, Value>| {
            let number = |name| u64::from_redis_value_ref(fields.get(name)?).ok();
            Some(ConsumerReport {
                name: String::from_utf8_lossy(&Vec::from_redis_value_ref(fields.get("name")?).ok()?).into_owned(),
                pending: number("pending")?,
                idle_seconds: number("idle").unwrap_or(0) as f64 / 1000.0,
            })
        };
        Ok(Some(GroupReport {
            name: String::from_utf8_lossy(&group.name).into_owned(),
            pending: group.pending,
            lag: group.unread,
            behind_seconds: group.unread_age.as_ref().map(Duration::as_secs_f64),
            last_delivered_id: group.last_delivered_id,
            consumers: consumers.iter().filter_map(consumer).collect(),
        }))
    }
}
