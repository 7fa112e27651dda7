//! A reader's place in the event log, and where reading resumes if the log has changed under it.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chrono::{DateTime, Datelike, TimeDelta, Utc};
use uuid::Uuid;

/// Covers the difference between the clocks of the old and the new primary after a failover.
pub const OVERLAP: TimeDelta = TimeDelta::minutes(5);

/// The first byte of a cursor's text.
const FORMAT: u8 = 1;

/// Names the last event that a reader has passed. The default lies before the first event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Cursor {
    /// The event's position.
    pub position: i64,
    pub id: Uuid,
    /// When it was logged.
    pub logged_at: DateTime<Utc>,
}

/// Where reading continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resume {
    /// After this position.
    After(i64),
    /// With the events logged since this time, because a failover or restore has replaced the cursor's part of the log.
    Since(DateTime<Utc>),
    /// Retention has deleted events after the cursor.
    Expired,
}

impl Cursor {
    /// `found` is what the log holds at this cursor's position, and `start` the last event that retention has deleted.
    ///
    /// The time must match too: an event that is logged again may get its old position, but other predecessors.
    pub fn resume(self, found: Option<Cursor>, start: Cursor) -> Resume {
        if found == Some(self) || start == self {
            Resume::After(self.position)
        } else if self.position < start.position || start.position > 0 && self.logged_at - OVERLAP <= start.logged_at {
            Resume::Expired
        } else {
            Resume::Since(self.logged_at - OVERLAP)
        }
    }

    /// Reads the text that `Display` writes.
    pub fn parse(text: &str) -> Option<Cursor> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (position, rest) = bytes.strip_prefix(&[FORMAT])?.split_first_chunk()?;
        let (micros, id) = rest.split_first_chunk()?;
        let cursor = Cursor {
            position: i64::from_be_bytes(*position),
            id: Uuid::from_slice(id).ok()?,
            logged_at: DateTime::from_timestamp_micros(i64::from_be_bytes(*micros))?,
        };
        (cursor.position >= 0 && (1970..=9999).contains(&cursor.logged_at.year())).then_some(cursor)
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (position, micros) = (self.position.to_be_bytes(), self.logged_at.timestamp_micros().to_be_bytes());
        f.write_str(&URL_SAFE_NO_PAD.encode([&[FORMAT][..], &position, &micros, self.id.as_bytes()].concat()))
    }
}

impl From<(i64, Uuid, DateTime<Utc>)> for Cursor {
    fn from((position, id, logged_at): (i64, Uuid, DateTime<Utc>)) -> Self {
        Cursor { position, id, logged_at }
    }
}
