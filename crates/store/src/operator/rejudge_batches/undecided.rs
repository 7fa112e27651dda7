//! The comparisons that wait for an operator's decision.

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use uuid::Uuid;

use crate::db::sql::{row, sql_file};
use crate::reports::result_table::ResultFilter;
use crate::reports::selection::batch_name;
use crate::{Pool, StoreResult};

row! {
    /// A comparison that is finished, or that only hanging submissions keep from finishing.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Undecided {
        pub id: Uuid,
        pub name: String,
        pub since: DateTime<Utc>,
        /// Submissions whose new verdict has not come.
        pub unfinished: i64,
    }
}

/// The newest five of a tenant.
pub async fn list(pool: &Pool, tenant: &str) -> StoreResult<Vec<Undecided>> {
    let query = sql_file!("undecided.sql", tenant, name = batch_name("b.reason", "b.selection", "b.id"));
    Ok(query.load(&mut pool.get().await?).await?)
}

row! {
    /// A comparison that is neither applied nor discarded.
    #[derive(Clone, Debug)]
    pub struct OpenComparison {
        pub id: Uuid,
        /// None if it covers all problems of a contest or course.
        pub problem_id: Option<String>,
    }
}

/// The open comparisons of whole problems that can change a table of results, newest first.
pub async fn for_results(pool: &Pool, tenant: &str, table: &ResultFilter) -> StoreResult<Vec<OpenComparison>> {
    let query = sql_file!("for_results.sql", tenant, contest_id = &table.contest_id, course_id = &table.course_id);
    Ok(query.load(&mut pool.get().await?).await?)
}
