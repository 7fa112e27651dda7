//! The judger's reports behind verdict events.

use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::db::sql::{column, sql_file};
use crate::reports::journey::with_secrets;
use crate::{Pool, StoreResult};

/// Names the verdict of one generation.
#[derive(Clone, Copy, Debug)]
pub struct VerdictKey<'a> {
    /// The submission's tenant.
    pub tenant: &'a str,
    pub submission: Uuid,
    pub generation: i32,
}

/// The report of each verdict, in their order; none if it has expired or was received with more than `bytes_max`.
pub async fn of(
    pool: &Pool,
    verdicts: &[VerdictKey<'_>],
    bytes_max: usize,
) -> StoreResult<Vec<Option<serde_json::Value>>> {
    if verdicts.is_empty() {
        return Ok(Vec::new());
    }
    let statement = sql_file!(
        "reports.sql",
        with_secrets = with_secrets(),
        tenants = column(verdicts, |verdict| verdict.tenant),
        submissions = column(verdicts, |verdict| verdict.submission),
        generations = column(verdicts, |verdict| verdict.generation),
        bytes_max = i64::try_from(bytes_max).unwrap_or(i64::MAX)
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
