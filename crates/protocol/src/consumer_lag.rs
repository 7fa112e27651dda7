//! How far the consumers of events are behind, whichever store they read from.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What one consumer has not processed yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ConsumerLag {
    /// `group` (of the Redis stream), `reader` (of the feed) or `webhook`.
    pub kind: String,
    /// Its tenant; empty for a group, which reads the events of all tenants.
    pub tenant: String,
    /// Its name.
    pub name: String,
    /// Events that wait for it. Counting may stop at 10,000.
    pub events: i64,
    /// The age of the oldest of them; 0 if there is none.
    pub seconds: f64,
}
