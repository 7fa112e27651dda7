//! How far a PostgreSQL server has written. Redis keeps a copy, which reveals a server that has lost data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

/// The history that a primary writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeline {
    /// The system identifier, which standbys and physical backups share with their primary.
    pub system: i64,
    /// Rises with every promotion.
    pub number: u32,
}

/// A committed row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watermark {
    /// The rising number.
    pub number: i64,
    /// The timeline of the server that committed it.
    pub timeline: i64,
    /// When. After a loss the same number is written again, at another time.
    pub written_at: DateTime<Utc>,
}
