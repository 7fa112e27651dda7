//! Which tenants exist. They have no table of their own: the first token or submission creates one.

use diesel::sql_types::{Bool, Text};
use diesel_async::RunQueryDsl;

use super::statement::statement;
use super::{Pool, StoreResult};

/// Does the tenant have a token, a submission, or counters of submissions that have expired?
pub async fn exists(pool: &Pool, tenant: &str) -> StoreResult<bool> {
    let sql =
        "select exists (select from api_tokens where tenant = $1) or exists (select from submissions where tenant = $1)
                   or exists (select from problem_stats where tenant = $1)";
    Ok(statement::<Bool>(sql).bind::<Text, _>(tenant).get_result(&mut pool.get().await?).await?)
}
