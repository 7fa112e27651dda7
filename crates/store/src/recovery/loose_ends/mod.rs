//! Events that haven't reached their stream, and results and submissions that nothing accounts for.

use diesel_async::RunQueryDsl;

use crate::db::sql::sql_file;
use crate::recovery::reconciliation;
use crate::{Pool, StoreResult};

/// The counts and the age cover all tenants.
#[derive(Clone, Copy, Debug, Default)]
pub struct LooseEnds {
    /// How long the oldest event has been waiting to be published.
    pub events_seconds: f64,
    /// Recent results for submissions or generations that the database doesn't have.
    pub unknown_results: i64,
    /// Committed submissions that are neither in progress nor finished.
    pub missing_submissions: i64,
}

/// Reads the current state. `lanes_add_up` comes from [`reconciliation::check_lanes`].
pub async fn read(pool: &Pool, lanes_add_up: bool) -> StoreResult<LooseEnds> {
    let missing_submissions = if lanes_add_up { 0 } else { reconciliation::read(pool).await?.missing() };
    let (events_seconds, unknown_results): (f64, i64) =
        sql_file!("read.sql").get_result(&mut pool.get().await?).await?;
    Ok(LooseEnds { events_seconds, unknown_results, missing_submissions })
}
