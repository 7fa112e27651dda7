//! The stream of own events, and the cursor that says how much of the event log it holds.

use judge_relay_protocol::Destination;
use judge_relay_protocol::cursor::Cursor;
use uuid::Uuid;

use super::error::classify;
use super::{StreamResult, Streams, scripts};

/// An own event as its entry has it.
#[derive(Clone, Debug)]
pub struct OwnEventOut<'a> {
    /// Its place in the event log.
    pub cursor: Cursor,
    pub id: Uuid,
    pub tenant: &'a str,
    pub aggregate_type: &'a str,
    pub aggregate_id: &'a str,
    pub sequence: i64,
    pub event_type: &'a str,
    pub schema_version: i32,
    pub occurred_ms: i64,
    /// JSON text.
    pub payload: &'a str,
}

impl Streams {
    /// The last own event that was appended; none if the stream is new or was lost.
    pub async fn own_cursor(&self) -> StreamResult<Option<Cursor>> {
        Ok(Cursor::parse(&self.call_append_own("", &[]).await?))
    }

    /// The memory of the stream. Every node is counted, because payloads differ too much for a sample.
    pub async fn own_bytes(&self) -> StreamResult<u64> {
        let key = self.key(&Destination::OWN_EVENTS);
        let mut connection = self.connection().await?;
        let bytes: Option<u64> = redis::cmd("MEMORY")
            .arg("USAGE")
            .arg(&key)
            .arg(("SAMPLES", 0))
            .query_async(&mut **connection)
            .await
            .map_err(|error| classify(error, &key))?;
        Ok(bytes.unwrap_or(0))
    }

    /// Appends events if the stream's cursor is still `after`. Returns whether it was.
    pub async fn append_own(&self, after: Option<Cursor>, events: &[OwnEventOut<'_>]) -> StreamResult<bool> {
        let expected = after.map(|cursor| cursor.to_string()).unwrap_or_default();
        Ok(self.patient().call_append_own(&expected, events).await? == expected)
    }

    async fn call_append_own(&self, expected: &str, events: &[OwnEventOut<'_>]) -> StreamResult<String> {
        let key = self.key(&Destination::OWN_EVENTS);
        let mut call = scripts::APPEND_OWN.prepare_invoke();
        call.key(&key).key(format!("{key}:cursor"));
        if let Some(last) = events.last() {
            call.arg(expected).arg(last.cursor.to_string()).arg(events.len());
        }
        for event in events {
            call.arg(("event_id", event.id.to_string()))
                .arg(("tenant", event.tenant))
                .arg(("aggregate_type", event.aggregate_type))
                .arg(("aggregate_id", event.aggregate_id))
                .arg(("sequence", event.sequence))
                .arg(("event_type", event.event_type))
                .arg(("schema_version", event.schema_version))
                .arg(("occurred_ms", event.occurred_ms))
                .arg(("payload", event.payload));
        }
        let mut connection = self.connection().await?;
        call.invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))
    }
}
