//! How far the consumers of the event log are behind.

use diesel::Queryable;
use diesel::sql_types::{BigInt, Double, Text};
use diesel_async::RunQueryDsl;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::statement::statement;
use super::{Pool, StoreResult};

/// What one consumer has not processed yet.
#[derive(Clone, Debug, PartialEq, Queryable, Serialize, Deserialize, ToSchema)]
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

/// The lag of every known consumer of the log.
pub async fn of_log(pool: &Pool) -> StoreResult<Vec<ConsumerLag>> {
    let lags = statement::<(Text, Text, Text, BigInt, Double)>(include_str!("consumer_lag.sql"));
    Ok(lags.load(&mut pool.get().await?).await?)
}

/// The named readers of one tenant's feed, by name.
pub async fn of_readers(pool: &Pool, tenant: &str) -> StoreResult<Vec<ConsumerLag>> {
    let mut lags = of_log(pool).await?;
    lags.retain(|lag| lag.kind == "reader" && lag.tenant == tenant);
    lags.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(lags)
}
