//! Takes over the entries of dead readers, and counts the takeovers of each.
//!
//! Redis's delivery count is unsuitable: it grows whenever a reader rereads its pending list, as it does throughout an
//! outage. So takeovers have their own counter, which is reset when a reader handles the entry without crashing.
//!
//! We use `XPENDING` and a script instead of `XAUTOCLAIM`, which can neither check the owner's heartbeat nor inspect an
//! entry before claiming it.

use std::time::Duration;

use judge_relay_protocol::Destination;
use redis::AsyncCommands;
use redis::streams::StreamClaimReply;

use super::error::classify;
use super::{Entry, GROUP, PendingEntry, StreamResult, Streams, entry_of, scripts};

/// The expiry of an unchanged counter; its entry has been handled by then.
const REMEMBERED: Duration = Duration::from_secs(24 * 3600);

impl Streams {
    fn takeovers_key(&self, destination: &Destination, id: &str) -> String {
        format!("{}:taken:{destination}:{id}", self.prefix)
    }

    /// Finds up to `limit` entries orphaned by a manual `XGROUP DELCONSUMER`, `XGROUP SETID` or `XACK`, and makes them
    /// pending under a dead consumer. Returns their number.
    pub async fn adopt_orphans(&self, destination: &Destination, limit: usize) -> StreamResult<usize> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let mut invocation = scripts::ADOPT.key(&key);
        invocation.arg(GROUP).arg("orphaned").arg(limit);
        invocation.invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))
    }

    /// Takes one pending entry over, if its owner is still the one that was seen and it has idled this long since, and
    /// counts that. `None`: another replica was first, or the entry is gone (Redis then drops it from the pending
    /// list).
    pub async fn take_over(
        &self,
        destination: &Destination,
        seen: &PendingEntry,
        consumer: &str,
    ) -> StreamResult<Option<Entry>> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let reply: Option<StreamClaimReply> = scripts::TAKE_OVER
            .key(&key)
            .key(self.takeovers_key(destination, &seen.id))
            .arg(GROUP)
            .arg(&seen.id)
            .arg(&seen.consumer)
            .arg(consumer)
            .arg(u64::try_from(seen.idle.as_millis()).unwrap_or(u64::MAX))
            .arg(REMEMBERED.as_secs())
            .invoke_async(&mut **connection)
            .await
            .map_err(|error| classify(error, &key))?;
        let mut ids = reply.map(|reply| reply.ids).unwrap_or_default();
        Ok(ids.pop().map(|id| entry_of(key, id)))
    }

    /// How often an entry was taken over since a reader last survived it.
    pub async fn takeovers(&self, destination: &Destination, id: &str) -> StreamResult<usize> {
        let mut connection = self.connection().await?;
        let key = self.takeovers_key(destination, id);
        let count: Option<usize> = connection.get(&key).await.map_err(|error| classify(error, &key))?;
        Ok(count.unwrap_or(0))
    }

    /// Resets the counter. A reader handled the entry and is alive, so the entry did not cause the earlier crashes.
    pub async fn survived(&self, destination: &Destination, id: &str) -> StreamResult<()> {
        let mut connection = self.connection().await?;
        let key = self.takeovers_key(destination, id);
        connection.del(&key).await.map_err(|error| classify(error, &key))
    }
}
