//! All of the service's Redis commands. See this crate's README.md.

mod address;
mod connections;
mod diagnosis;
mod entry;
mod erasure;
mod error;
mod group_states;
mod groups;
mod history;
mod memory;
mod notes;
mod own_events;
mod replies;
mod report;
mod scripts;
mod sentinel;
mod takeover;
mod transport;

use std::collections::BTreeMap;
use std::time::Duration;

pub use self::diagnosis::Clustering;
use bytes::Bytes;
pub use entry::{BufferedFinish, Entry, EventOut, JudgeRequested, SCHEMA_VERSION, Undecodable};
pub use error::{StreamError, StreamResult};
pub use group_states::GroupState;
pub use groups::RestoredGroups;
use judge_relay_base::dns::DnsFault;
use judge_relay_base::per_thread::PerThread;
use judge_relay_protocol::Destination;
pub use memory::{BlockingGroup, ENTRY_BYTES, Shortage};
pub use notes::{Position, StoredPosition};
pub use own_events::OwnEventOut;
use redis::streams::{StreamPendingCountReply, StreamReadOptions, StreamReadReply};
use redis::{AsyncCommands, RedisError};
pub use replies::{Appended, Depth, PendingEntry};
pub use report::{ConsumerReport, GroupReport, StreamReport};
use uuid::Uuid;

use self::connections::Connections;
use self::error::classify;
use self::replies::{appended, entries_of, entry_of};

/// The consumer group of all our streams.
pub const GROUP: &str = "judge-relay";

/// The streams that users read.
pub const EVENT_STREAMS: &[Destination] = &[Destination::EVENTS, Destination::OWN_EVENTS];

/// Access to the streams, with a timeout on every operation.
#[derive(Clone)]
pub struct Streams {
    pool: PerThread<Connections>,
    connections: Connections,
    prefix: String,
    /// Overrides the response timeout of the options.
    patience: Option<Duration>,
}

/// The timeout for transferring a body of 10 MiB.
const PATIENCE: Duration = Duration::from_secs(5);

/// How the connections are made.
#[derive(Clone, Debug)]
pub struct StreamOptions {
    /// The prefix of every key. Its braces keep all keys in one slot of a cluster.
    pub prefix: String,
    /// Maximum number of connections per thread.
    pub size: u32,
    /// Longest wait for a connection.
    pub connect_limit: Duration,
    /// Longest wait for an answer.
    pub response_limit: Duration,
}

type Connection<'a> = bb8::PooledConnection<'a, Connections>;

impl Streams {
    /// Connects when first asked: Redis may be down now. Errors: the URL cannot be read.
    pub fn new(url: &str, options: &StreamOptions) -> anyhow::Result<Streams> {
        let connections = Connections::new(url, options.response_limit)?;
        let manager = connections.clone();
        let (size, connect_limit) = (options.size, options.connect_limit);
        let pool = PerThread::new(move || {
            bb8::Pool::builder().max_size(size).connection_timeout(connect_limit).build_unchecked(manager.clone())
        });
        Ok(Streams { pool, connections, prefix: options.prefix.clone(), patience: None })
    }

    /// What is wrong with a URL, to follow the variable's name.
    pub fn url_problem(url: &str) -> Option<String> {
        address::Address::parse(url).err().map(|problem| format!("{problem:#}"))
    }

    /// Looks up the hosts, so that a slow name server does not use up the wait for a command's only connection.
    pub async fn look_up_hosts(&self) {
        self.connections.look_up().await;
    }

    /// The hosts whose last lookup has failed or was slow.
    pub fn dns_faults(&self) -> Vec<DnsFault> {
        self.connections.dns_faults()
    }

    /// The same streams with a response timeout that is long enough for large bodies.
    pub fn patient(&self) -> Streams {
        Streams { patience: Some(PATIENCE.max(self.connections.response_limit())), ..self.clone() }
    }

    async fn connection(&self) -> StreamResult<Connection<'_>> {
        let connection = self.pool.here().get().await;
        let mut connection = connection.map_err(|_| self.connections.failure())?;
        if let Some(patience) = self.patience {
            // Until it is taken from the pool again.
            connection.set_response_timeout(patience);
        }
        Ok(connection)
    }

    /// The key of a destination's stream.
    pub fn key(&self, destination: &Destination) -> String {
        self.prefixed(destination.as_str())
    }

    /// The destination whose stream has this key.
    pub fn destination(&self, key: &str) -> Destination {
        Destination::named(key.strip_prefix(&self.prefixed("")).unwrap_or(key))
    }

    fn prefixed(&self, name: &str) -> String {
        format!("{}:{name}", self.prefix)
    }

    /// The key of the stream that buffers finishes while PostgreSQL is unavailable.
    pub fn results_key(&self) -> String {
        self.key(&Destination::RESULTS)
    }

    /// What of a stream is missing: the stream, its group, or nothing. `events` needs no group of ours.
    pub async fn missing(&self, destination: &Destination) -> StreamResult<Option<&'static str>> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let exists: bool = connection.exists(&key).await.map_err(|error| classify(error, &key))?;
        if !exists {
            return Ok(Some("stream"));
        }
        if *destination == Destination::EVENTS {
            return Ok(None);
        }
        // The library's type for this reply rejects all groups if one of them has a negative lag.
        let groups: Vec<BTreeMap<String, redis::Value>> =
            connection.xinfo_groups(&key).await.map_err(|error| classify(error, &key))?;
        let ours = redis::Value::BulkString(GROUP.into());
        Ok(if groups.iter().any(|group| group.get("name") == Some(&ours)) { None } else { Some("group") })
    }

    /// Creates a stream and its group, which then reads from the very beginning. Only recovery calls this.
    pub async fn create(&self, destination: &Destination) -> StreamResult<()> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let created: Result<(), RedisError> = connection.xgroup_create_mkstream(&key, GROUP, "0").await;
        match created {
            Err(error) if error.code() != Some("BUSYGROUP") => return Err(classify(error, &key)),
            _ => {}
        }
        if *destination == Destination::EVENTS {
            // Only consumers read this stream. The group was needed just to create an empty stream.
            let destroyed: Result<bool, RedisError> = connection.xgroup_destroy(&key, GROUP).await;
            destroyed.map_err(|error| classify(error, &key))?;
        }
        Ok(())
    }

    /// How many entries each destination's stream holds.
    pub async fn lengths(&self, destinations: &[Destination]) -> StreamResult<Vec<usize>> {
        // The client refuses an empty pipeline.
        if destinations.is_empty() {
            return Ok(Vec::new());
        }
        let mut connection = self.connection().await?;
        let mut pipeline = redis::pipe();
        for destination in destinations {
            pipeline.xlen(self.key(destination));
        }
        pipeline.query_async(&mut **connection).await.map_err(|error| classify(error, "of the lanes"))
    }

    /// Appends a batch in one script call and returns each entry's outcome, in order.
    pub async fn append(&self, entries: &[EventOut], dedup_ttl: Duration) -> StreamResult<Vec<Appended>> {
        self.append_to(None, entries, dedup_ttl).await
    }

    /// The same, but only to a master with this `history`. On another one the streams count as missing.
    pub async fn append_to(
        &self,
        history: Option<&str>,
        entries: &[EventOut],
        dedup_ttl: Duration,
    ) -> StreamResult<Vec<Appended>> {
        let mut connection = self.connection().await?;
        if history::is_other(&mut connection, history).await? {
            return Ok(vec![Appended::StreamMissing; entries.len()]);
        }
        let mut invocation = scripts::APPEND.prepare_invoke();
        invocation.arg(dedup_ttl.as_secs().max(1));
        for entry in entries {
            invocation.key(self.key(&entry.destination));
            invocation.key(format!("{}:dedup:{}:{}", self.prefix, entry.event_id, entry.replay));
            let fields = entry.fields();
            invocation.arg(fields.len() * 2);
            for (name, value) in &fields {
                invocation.arg(*name).arg(value);
            }
        }
        let outcomes: Vec<(String, String)> =
            invocation.invoke_async(&mut **connection).await.map_err(|error| classify(error, "of the batch"))?;
        Ok(outcomes.into_iter().map(appended).collect())
    }

    /// Reads up to `count` new entries of each lane's stream for this consumer, in the order given.
    pub async fn read_new(&self, consumer: &str, destinations: &[(Destination, usize)]) -> StreamResult<Vec<Entry>> {
        let mut connection = self.connection().await?;
        let mut pipeline = redis::pipe();
        for (destination, count) in destinations {
            let options = StreamReadOptions::default().group(GROUP, consumer).count(*count);
            pipeline.xread_options(&[self.key(destination)], &[">"], &options);
        }
        let replies: Vec<Option<StreamReadReply>> =
            pipeline.query_async(&mut **connection).await.map_err(|error| classify(error, "of the lanes"))?;
        Ok(replies.into_iter().flatten().flat_map(entries_of).collect())
    }

    /// Entries that this consumer has read before and not acked, from after `after` on.
    pub async fn read_own(
        &self,
        consumer: &str,
        destination: &Destination,
        after: &str,
        count: usize,
    ) -> StreamResult<Vec<Entry>> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let options = StreamReadOptions::default().group(GROUP, consumer).count(count);
        let reply: Option<StreamReadReply> =
            connection.xread_options(&[&key], &[after], &options).await.map_err(|error| classify(error, &key))?;
        Ok(reply.into_iter().flat_map(entries_of).collect())
    }

    /// Acks and deletes entries of one stream in one step.
    pub async fn ack(&self, key: &str, ids: &[String]) -> StreamResult<()> {
        if ids.is_empty() {
            return Ok(());
        }
        let mut connection = self.connection().await?;
        let mut invocation = scripts::ACK.prepare_invoke();
        invocation.key(key).arg(GROUP).arg(ids);
        invocation.invoke_async(&mut **connection).await.map_err(|error| classify(error, key))
    }

    /// Acks and deletes entries of several streams.
    pub async fn ack_entries<'a>(&self, entries: impl Iterator<Item = &'a Entry>) -> StreamResult<()> {
        let mut by_key: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for entry in entries {
            by_key.entry(&entry.key).or_default().push(entry.id.clone());
        }
        for (key, ids) in by_key {
            self.ack(key, &ids).await?;
        }
        Ok(())
    }

    /// The next `count` pending entries of a stream after the id `after` ("-" from the start).
    pub async fn pending(
        &self,
        destination: &Destination,
        after: &str,
        count: usize,
    ) -> StreamResult<Vec<PendingEntry>> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let start = if after == "-" { "-".to_owned() } else { format!("({after}") };
        let reply: StreamPendingCountReply =
            connection.xpending_count(&key, GROUP, start, "+", count).await.map_err(|error| classify(error, &key))?;
        let pending = |row: redis::streams::StreamPendingId| PendingEntry {
            id: row.id,
            consumer: row.consumer,
            idle: Duration::from_millis(u64::try_from(row.last_delivered_ms).unwrap_or(u64::MAX)),
            deliveries: row.times_delivered,
        };
        Ok(reply.ids.into_iter().map(pending).collect())
    }

    /// Reads one entry without claiming it, to inspect one that has exceeded its takeover limit.
    pub async fn look(&self, destination: &Destination, id: &str) -> StreamResult<Option<Entry>> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let reply: redis::streams::StreamRangeReply =
            connection.xrange(&key, id, id).await.map_err(|error| classify(error, &key))?;
        Ok(reply.ids.into_iter().next().map(|id| entry_of(key, id)))
    }

    /// Makes everything that this consumer holds claimable at once, for a process that is about to end.
    pub async fn give_up(&self, destination: &Destination, consumer: &str) -> StreamResult<()> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        scripts::GIVE_UP
            .key(&key)
            .arg(GROUP)
            .arg(consumer)
            .invoke_async(&mut **connection)
            .await
            .map_err(|error| classify(error, &key))
    }

    /// Atomically deletes consumers that are idle, have no pending entries, and are not live.
    pub async fn delete_consumers(
        &self,
        destination: &Destination,
        idle: Duration,
        live: &[Uuid],
    ) -> StreamResult<usize> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let mut invocation = scripts::DELETE_CONSUMERS.prepare_invoke();
        invocation.key(&key).arg(GROUP).arg(u64::try_from(idle.as_millis()).unwrap_or(u64::MAX));
        for instance in live {
            invocation.arg(instance.to_string());
        }
        invocation.invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))
    }

    /// Buffers a finish until PostgreSQL is available. The caller sets the timeout. Errors: `Full`, `Missing`.
    pub async fn buffer_finish(&self, finish: &BufferedFinish, length_max: usize) -> StreamResult<()> {
        let key = self.results_key();
        let patient = self.patient();
        let mut connection = patient.connection().await?;
        let mut invocation = scripts::BUFFER.prepare_invoke();
        invocation.key(&key).arg(length_max);
        for (name, value) in finish.fields() {
            invocation.arg(name).arg(value);
        }
        let outcome: String =
            invocation.invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))?;
        match outcome.as_str() {
            "full" => Err(StreamError::Full(key)),
            "missing" => Err(StreamError::Missing(key)),
            _ => Ok(()),
        }
    }

    /// Up to `count` entries of the buffered finishes after the id `after`, without claiming them.
    pub async fn buffered_after(&self, after: &str, count: usize) -> StreamResult<Vec<Entry>> {
        let key = self.results_key();
        let patient = self.patient();
        let mut connection = patient.connection().await?;
        let reply = connection.xrange_count(&key, format!("({after}"), "+", count).await;
        let reply: redis::streams::StreamRangeReply = reply.map_err(|error| classify(error, &key))?;
        Ok(reply.ids.into_iter().map(|id| entry_of(key.clone(), id)).collect())
    }

    /// Redis's time in milliseconds since 1970. Entry ids use this clock, so their ages are computed from it alone.
    pub async fn now_ms(&self) -> StreamResult<u64> {
        let mut connection = self.connection().await?;
        let (seconds, microseconds): (u64, u64) =
            redis::cmd("TIME").query_async(&mut **connection).await.map_err(|error| classify(error, "of the time"))?;
        Ok(seconds * 1000 + microseconds / 1000)
    }

    /// The size of a stream, for metrics.
    pub async fn depth(&self, destination: &Destination) -> StreamResult<Depth> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let length: u64 = connection.xlen(&key).await.map_err(|error| classify(error, &key))?;
        let first: redis::streams::StreamRangeReply =
            connection.xrange_count(&key, "-", "+", 1).await.map_err(|error| classify(error, &key))?;
        let oldest_ms = first.ids.first().and_then(|id| id.id.split('-').next()?.parse().ok());
        let pending = if EVENT_STREAMS.contains(destination) {
            0
        } else {
            let reply: redis::streams::StreamPendingReply =
                connection.xpending(&key, GROUP).await.map_err(|error| classify(error, &key))?;
            reply.count() as u64
        };
        Ok(Depth { length, pending, oldest_ms })
    }

    /// Deletes the entries of both event streams that were appended longer ago than `age`.
    pub async fn trim_events(&self, age: Duration) -> StreamResult<()> {
        let mut call = scripts::TRIM.arg(u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
        for stream in EVENT_STREAMS {
            call.key(self.key(stream)).key(self.trimmed_key(stream));
        }
        let mut connection = self.connection().await?;
        call.invoke_async(&mut **connection).await.map_err(|error| classify(error, "of the events"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patience_never_shortens_a_timeout() {
        for (response_limit, expected) in [(PATIENCE / 2, PATIENCE), (PATIENCE * 2, PATIENCE * 2)] {
            let options = StreamOptions { prefix: String::new(), size: 1, connect_limit: PATIENCE, response_limit };
            let streams = Streams::new("redis://never-connected.invalid", &options).unwrap();
            assert_eq!(streams.patient().patience, Some(expected));
        }
    }
}
