//! What pages and previews read about the submitted programs. Callers pass only ids that they have found in the reader's tenant.

use std::collections::HashMap;

use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::db::sql::{row, sql, sql_file};
use crate::{Pool, StoreResult};

row! {
    /// Facts about a program that reveal nothing of its source.
    #[derive(Clone, Debug, Default)]
    pub struct Outline {
        /// The submission.
        pub id: Uuid,
        /// False for a submission that was imported without its request.
        pub has_request: bool,
        /// The judger's word for the result of each case.
        pub cases: Vec<String>,
    }
}

/// The outlines of these submissions, by id.
pub async fn outlines(pool: &Pool, ids: &[Uuid]) -> StoreResult<HashMap<Uuid, Outline>> {
    let rows: Vec<Outline> = sql_file!("outlines.sql", ids).load(&mut pool.get().await?).await?;
    Ok(rows.into_iter().map(|row| (row.id, row)).collect())
}

/// The current requests of those submissions that have one.
pub async fn requests(pool: &Pool, ids: &[Uuid]) -> StoreResult<Vec<String>> {
    let statement = sql!(
        "select body from submissions s
         join judge_requests r on r.submission_id = s.id and r.generation = s.generation
         where s.id = any({ids})",
        ids
    );
    Ok(statement.load(&mut pool.get().await?).await?)
}
