//! What replicas store in Redis about PostgreSQL: its last known position, its rivals, and why it refuses submissions.

use judge_relay_protocol::Destination;
use judge_relay_protocol::health::HealthReport;
use judge_relay_protocol::position::{Timeline, Watermark};
use judge_relay_protocol::rivals::Rivals;
use redis::AsyncCommands;
use redis::streams::StreamRangeReply;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::error::classify;
use super::{Entry, StreamResult, Streams, entry_of, scripts};

/// A report that its process does not renew expires after this many seconds.
const REPORT_SECONDS: u64 = 15;

/// PostgreSQL's last known position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Its system identifier.
    pub system: i64,
    /// Servers of that system with a lower timeline are outdated.
    pub timeline: u32,
    /// Its newest watermark.
    pub watermark: Option<Watermark>,
    /// Names the command with which an operator has lowered the timeline. Each process follows it once.
    pub acceptance: Option<Uuid>,
}

impl Position {
    /// System and timeline.
    pub fn server(&self) -> Timeline {
        Timeline { system: self.system, number: self.timeline }
    }
}

/// The position as it was read.
#[derive(Clone, Debug)]
pub struct StoredPosition(Vec<u8>);

impl StoredPosition {
    /// `None`: there is none, or it is unreadable.
    pub fn position(&self) -> Option<Position> {
        serde_json::from_slice(&self.0).ok()
    }
}

impl Streams {
    async fn note(&self, name: &str) -> StreamResult<Vec<u8>> {
        let key = self.prefixed(name);
        let mut connection = self.connection().await?;
        let value: Option<Vec<u8>> = connection.get(&key).await.map_err(|error| classify(error, &key))?;
        Ok(value.unwrap_or_default())
    }

    /// Reads PostgreSQL's position.
    pub async fn position(&self) -> StreamResult<StoredPosition> {
        self.note("postgres").await.map(StoredPosition)
    }

    /// Replaces the position. False: another process changed it since it was read.
    pub async fn replace_position(&self, old: &StoredPosition, new: &Position) -> StreamResult<bool> {
        self.replace_note("postgres", &old.0, serde_json::json!(new)).await
    }

    /// The servers that were seen to take writes beside the one in use.
    pub async fn rivals(&self) -> StreamResult<Rivals> {
        Ok(serde_json::from_slice(&self.note("rivals").await?).unwrap_or_default())
    }

    /// Changes them. `change` is called again if another process came between.
    pub async fn change_rivals(&self, change: impl Fn(&Rivals) -> Rivals) -> StreamResult<()> {
        loop {
            let stored = self.note("rivals").await?;
            let old: Rivals = serde_json::from_slice(&stored).unwrap_or_default();
            let new = change(&old);
            if new == old || self.replace_note("rivals", &stored, serde_json::json!(new)).await? {
                return Ok(());
            }
        }
    }

    async fn replace_note(&self, name: &str, old: &[u8], new: serde_json::Value) -> StreamResult<bool> {
        let key = self.prefixed(name);
        let mut connection = self.connection().await?;
        let mut invocation = scripts::REPLACE.key(&key);
        invocation.arg(old).arg(new.to_string());
        invocation.invoke_async(&mut **connection).await.map_err(|error| classify(error, &key))
    }

    /// The latest report of a process that refuses submissions, and that process.
    pub async fn shared_report(&self) -> StreamResult<Option<(Uuid, HealthReport)>> {
        Ok(serde_json::from_slice(&self.note("refusal").await?).ok())
    }

    /// Stores the report of this process, or withdraws it.
    pub async fn share_report(&self, instance: Uuid, report: Option<&HealthReport>) -> StreamResult<()> {
        let key = self.prefixed("refusal");
        let command = match report {
            Some(report) => redis::Cmd::set_ex(&key, serde_json::json!([instance, report]).to_string(), REPORT_SECONDS),
            None if self.shared_report().await?.is_some_and(|(author, _)| author == instance) => redis::Cmd::del(&key),
            None => return Ok(()),
        };
        command.exec_async(&mut **self.connection().await?).await.map_err(|error| classify(error, &key))
    }

    /// Up to `count` entries of a stream after the id `after`. No group sees this.
    pub async fn entries_after(
        &self,
        destination: &Destination,
        after: &str,
        count: usize,
    ) -> StreamResult<Vec<Entry>> {
        let key = self.key(destination);
        let mut connection = self.connection().await?;
        let reply: StreamRangeReply = connection
            .xrange_count(&key, format!("({after}"), "+", count)
            .await
            .map_err(|error| classify(error, &key))?;
        Ok(reply.ids.into_iter().map(|id| entry_of(key.clone(), id)).collect())
    }
}
