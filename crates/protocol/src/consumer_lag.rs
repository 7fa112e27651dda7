//! How far the consumers of events are behind, whichever store they read from.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The events that one consumer hasn't processed yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ConsumerLag {
    /// `group` (a consumer group of the Redis stream), `reader` (a reader of the feed) or `webhook`.
    pub kind: String,
    /// The consumer's tenant. It's empty for a group, because a group reads the events of all tenants.
    pub tenant: String,
    /// Its name.
    pub name: String,
    /// The number of events that are waiting for the consumer. Counting may stop at 10,000.
    pub events: i64,
    /// The age of the oldest waiting event, or 0 if there aren't any.
    pub seconds: f64,
}
