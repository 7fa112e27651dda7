//! The comparisons that wait for an operator's decision.

use chrono::{DateTime, Utc};
use diesel::sql_types::{BigInt, Nullable, Text, Timestamptz, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::statement::statement;
use crate::{Pool, StoreResult};

/// A comparison that is finished, or that only hanging submissions keep from finishing.
#[derive(Clone, Debug, PartialEq, Eq, diesel::Queryable)]
pub struct Undecided {
    pub id: Uuid,
    pub reason: Option<String>,
    pub since: DateTime<Utc>,
    /// Submissions whose new verdict has not come.
    pub unfinished: i64,
}

/// The newest five of a tenant.
pub async fn list(pool: &Pool, tenant: &str) -> StoreResult<Vec<Undecided>> {
    let query = statement::<(SqlUuid, Nullable<Text>, Timestamptz, BigInt)>(include_str!("undecided.sql"));
    Ok(query.bind::<Text, _>(tenant).load(&mut pool.get().await?).await?)
}
