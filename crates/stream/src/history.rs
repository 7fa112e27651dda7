//! Reads Redis's replication history and checks what its streams contain. A restart or failover starts a new history
//! and may lose the newest entries. The callers decide how to react.

use judge_relay_protocol::Destination;
use judge_relay_protocol::health::HealthCause;
use uuid::Uuid;

use super::diagnosis::{field, report};
use super::error::classify;
use super::{Connection, StreamError, StreamResult, Streams, scripts};

/// The replication id of the server behind this connection. Errors: also if it is a replica, which has its master's id but may lag.
async fn history_of(connection: &mut Connection<'_>) -> StreamResult<Option<String>> {
    let info = report(connection, "INFO", "replication").await?;
    if field(&info, "role") == Some("slave") {
        let message = "this server is a read only replica".to_owned();
        return Err(StreamError::Unavailable { cause: HealthCause::RedisReadOnly, message });
    }
    Ok(field(&info, "master_replid").map(str::to_owned))
}

/// Does this connection lead to a master with another history than the `expected` one?
pub(super) async fn is_other(connection: &mut Connection<'_>, expected: Option<&str>) -> StreamResult<bool> {
    let Some(expected) = expected else { return Ok(false) };
    Ok(history_of(connection).await?.is_some_and(|history| history != expected))
}

impl Streams {
    /// The server's replication id. While it stays the same, entries can be lost only by deletion. `None`: the
    /// server does not tell it.
    pub async fn history(&self) -> StreamResult<Option<String>> {
        history_of(&mut self.connection().await?).await
    }

    /// Which of these outbox rows, given by entry id and event id, are in the stream, in order. The entry id alone proves nothing: two
    /// masters give the same ids to different entries. Errors: also if a `history` is given and the server has another one.
    pub async fn present(
        &self,
        destination: &Destination,
        rows: &[(&str, Uuid)],
        history: Option<&str>,
    ) -> StreamResult<Vec<bool>> {
        if rows.is_empty() {
            return Ok(Vec::new());
        }
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        if is_other(&mut connection, history).await? {
            let message = "its master has just changed".to_owned();
            return Err(StreamError::Unavailable { cause: HealthCause::RedisError, message });
        }
        let mut pipeline = redis::pipe();
        for (id, _) in rows {
            pipeline.xrange(&key, *id, *id);
        }
        let replies: Vec<redis::streams::StreamRangeReply> =
            pipeline.query_async(&mut **connection).await.map_err(|error| classify(error, &key))?;
        let found = replies.iter().map(|reply| reply.ids.first()?.get::<String>("event_id")?.parse::<Uuid>().ok());
        Ok(found.zip(rows).map(|(found, (_, event_id))| found == Some(*event_id)).collect())
    }

    /// Does the events stream still have every entry that was added to it? Then an event that is not there was never in this stream.
    pub async fn events_are_untrimmed(&self) -> StreamResult<bool> {
        let key = self.key(&Destination::EVENTS);
        let mut connection = self.connection().await?;
        scripts::UNTRIMMED.key(&key).invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))
    }

    /// Errors: Redis takes no new data, for example because it is full.
    pub async fn takes_writes(&self) -> StreamResult<()> {
        let key = self.prefixed("probe");
        let mut connection = self.connection().await?;
        let mut set = redis::cmd("SET");
        set.arg(&key).arg(1).arg("EX").arg(1).exec_async(&mut **connection).await.map_err(|error| classify(error, &key))
    }
}
