//! Webhook endpoints and their deliveries. Whoever changes deliveries holds the lock on their endpoint's row.
//!
//! `EndpointHealth::record` in `protocol::webhook::delivery` decides whether and when a delivery is retried;
//! [`sending`] stores that.

pub mod deliveries;
pub mod endpoints;
pub mod retention;
pub mod sending;

use chrono::{DateTime, Utc};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::db::sql::sql_file;
use crate::{StoreError, StoreResult};

/// One request to an endpoint.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct WebhookAttempt {
    /// When the request started.
    pub at: DateTime<Utc>,
    /// How long it took.
    pub duration_ms: u64,
    /// The HTTP status of the response.
    pub status: Option<u16>,
    /// Why the request failed. Null if the response was a 2xx.
    pub error: Option<String>,
    /// The first 256 bytes of a failed response's body, with control characters escaped. Null if there wasn't a body,
    /// or if the URL has credentials, which the response could quote.
    pub answer: Option<String>,
    /// The first 256 bytes of a redirect's `Location` header, escaped or left out in the same way as `answer`.
    pub location: Option<String>,
    /// True if the failed response came from an address that isn't public. In that case, only the environment's
    /// administrator can see `answer` and `location`.
    #[serde(default)]
    pub answer_is_private: bool,
}

impl WebhookAttempt {
    /// The result in a few words.
    pub fn summary(&self) -> String {
        self.error.clone().unwrap_or_else(|| format!("HTTP {}", self.status.unwrap_or_default()))
    }
}

/// The error omits serde's message, which could quote a secret.
fn decode<T: DeserializeOwned>(row: serde_json::Value) -> StoreResult<T> {
    serde_json::from_value(row)
        .map_err(|_| StoreError::refused(format!("a row is not a valid {}", std::any::type_name::<T>())))
}

/// Makes the first pending delivery due or not due, in each aggregate that one of these deliveries belongs to.
async fn set_heads_due(
    connection: &mut AsyncPgConnection,
    endpoint: Uuid,
    positions: &[i64],
    is_due: bool,
) -> StoreResult<()> {
    if !positions.is_empty() {
        let update = sql_file!("set_heads.sql", endpoint, positions, is_due);
        update.execute(connection).await?;
    }
    Ok(())
}
