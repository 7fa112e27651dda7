//! `GET /v1/results` and `GET /v1/results.csv`: the table of users by problems.

use actix_web::http::header::ContentDisposition;
use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::results::{self, PAGE_MAX, ResultFilter, ResultTable};
use judge_relay_operations::spreadsheet::Dialect;
use utoipa::IntoParams;

use crate::Api;
use crate::auth::{Caller, Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::WithToken;
use crate::paging::Parameters;
use crate::query::Query;

/// The parameters that say which submissions count.
pub const FILTERS: &[&str] = &["contest_id", "course_id", "problem_id", "user_id", "to", "trust_submitted_at"];
const PAGE_DEFAULT: u16 = 100;

#[derive(Debug, IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "used only for the OpenAPI document")]
struct Filters {
    /// Count only submissions in this contest.
    contest_id: Option<String>,
    /// Count only submissions in this course. Not together with `contest_id`.
    course_id: Option<String>,
    /// Only this problem.
    problem_id: Option<String>,
    /// Only this user.
    user_id: Option<String>,
    /// The deadline: count only what arrived before this time, such as 2030-01-31T12:00:00Z.
    to: Option<String>,
    /// Also count what arrived after `to`, if its request had a `submitted_at` before it.
    trust_submitted_at: Option<bool>,
    /// Another tenant; only for the environment's administrator token.
    tenant: Option<String>,
}

/// Reads each user's best result in each problem, with totals.
#[utoipa::path(
    get, path = "/v1/results", tag = "submissions", security(("bearer" = [])),
    params(
        Filters,
        ("limit" = Option<u16>, Query, minimum = 1, maximum = 1000, description = "Users per page; default 100"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
    ),
    responses(
        (status = 200, description = "A page", body = ResultTable),
        (status = 403, description = "Another tenant was named",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "A parameter is invalid",
            body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn list_results(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Read).await?;
    Ok(HttpResponse::Ok().json(page(&api, &caller, &Query::parse(request.query_string())).await?))
}

/// Downloads all pages of the results as a file for spreadsheets.
#[utoipa::path(
    get, path = "/v1/results.csv", tag = "submissions", security(("bearer" = [])),
    params(
        Filters,
        ("decimal_comma" = Option<bool>, Query, description = "Write semicolons between cells, and 3,5 for 3.5"),
    ),
    responses(
        (status = 200, description = "The file", body = String, content_type = "text/csv"),
        (status = 403, description = "Another tenant was named",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "The table has more than a million cells",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "A parameter is invalid",
            body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn download_results(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Read).await?;
    let query = Query::parse(request.query_string());
    let mut parameters = Parameters::of(&query, &[FILTERS, &["decimal_comma", "tenant"]].concat());
    let dialect = Dialect::new(parameters.flag("decimal_comma"));
    let filter = filter_of(&mut parameters);
    parameters.checked(()).map_err(ApiError::Invalid)?;
    let table = results::join_pages(|after| page_in_turn(&api, &caller, &filter, after, PAGE_MAX)).await?;
    // A large table would hold up the other requests of this thread.
    let text = web::block(move || table.to_csv(dialect)).await.map_err(|_| ApiError::Internal)?;
    let disposition = ContentDisposition::attachment("results.csv");
    Ok(HttpResponse::Ok().content_type("text/csv; charset=utf-8").insert_header(disposition).body(text))
}

/// The page that a query names.
pub async fn page(api: &Api, caller: &Caller, query: &Query) -> Result<ResultTable, ApiError> {
    let mut parameters = Parameters::of(query, &[FILTERS, &["limit", "after", "tenant"]].concat());
    let filter = filter_of(&mut parameters);
    let after = parameters.id("after").unwrap_or_default();
    let limit = parameters.number("limit", 1, PAGE_MAX).unwrap_or(PAGE_DEFAULT);
    parameters.checked(()).map_err(ApiError::Invalid)?;
    page_in_turn(api, caller, &filter, after, limit).await
}

/// Pages of tables wait for each other. The row of one user is cheap, and does not wait.
async fn page_in_turn(
    api: &Api,
    caller: &Caller,
    filter: &ResultFilter,
    after: String,
    limit: u16,
) -> Result<ResultTable, ApiError> {
    let read = Box::pin(async { Ok(results::page(api.session(caller), filter, &after, limit).await?) });
    if filter.user_id.is_some() { read.await } else { api.result_tables.run(api, read).await }
}

fn filter_of(parameters: &mut Parameters<'_>) -> ResultFilter {
    ResultFilter {
        contest_id: parameters.id("contest_id"),
        course_id: parameters.id("course_id"),
        problem_id: parameters.id("problem_id"),
        user_id: parameters.id("user_id"),
        to: parameters.time("to"),
        trust_submitted_at: parameters.flag("trust_submitted_at"),
    }
}
