//! The current verdicts of many submissions with their reports, but without their histories.

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use judge_relay_protocol::Verdict;
use uuid::Uuid;

use super::with_secrets;
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{row, sql_file};
use crate::{Pool, StoreResult};

/// One read ends with the report that exceeds this total.
const READ_BYTES: i64 = 2 << 20;

row! {
    pub struct VerdictRow {
        pub id: Uuid,
        pub problem_id: String,
        pub created_at: DateTime<Utc>,
        pub verdict: Option<Verdict>,
        /// The version behind its verdict, or else the one that will judge it.
        pub problem_version: Option<Uuid>,
        /// The JSON of [`report`](super::report).
        pub report: Option<String>,
    }
}

/// Reads as many of the first `ids` as fit into memory, and at least one. `None` stands for a deleted submission.
pub async fn read(pool: &Pool, tenant: &str, ids: &[Uuid]) -> StoreResult<Vec<Option<VerdictRow>>> {
    let statement = sql_file!(
        "verdicts.sql",
        tenant,
        shadows_tenant = HiddenTenant::Shadows.of(tenant),
        ids,
        with_secrets = with_secrets(),
        bytes_max = READ_BYTES
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
