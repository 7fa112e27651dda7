//! Measures and limits Redis's memory, with none of the service's own code.

use std::collections::HashMap;

use anyhow::Context;
use redis::aio::MultiplexedConnection;
use redis::{FromRedisValue, InfoDict, Value};

use super::streams::connect;

/// A connection to the drill's Redis.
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
