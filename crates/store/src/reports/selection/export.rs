//! The plain rows of a list that is downloaded whole.

use chrono::{DateTime, Utc};
use diesel_async::{AsyncPgConnection, RunQueryDsl};
use judge_relay_judging::problem::scoring::GroupScore;
use uuid::Uuid;

use super::windows::Range;
use super::{ListedRow, Scan, Selection};
use crate::StoreResult;
use crate::db::sql::{decoded, row, sql_file};

row! {
    /// A submission, without the names of its user, problem and contest.
    pub struct ExportedRow {
        pub id: Uuid,
        pub external_id: Option<String>,
        pub user_id: String,
        pub problem_id: String,
        pub contest_id: Option<String>,
        pub course_id: Option<String>,
        /// Any of the names of its language.
        pub spelling: Option<String>,
        pub lane: String,
        pub state: String,
        pub verdict: Option<String>,
        pub time_max_ms: Option<i64>,
        pub memory_max_bytes: Option<i64>,
        pub created_at: DateTime<Utc>,
        pub judged_at: Option<DateTime<Utc>>,
        pub excluded_at: Option<DateTime<Utc>>,
        pub score: Option<String>,
        pub max_score: Option<String>,
        group_scores: Option<String>,
    }
}

impl ExportedRow {
    pub fn group_scores(&self) -> StoreResult<Vec<GroupScore>> {
        let groups: Option<Vec<GroupScore>> = self.group_scores.as_deref().map_or(Ok(None), decoded)?;
        Ok(groups.unwrap_or_default())
    }
}

impl ListedRow for ExportedRow {
    fn id(&self) -> Uuid {
        self.id
    }

    async fn load(
        connection: &mut AsyncPgConnection,
        tenant: &str,
        selection: &Selection,
        range: Range,
        limit: i64,
    ) -> StoreResult<Vec<ExportedRow>> {
        let matching = selection.matching(tenant, range, Scan::Newest);
        Ok(sql_file!("export.sql", matching, tenant, limit).load(connection).await?)
    }
}
