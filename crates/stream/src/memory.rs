//! Measures Redis's memory, trims the event streams early, and finds the consumer groups that prevent that.

use std::time::Duration;

use judge_relay_protocol::Destination;
use judge_relay_protocol::health::HealthCause;
use judge_relay_protocol::redis_memory::{EventRoom, Memory, Trimmed};
use redis::AsyncCommands;

use super::diagnosis::{field, report};
use super::error::{classify, unless_forbidden};
use super::{EVENT_STREAMS, GROUP, StreamResult, Streams, scripts};

/// The most entries that one call trims from a stream. The script reads them, and an own event can have 64 KiB.
const TRIM_BATCH: usize = 100;
/// How many of a stream's nodes Redis measures to estimate its size.
const SAMPLES: usize = 1_000;
/// The usual size of a verdict's event.
pub const ENTRY_BYTES: u64 = 520;

/// A consumer group whose unacknowledged events have filled the room for events, so that new ones are held back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockingGroup {
    pub stream: Destination,
    /// The stream's key in Redis.
    pub key: String,
    pub name: String,
}

impl BlockingGroup {
    /// Its name in the status and the metrics.
    pub fn label(&self) -> String {
        format!("{}/{}", self.stream, self.name)
    }
}

/// What a shortage of memory is doing to the streams, or would do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shortage {
    /// The streams that are being trimmed early, and how long they currently keep events.
    pub shortened: Vec<(Destination, Duration)>,
    pub blocking_groups: Vec<BlockingGroup>,
    /// The `maxmemory-policy` of a server that has a limit and evicts keys when it's reached.
    pub eviction_policy: Option<String>,
}

impl Streams {
    /// Reads `INFO`, because hosted servers often disable `CONFIG`.
    pub async fn memory(&self) -> StreamResult<Memory> {
        let info = report(&mut self.connection().await?, "INFO", "memory").await?;
        let number = |name| field(&info, name).and_then(|value| value.parse::<u64>().ok());
        match (number("maxmemory"), number("used_memory")) {
            (Some(0), _) => Ok(Memory::Unlimited),
            (Some(limit), Some(used)) => {
                // The buffers for replicas and the append-only file don't count toward the limit.
                let used = used.saturating_sub(number("mem_not_counted_for_evict").unwrap_or(0));
                Ok(Memory::Limited { used, limit })
            }
            _ => match self.takes_writes().await {
                Err(error) if error.cause() == HealthCause::RedisFull => Ok(Memory::Hidden { is_full: true }),
                other => other.map(|()| Memory::Hidden { is_full: false }),
            },
        }
    }

    /// Whether events have to go. The streams are measured only if their size can decide it.
    pub async fn needs_trimming(&self, memory: Memory) -> StreamResult<bool> {
        if memory.needs_trimming(0) {
            return Ok(true);
        }
        let mut bytes = 0;
        for stream in EVENT_STREAMS.iter().filter(|_| memory.is_short()) {
            bytes += self.estimated_bytes(&self.key(stream)).await?;
        }
        Ok(memory.needs_trimming(bytes))
    }

    /// How much may be appended to a stream of events now. The stream is measured only if memory is short.
    pub async fn room_for(&self, stream: &Destination) -> StreamResult<EventRoom> {
        let memory = self.memory().await?;
        if !memory.is_short() {
            return Ok(memory.room_for(0, true));
        }
        let key = self.key(stream);
        let can_be_trimmed = self.groups_at_first_entry(stream).await?.is_empty();
        Ok(memory.room_for(self.estimated_bytes(&key).await?, can_be_trimmed))
    }

    /// How many old events may be resent now.
    pub async fn room_to_resend(&self) -> StreamResult<usize> {
        let length = self.lengths(&[Destination::EVENTS]).await?.iter().sum::<usize>() as u64;
        let groups = self.users_groups(&Destination::EVENTS).await?;
        let behind = groups.iter().map(|group| match group.unread {
            Some(unread) if !group.holds_first_entry => length.min(group.pending + unread),
            _ => length,
        });
        let needed = behind.max().unwrap_or(0);
        let bytes = self.memory().await?.room_to_resend(needed * ENTRY_BYTES, (length - needed) * ENTRY_BYTES);
        Ok(usize::try_from(bytes / ENTRY_BYTES).unwrap_or(usize::MAX))
    }

    pub(super) fn trimmed_key(&self, stream: &Destination) -> String {
        format!("{}:trimmed", self.key(stream))
    }

    /// Deletes a batch of the oldest events that every group has acknowledged, and returns their number for each stream.
    /// `newest_ms` has the time of the newest entry that may go from each stream.
    pub async fn trim_early(&self, newest_ms: &[(Destination, u64)], memory: Memory) -> StreamResult<Vec<usize>> {
        let mut call = scripts::TRIM_EARLY.prepare_invoke();
        call.arg(TRIM_BATCH).arg(GROUP).arg(memory.limit());
        for (stream, ms) in newest_ms {
            call.key(self.key(stream)).key(self.trimmed_key(stream)).arg(ms);
        }
        let mut connection = self.connection().await?;
        call.invoke_async(&mut **connection).await.map_err(|error| classify(error, "of the events"))
    }

    /// How far a stream was trimmed early.
    pub async fn trimmed(&self, stream: &Destination) -> StreamResult<Option<Trimmed>> {
        let key = self.trimmed_key(stream);
        let text: Option<String> = self.connection().await?.get(&key).await.map_err(|error| classify(error, &key))?;
        Ok(text.as_deref().and_then(Trimmed::parse))
    }

    /// What the status reports about memory.
    pub async fn shortage(&self) -> StreamResult<Shortage> {
        let memory = self.memory().await?;
        if memory == Memory::Unlimited {
            return Ok(Shortage::default());
        }
        let mut shortened = Vec::new();
        for stream in EVENT_STREAMS {
            if let Some(trimmed) = self.trimmed(stream).await?.filter(|trimmed| trimmed.still_applies(memory)) {
                let kept_ms = self.now_ms().await?.saturating_sub(trimmed.until.ms);
                shortened.push((stream.clone(), Duration::from_millis(kept_ms)));
            }
        }
        let eviction_policy = self.eviction_policy().await?.filter(|policy| policy != "noeviction");
        Ok(Shortage { shortened, blocking_groups: self.blocking_groups(memory).await?, eviction_policy })
    }

    /// The groups that keep Redis short of memory.
    pub async fn blocking_groups(&self, memory: Memory) -> StreamResult<Vec<BlockingGroup>> {
        let mut blocking = Vec::new();
        for stream in EVENT_STREAMS.iter().filter(|_| memory.is_short()) {
            let key = self.key(stream);
            let names = self.groups_at_first_entry(stream).await?;
            if !names.is_empty() && memory.is_filled_by(self.estimated_bytes(&key).await?) {
                let group = |name| BlockingGroup { stream: stream.clone(), key: key.clone(), name };
                blocking.extend(names.into_iter().map(group));
            }
        }
        Ok(blocking)
    }

    /// The groups that haven't acknowledged a stream's first entry.
    async fn groups_at_first_entry(&self, stream: &Destination) -> StreamResult<Vec<String>> {
        let groups = self.users_groups(stream).await?.into_iter().filter(|group| group.holds_first_entry);
        Ok(groups.map(|group| String::from_utf8_lossy(&group.name).into_owned()).collect())
    }

    async fn estimated_bytes(&self, key: &str) -> StreamResult<u64> {
        let failed = |error| classify(error, key);
        let mut connection = self.connection().await?;
        let usage = redis::cmd("MEMORY").arg(("USAGE", key, "SAMPLES", SAMPLES)).query_async(&mut **connection).await;
        match unless_forbidden::<Option<u64>>(usage).map_err(failed)?.flatten() {
            Some(bytes) => Ok(bytes),
            None => Ok(connection.xlen::<_, u64>(key).await.map_err(failed)? * ENTRY_BYTES),
        }
    }
}
