//! The programs behind a table, for an export. No transaction outlasts a call.

use std::collections::BTreeSet;
use std::time::Duration;

use chrono::{DateTime, Utc};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl, SimpleAsyncConnection};
use serde::Deserialize;
use uuid::Uuid;

use super::{PageQuery, ResultFilter, begin_read};
use crate::db::sql::{decoded, json_row, row, sql, sql_file};
use crate::{Pool, StoreResult};

/// The timeout of a listing, as in [`LIST_SETTINGS`]. Unlike a page of the table, it reads the whole scope.
pub const LIST_LIMIT: Duration = Duration::from_secs(60);
/// It joins in bulk for the same reason as a page.
const LIST_SETTINGS: &str = "set local statement_timeout = '60s'; set local enable_nestloop = off";
/// One read ends with the request that exceeds this total.
const READ_BYTES: i64 = 2 << 20;

/// Which submissions of a user and problem are exported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// Those that earned the result, or else the chosen or the newest one.
    Counted,
    /// Also failed, cancelled and excluded ones.
    All,
}

/// What an export contains.
#[derive(Default)]
pub struct Contents {
    /// The stored submissions.
    pub ids: Vec<Uuid>,
    /// Those of them that earned a result together with others.
    pub combined: BTreeSet<Uuid>,
    pub expired: Vec<ExpiredResult>,
}

json_row! {
    /// A result whose submission retention has deleted.
    #[derive(Deserialize)]
    pub struct ExpiredResult {
        pub user_id: String,
        pub user_name: Option<String>,
        pub problem_id: String,
        pub submission_id: Option<Uuid>,
        pub submitted_at: DateTime<Utc>,
        pub score: Option<f64>,
        pub is_accepted: bool,
    }
}

/// Lists the filter's whole scope from one snapshot. It stops after `limit` submissions, or as many results.
pub async fn list(
    pool: &Pool,
    tenant: &str,
    filter: &ResultFilter,
    extent: Extent,
    limit: usize,
) -> StoreResult<Contents> {
    let all_users = PageQuery { tenant, filter, after: "", limit: 0 };
    let limit = i64::try_from(limit).unwrap_or(i64::MAX);
    let mut connection = pool.get().await?;
    connection.expect_statements_up_to(LIST_LIMIT);
    connection.transaction(async |connection| list_in(connection, all_users, extent, limit).await).await
}

async fn list_in(
    connection: &mut AsyncPgConnection,
    query: PageQuery<'_>,
    extent: Extent,
    limit: i64,
) -> StoreResult<Contents> {
    let has_expired = begin_read(connection).await?;
    connection.batch_execute(LIST_SETTINGS).await?;
    let mut contents = Contents::default();
    if extent == Extent::Counted || has_expired {
        let entries = query.entries(has_expired, query.problems_by_groups(connection).await?, None);
        let entries = sql!("select * from ({entries}) entry where is_chosen or not is_withheld", entries);
        let exported = sql_file!("exported.sql", results = query.results(entries), tenant = query.tenant, limit);
        let rows: Vec<(Option<Uuid>, Option<String>, bool)> = exported.load(connection).await?;
        for (stored_id, expired, is_one_of_several) in rows {
            contents.combined.extend(stored_id.filter(|_| is_one_of_several));
            contents.ids.extend(stored_id);
            contents.expired.extend(expired.as_deref().map(decoded).transpose()?);
        }
    }
    if extent == Extent::All {
        let stored = sql!(
            "select id from submissions
             where ({problem_id}::text is null or problem_id = {problem_id}) and {in_time} and {in_scope}
             order by id desc
             limit {limit}",
            problem_id = &query.filter.problem_id,
            in_time = query.in_time(),
            in_scope = query.in_scope(),
            limit
        );
        contents.ids = stored.load(connection).await?;
    }
    Ok(contents)
}

row! {
    pub struct StoredSource {
        pub id: Uuid,
        pub problem_id: String,
        pub user_id: String,
        pub user_name: Option<String>,
        pub submitted_at: DateTime<Utc>,
        pub state: String,
        pub is_excluded: bool,
        pub is_withheld: bool,
        pub verdict: Option<String>,
        pub score: Option<f64>,
        pub language: Option<String>,
        /// `None` if the submission was imported without it.
        pub request: Option<String>,
    }
}

/// Reads as many of the first `ids` as fit into memory, and at least one. `None` stands for a deleted submission.
pub async fn read(
    pool: &Pool,
    tenant: &str,
    ids: &[Uuid],
    trust_submitted_at: bool,
) -> StoreResult<Vec<Option<StoredSource>>> {
    let statement = sql_file!("sources.sql", tenant, ids, trust_submitted_at, bytes_max = READ_BYTES);
    Ok(statement.load(&mut pool.get().await?).await?)
}
