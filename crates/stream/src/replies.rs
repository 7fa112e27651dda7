//! Typed replies from Redis.

use std::time::Duration;

use redis::streams::{StreamId, StreamReadReply};

use super::Entry;
use super::error::note_code;

/// The outcome of appending one entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Appended {
    /// It is in the stream under this id.
    Now(String),
    /// It was already there: an earlier append succeeded, but its row was not marked.
    Before(String),
    /// The stream is missing.
    StreamMissing,
    /// Redis refused this entry; its deduplication key is gone again.
    Refused(String),
}

/// An entry that was read and not acknowledged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingEntry {
    pub id: String,
    /// The consumer that read it last.
    pub consumer: String,
    /// How long ago.
    pub idle: Duration,
    /// Redis's delivery count. Rereading one's own pending entries counts too, so it does not measure crashes.
    pub deliveries: usize,
}

/// A stream's size, for metrics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Depth {
    /// Entries in the stream.
    pub length: u64,
    /// Entries read and not acked.
    pub pending: u64,
    /// When the oldest entry was appended, milliseconds since 1970 on Redis's clock.
    pub oldest_ms: Option<u64>,
}

/// Converts an entry from Redis, sorting its fields by name.
pub(super) fn entry_of(key: String, id: StreamId) -> Entry {
    let bytes = |value: redis::Value| redis::from_redis_value::<Vec<u8>>(value).unwrap_or_default();
    let mut fields: Vec<(String, Vec<u8>)> = id.map.into_iter().map(|(name, value)| (name, bytes(value))).collect();
    fields.sort();
    Entry { key, id: id.id, fields }
}

pub(super) fn entries_of(reply: StreamReadReply) -> impl Iterator<Item = Entry> {
    reply.keys.into_iter().flat_map(|stream| stream.ids.into_iter().map(move |id| entry_of(stream.key.clone(), id)))
}

pub(super) fn appended((word, detail): (String, String)) -> Appended {
    match word.as_str() {
        "now" => Appended::Now(detail),
        "before" => Appended::Before(detail),
        "missing" => Appended::StreamMissing,
        _ => {
            note_code(&detail);
            Appended::Refused(detail)
        }
    }
}
