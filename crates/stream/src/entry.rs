//! Encodes and decodes stream entries. A missing or unreadable field is reported, never guessed. This module does not
//! depend on Redis, so the fuzz targets can use it.

use judge_relay_protocol::{Destination, Generation, JudgeId, SubmissionId};
use uuid::Uuid;

use super::Bytes;

/// The newest entry format that this version understands.
pub const SCHEMA_VERSION: i16 = 1;

/// An entry as read from Redis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Its stream's key.
    pub key: String,
    pub id: String,
    pub fields: Vec<(String, Vec<u8>)>,
}

/// Why an entry cannot be handled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Undecodable {
    /// It is broken: keep it as a dead letter.
    Broken(String),
    /// A newer version wrote it: leave it for a newer process.
    Newer(i16),
}

impl Entry {
    /// When Redis appended it, milliseconds since 1970 on Redis's clock.
    pub fn appended_ms(&self) -> Option<u64> {
        self.id.split('-').next()?.parse().ok()
    }

    fn bytes(&self, name: &str) -> Result<&[u8], Undecodable> {
        let field = self.fields.iter().find(|(field, _)| field == name);
        field.map(|(_, value)| &value[..]).ok_or_else(|| Undecodable::Broken(format!("field {name} is missing")))
    }

    /// The value of a field.
    pub fn parsed<T: std::str::FromStr>(&self, name: &str) -> Result<T, Undecodable> {
        let text = std::str::from_utf8(self.bytes(name)?).ok();
        text.and_then(|text| text.parse().ok())
            .ok_or_else(|| Undecodable::Broken(format!("field {name} is unreadable")))
    }

    /// The submission that it names, for the log. The rest of the entry may be unreadable.
    pub fn submission_id(&self) -> Option<String> {
        self.parsed::<Uuid>("submission_id").ok().map(|id| id.to_string())
    }

    /// The version comes first: what a newer process wrote need not make sense to this one.
    fn check_version(&self) -> Result<(), Undecodable> {
        let version: i16 = self.parsed("schema_version")?;
        if version > SCHEMA_VERSION { Err(Undecodable::Newer(version)) } else { Ok(()) }
    }

    /// The fields as JSON, for a dead letter; bytes that are no text are shown as hex.
    pub fn to_json(&self) -> Vec<u8> {
        let value = |bytes: &[u8]| match std::str::from_utf8(bytes) {
            Ok(text) => serde_json::json!(text),
            Err(_) => serde_json::json!({ "hex": hex::encode(bytes) }),
        };
        let fields: serde_json::Map<String, serde_json::Value> =
            self.fields.iter().map(|(name, bytes)| (name.clone(), value(bytes))).collect();
        serde_json::Value::Object(fields).to_string().into_bytes()
    }
}

/// An event to append to a stream.
#[derive(Clone, Debug, PartialEq)]
pub struct EventOut {
    /// `judge:<lane>` or `events`.
    pub destination: Destination,
    /// The outbox row.
    pub event_id: Uuid,
    /// The replay number.
    pub replay: i32,
    /// The id of its aggregate.
    pub aggregate_id: Uuid,
    /// Its position among the aggregate's events.
    pub sequence: i64,
    pub generation: Generation,
    pub event_type: String,
    /// The version of the entry format.
    pub schema_version: i16,
    /// Why it was written.
    pub cause: String,
    /// When it happened, milliseconds since 1970.
    pub occurred_ms: i64,
    /// JSON.
    pub payload: String,
}

impl EventOut {
    /// Names and values, as they are appended.
    pub fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = vec![
            ("schema_version", self.schema_version.to_string()),
            ("event_id", self.event_id.to_string()),
            ("event_type", self.event_type.clone()),
            ("submission_id", self.aggregate_id.to_string()),
            ("generation", self.generation.to_string()),
            ("sequence", self.sequence.to_string()),
            ("cause", self.cause.clone()),
            ("occurred_ms", self.occurred_ms.to_string()),
        ];
        // Only consumers need it: a repeated judging is a new intent.
        if self.destination == Destination::EVENTS {
            fields.push(("replay", self.replay.to_string()));
        }
        if self.payload != "{}" {
            fields.push(("payload", self.payload.clone()));
        }
        fields
    }
}

/// A request for a judging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JudgeRequested {
    /// The outbox row.
    pub event_id: Uuid,
    /// What is to be judged.
    pub submission: SubmissionId,
    pub generation: Generation,
    /// When it was requested, milliseconds since 1970.
    pub occurred_ms: i64,
}

impl JudgeRequested {
    /// Reads an entry of a lane's stream.
    pub fn read(entry: &Entry) -> Result<JudgeRequested, Undecodable> {
        entry.check_version()?;
        Ok(JudgeRequested {
            event_id: entry.parsed("event_id")?,
            submission: SubmissionId(entry.parsed("submission_id")?),
            generation: Generation(entry.parsed("generation")?),
            occurred_ms: entry.parsed("occurred_ms")?,
        })
    }
}

/// A finish that is buffered in Redis until PostgreSQL is available.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BufferedFinish {
    /// Of which submission.
    pub submission: SubmissionId,
    /// Of which generation.
    pub generation: Generation,
    /// Which attempt.
    pub judge_id: JudgeId,
    /// The body as it came.
    pub body: Bytes,
}

impl BufferedFinish {
    /// Names and values, as they are appended.
    pub fn fields(&self) -> [(&'static str, Vec<u8>); 5] {
        [
            ("schema_version", SCHEMA_VERSION.to_string().into_bytes()),
            ("submission_id", self.submission.to_string().into_bytes()),
            ("generation", self.generation.to_string().into_bytes()),
            ("judge_id", self.judge_id.to_string().into_bytes()),
            ("body", self.body.to_vec()),
        ]
    }

    /// Reads an entry of the results stream.
    pub fn read(entry: &Entry) -> Result<BufferedFinish, Undecodable> {
        entry.check_version()?;
        Ok(BufferedFinish {
            submission: SubmissionId(entry.parsed("submission_id")?),
            generation: Generation(entry.parsed("generation")?),
            judge_id: entry.parsed("judge_id")?,
            body: Bytes::copy_from_slice(entry.bytes("body")?),
        })
    }
}
