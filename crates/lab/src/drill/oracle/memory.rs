//! Measures and limits Redis's memory and acts as a consumer, with none of the service's own code.

use std::collections::HashMap;

use anyhow::Context;
use redis::aio::MultiplexedConnection;
use redis::streams::{StreamInfoGroupsReply, StreamReadOptions, StreamReadReply};
use redis::{AsyncCommands, FromRedisValue, InfoDict, Value};

use super::streams::connect;

/// Entries that a consumer reads at once.
const PAGE: usize = 100;

/// A connection to the drill's Redis.
#[derive(Clone)]
pub(in crate::drill) struct MemoryMeter(MultiplexedConnection);

impl MemoryMeter {
    pub async fn connect(url: &str) -> anyhow::Result<MemoryMeter> {
        Ok(MemoryMeter(connect(url).await?))
    }

    /// Sets `maxmemory` so that this many bytes are free, and returns it.
    pub async fn leave_room(&mut self, room: usize) -> anyhow::Result<usize> {
        let limit = self.info("memory").await?.get::<usize>("used_memory").context("no used_memory")? + room;
        redis::cmd("CONFIG").arg(("SET", "maxmemory", limit)).exec_async(&mut self.0).await?;
        Ok(limit)
    }

    pub async fn flush(&mut self) -> anyhow::Result<()> {
        Ok(self.0.flushall().await?)
    }

    pub async fn create_group(&mut self, key: &str, group: &str) -> anyhow::Result<()> {
        Ok(self.0.xgroup_create(key, group, "0").await?)
    }

    pub async fn destroy_group(&mut self, key: &str, group: &str) -> anyhow::Result<()> {
        Ok(self.0.xgroup_destroy(key, group).await?)
    }

    pub async fn groups(&mut self, key: &str) -> anyhow::Result<Vec<String>> {
        let reply: StreamInfoGroupsReply = self.0.xinfo_groups(key).await?;
        Ok(reply.groups.into_iter().map(|group| group.name).collect())
    }

    /// Reads and acknowledges a group's next events, and returns their IDs.
    pub async fn consume(&mut self, key: &str, group: &str) -> anyhow::Result<Vec<String>> {
        let options = StreamReadOptions::default().group(group, "drill").count(PAGE);
        let reply: Option<StreamReadReply> = self.0.xread_options(&[key], &[">"], &options).await?;
        let mut event_ids = Vec::new();
        for entry in reply.into_iter().flat_map(|reply| reply.keys).flat_map(|stream| stream.ids) {
            let () = self.0.xack(key, group, &[&entry.id]).await?;
            event_ids.push(entry.get("event_id").context("no event_id")?);
        }
        Ok(event_ids)
    }

    pub async fn bytes_of(&mut self, key: &str) -> anyhow::Result<usize> {
        Ok(redis::cmd("MEMORY").arg(("USAGE", key, "SAMPLES", 0)).query_async(&mut self.0).await?)
    }

    /// How many entries a stream has ever had, including the trimmed ones.
    pub async fn entries_added(&mut self, key: &str) -> anyhow::Result<usize> {
        let stream: HashMap<String, Value> = redis::cmd("XINFO").arg(("STREAM", key)).query_async(&mut self.0).await?;
        Ok(usize::from_redis_value_ref(stream.get("entries-added").context("no entries-added")?)?)
    }

    /// How many commands Redis has rejected for lack of memory.
    pub async fn rejected_writes(&mut self) -> anyhow::Result<usize> {
        let Some(line) = self.info("errorstats").await?.get::<String>("errorstat_OOM") else { return Ok(0) };
        Ok(line.trim_start_matches("count=").parse()?)
    }

    async fn info(&mut self, section: &str) -> anyhow::Result<InfoDict> {
        Ok(redis::cmd("INFO").arg(section).query_async(&mut self.0).await?)
    }
}
