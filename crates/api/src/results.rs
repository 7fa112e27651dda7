//! `GET /v1/results` and `GET /v1/results.csv`: the table of users by problems.

use std::sync::Arc;

use actix_web::http::header::ContentDisposition;
use actix_web::{HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_operations::common::spreadsheet::Dialect;
use judge_relay_operations::reports::results::{self, PAGE_MAX, ResultFilter, ResultTable};
use judge_relay_store::reports::result_table;

use crate::Api;
use crate::auth::Caller;
use crate::call::{Call, Read, Reply};
use crate::error::ApiError;
use crate::openapi_routes::REPORT_REFUSED;
use crate::query::{QueryString, query};
use crate::shared_tables::{Snapshot, TableKey};

pub const PAGE_DEFAULT: u16 = 100;
const SORTED_PAGES_MAX: usize = 5;

query! {
    /// Which submissions count.
    pub struct ResultsQuery {
        /// Count only submissions in this contest.
        contest_id: Option<String> = id(),
        /// Count only submissions in this course. You can't combine this with `contest_id`.
        course_id: Option<String> = id(),
        /// Include only this problem.
        problem_id: Option<String> = id(),
        /// Include only this user.
        user_id: Option<String> = id(),
        /// The deadline, such as `2030-01-31T12:00:00Z`. Only submissions that were made before this time count.
        #[param(value_type = Option<String>)]
        to: Option<DateTime<Utc>> = time(),
        /// Whether a submission's time is its `submitted_at`, if that's before its arrival. The default is true.
        trust_submitted_at: Option<bool> = boolean(),
    }
}

impl ResultsQuery {
    pub(crate) fn filter(self) -> ResultFilter {
        let ResultsQuery { contest_id, course_id, problem_id, user_id, to, trust_submitted_at } = self;
        let trust_submitted_at = trust_submitted_at.unwrap_or(true);
        ResultFilter { contest_id, course_id, problem_id, user_id, to, trust_submitted_at }
    }
}

query! {
    /// Which page of the users.
    pub struct UserPaging {
        /// The `next` value from the previous page
        after: Option<String> = id(),
        /// The number of users per page. The default is 100
        #[param(minimum = 1, maximum = 1000)]
        limit: Option<u16> = number(1, PAGE_MAX),
    }
}

/// Returns each user's best result for each problem, along with totals.
#[utoipa::path(
    get, path = "/v1/results", tag = "submissions",
    responses(
        (status = 200, description = "One page of the list", body = ResultTable),
        (status = 503, description = REPORT_REFUSED),
    ),
)]
pub async fn list_results(call: Call<Read>, query: QueryString<(ResultsQuery, UserPaging)>) -> Reply {
    Ok(HttpResponse::Ok().json(page(&call.api, &call.caller, query.read()?).await?))
}

query! {
    /// How the file is written.
    pub struct CsvQuery {
        /// Separate the cells with semicolons and write 3.5 as 3,5
        #[param(value_type = Option<bool>)]
        decimal_comma: bool = flag(),
    }
}

/// Downloads all pages of the results as a CSV file for spreadsheets.
#[utoipa::path(
    get, path = "/v1/results.csv", tag = "submissions",
    responses(
        (status = 200, description = "The file", body = String, content_type = "text/csv"),
        (status = 409, description = "The table has more than a million cells"),
        (status = 503, description = REPORT_REFUSED),
    ),
)]
pub async fn download_results(call: Call<Read>, query: QueryString<(ResultsQuery, CsvQuery)>) -> Reply {
    let (conditions, CsvQuery { decimal_comma }) = query.read()?;
    let filter = conditions.filter();
    let dialect = Dialect::new(decimal_comma);
    let table = results::join_pages(|after| page_in_turn(&call.api, &call.caller, &filter, after, PAGE_MAX)).await?;
    // A large table would hold up the other requests of this thread.
    let text = web::block(move || table.to_csv(dialect)).await.map_err(|_| ApiError::Internal)?;
    let disposition = ContentDisposition::attachment("results.csv");
    Ok(HttpResponse::Ok().content_type("text/csv; charset=utf-8").insert_header(disposition).body(text))
}

/// The users after `after`, for the dashboard. Its readers share the table, so a large one may be a few seconds old.
pub async fn for_sorting(
    api: &Api,
    caller: &Caller,
    conditions: ResultsQuery,
    after: Option<String>,
) -> Result<Arc<ResultTable>, ApiError> {
    let key = TableKey { tenant: caller.tenant.clone(), filter: conditions.filter(), after: after.unwrap_or_default() };
    api.shared_tables.get(&key, latest_actions(api, &key), Box::pin(sortable_pages(api, caller, &key))).await
}

async fn latest_actions(api: &Api, key: &TableKey) -> Result<String, ApiError> {
    api.store(result_table::latest_actions(&api.pool, &key.tenant, &key.filter)).await
}

/// As many users as a reader may sort at once. A table without a scope is costlier, and gets fewer.
async fn sortable_pages(api: &Api, caller: &Caller, key: &TableKey) -> Result<Snapshot, ApiError> {
    let TableKey { filter, after, .. } = key;
    let first_turn = async {
        let actions = latest_actions(api, key).await?;
        Ok((actions, results::page(api.session(caller), filter, after, PAGE_MAX).await?))
    };
    let (actions, mut table) = in_turn(api, filter, first_turn).await?;
    let has_scope = filter.contest_id.is_some() || filter.course_id.is_some() || filter.problem_id.is_some();
    let pages_max = if has_scope { SORTED_PAGES_MAX } else { 1 };
    for _ in 1..pages_max {
        let Some(after) = table.next.take() else { break };
        table.append(page_in_turn(api, caller, filter, after, PAGE_MAX).await?);
    }
    Ok(Snapshot { actions, table: Arc::new(table) })
}

/// The page that a query names.
async fn page(
    api: &Api,
    caller: &Caller,
    (conditions, paging): (ResultsQuery, UserPaging),
) -> Result<ResultTable, ApiError> {
    let filter = conditions.filter();
    let after = paging.after.unwrap_or_default();
    let limit = paging.limit.unwrap_or(PAGE_DEFAULT);
    page_in_turn(api, caller, &filter, after, limit).await
}

async fn page_in_turn(
    api: &Api,
    caller: &Caller,
    filter: &ResultFilter,
    after: String,
    limit: u16,
) -> Result<ResultTable, ApiError> {
    in_turn(api, filter, async { Ok(results::page(api.session(caller), filter, &after, limit).await?) }).await
}

/// Reads for tables wait for each other. The row of one user is cheap, and does not wait.
async fn in_turn<T>(
    api: &Api,
    filter: &ResultFilter,
    read: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    let read = Box::pin(read);
    if filter.user_id.is_some() { read.await } else { api.result_tables.run(api, read).await }
}
