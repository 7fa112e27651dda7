//! Read-only reports on the streams: length, consumers and lag.

use judge_relay_protocol::Destination;
use judge_relay_protocol::consumer_lag::ConsumerLag;
use redis::AsyncCommands;
use redis::streams::{
    StreamInfoConsumersReply, StreamInfoGroup, StreamInfoGroupsReply, StreamPendingReply, StreamRangeReply,
};
use serde::Serialize;
use utoipa::ToSchema;

use super::error::classify;
use super::{Connection, EVENT_STREAMS, StreamResult, Streams};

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
    /// The number of entries that the group hasn't read yet. Null if Redis doesn't know.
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
            let key = self.key(destination);
            let failed = |error| classify(error, &key);
            let now_ms = self.now_ms().await?;
            let mut connection = self.connection().await?;
            if !connection.exists::<_, bool>(&key).await.map_err(failed)? {
                continue;
            }
            let reply: StreamInfoGroupsReply = connection.xinfo_groups(&key).await.map_err(failed)?;
            for group in reply.groups.into_iter().filter(|group| group.name != super::GROUP) {
                let oldest = match connection.xpending(&key, &group.name).await.map_err(failed)? {
                    StreamPendingReply::Data(pending) => pending.start_id,
                    _ => format!("({}", group.last_delivered_id),
                };
                let seconds = age_of_first(&mut connection, &key, &oldest, now_ms).await?;
                // Redis cannot count for a group that was placed in the middle of the stream.
                let events = (group.pending + group.lag.unwrap_or(0)).max(seconds.is_some().into());
                lags.push(ConsumerLag {
                    kind: "group".to_owned(),
                    tenant: String::new(),
                    name: format!("{destination}/{}", group.name),
                    events: events.try_into().unwrap_or(i64::MAX),
                    seconds: seconds.unwrap_or_default(),
                });
            }
        }
        Ok(lags)
    }

    /// Reports on a stream and its consumers.
    pub async fn report(&self, destination: &Destination) -> StreamResult<StreamReport> {
        let key = self.key(destination);
        let now_ms = self.now_ms().await?;
        let mut connection = self.connection().await?;
        let name = destination.to_string();
        let exists: bool = connection.exists(&key).await.map_err(|error| classify(error, &key))?;
        if !exists {
            return Ok(StreamReport { name, key, exists, length: 0, oldest_seconds: None, groups: Vec::new() });
        }
        let length: u64 = connection.xlen(&key).await.map_err(|error| classify(error, &key))?;
        let oldest_seconds = age_of_first(&mut connection, &key, "-", now_ms).await?;
        let reply: StreamInfoGroupsReply =
            connection.xinfo_groups(&key).await.map_err(|error| classify(error, &key))?;
        let mut groups = Vec::with_capacity(reply.groups.len());
        for group in reply.groups {
            groups.push(group_report(&mut connection, &key, group, now_ms).await?);
        }
        Ok(StreamReport { name, key, exists, length, oldest_seconds, groups })
    }
}

async fn group_report(
    connection: &mut Connection<'_>,
    key: &str,
    group: StreamInfoGroup,
    now_ms: u64,
) -> StreamResult<GroupReport> {
    let consumers: StreamInfoConsumersReply =
        connection.xinfo_consumers(key, &group.name).await.map_err(|error| classify(error, key))?;
    let consumer = |consumer: redis::streams::StreamInfoConsumer| ConsumerReport {
        name: consumer.name,
        pending: consumer.pending as u64,
        idle_seconds: consumer.idle as f64 / 1000.0,
    };
    let unread = format!("({}", group.last_delivered_id);
    Ok(GroupReport {
        behind_seconds: age_of_first(connection, key, &unread, now_ms).await?,
        name: group.name,
        pending: group.pending as u64,
        lag: group.lag.map(|lag| lag as u64),
        last_delivered_id: group.last_delivered_id,
        consumers: consumers.consumers.into_iter().map(consumer).collect(),
    })
}

/// Seconds since the first entry from `start` on was appended, by Redis's clock.
async fn age_of_first(
    connection: &mut Connection<'_>,
    key: &str,
    start: &str,
    now_ms: u64,
) -> StreamResult<Option<f64>> {
    let first: StreamRangeReply =
        connection.xrange_count(key, start, "+", 1).await.map_err(|error| classify(error, key))?;
    let at: Option<u64> = first.ids.first().and_then(|entry| entry.id.split('-').next()?.parse().ok());
    Ok(at.map(|at| now_ms.saturating_sub(at) as f64 / 1000.0))
}
