//! The judger's reports behind verdict events.

use diesel::sql_types::{Array, BigInt, Integer, Jsonb, Nullable, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::statement::statement;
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
    Ok(statement::<Nullable<Jsonb>>(include_str!("reports.sql"))
        .bind::<Array<Text>, _>(verdicts.iter().map(|verdict| verdict.tenant).collect::<Vec<_>>())
        .bind::<Array<SqlUuid>, _>(verdicts.iter().map(|verdict| verdict.submission).collect::<Vec<_>>())
        .bind::<Array<Integer>, _>(verdicts.iter().map(|verdict| verdict.generation).collect::<Vec<_>>())
        .bind::<BigInt, _>(i64::try_from(bytes_max).unwrap_or(i64::MAX))
        .load(&mut pool.get().await?)
        .await?)
}
