//! `GET /v1/submissions`: counts and paged lists, newest first. Concurrent submissions cause no gaps or repeats.

use std::time::Duration;

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::submissions::SubmissionSummary;
use judge_relay_protocol::Verdict;
use judge_relay_store::live_status;
use judge_relay_store::search::{Search, Terms};
use judge_relay_store::selection::{self, Count, Selection};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use uuid::Uuid;

use super::Api;
use super::auth::{Permission, caller};
use super::error::{ApiError, ProblemDetails};
use super::error_responses::WithToken;
use super::paging::{Paged, Parameters};
use super::query::{Query, problem};

const EXTERNAL_IDS_MAX: usize = 100;

const PARAMETERS: &[&str] = &[
    "user_id",
    "problem_id",
    "contest_id",
    "course_id",
    "external_id",
    "lane",
    "state",
    "verdict",
    "from",
    "to",
    "stuck_seconds",
    "q",
    "search",
    "language",
    "outdated",
    "limit",
    "after",
    "tenant",
];

/// A page of submissions.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SubmissionList {
    /// The submissions, newest first. If few match, a short or empty page can still have a next one.
    pub items: Vec<SubmissionSummary>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
    /// Present if the search by `q` stopped at its limit. The next page continues it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub search_incomplete: bool,
    /// Present while the index for `search` and `language` has a backlog, so that matches may be missing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub indexing: bool,
}

/// Which submissions.
// Used only for the OpenAPI document.
#[derive(Debug, IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "used only for the OpenAPI document")]
struct Conditions {
    /// Of this user.
    user_id: Option<String>,
    /// For this problem.
    problem_id: Option<String>,
    /// In this contest.
    contest_id: Option<String>,
    /// In this course.
    course_id: Option<String>,
    /// With this id of the site's own. Repeat the parameter, up to 100 times, to match any of several.
    #[param(schema_with = external_ids_schema)]
    external_id: Option<String>,
    /// In this lane.
    lane: Option<String>,
    /// pending, judging, judged, parked or cancelled; open: one of pending, judging, parked; excluded: left out of the counters.
    state: Option<String>,
    /// With this current verdict.
    verdict: Option<String>,
    /// Submitted at this time or later: 2030-01-31T12:00:00Z.
    from: Option<String>,
    /// Submitted before this time.
    to: Option<String>,
    /// Pending or judging, and unchanged for longer than this many seconds.
    stuck_seconds: Option<i32>,
    /// A complete external id, the last 12 digits of a submission's id, or the first six or more digits of a
    /// submission, attempt or event id.
    q: Option<String>,
    /// The same, or words that are each part of the external id or of the id or name of the user, problem or contest. Order, case and
    /// accents are ignored; double quotes keep words together.
    search: Option<String>,
    /// With this `environment.language` of the submitted program.
    language: Option<String>,
    /// True: judged or queued with an older version of an uploaded problem. False: with its current version.
    outdated: Option<bool>,
    /// Another tenant; only for the environment's administrator token.
    tenant: Option<String>,
}

/// The paging parameters.
// Used only for the OpenAPI document.
#[derive(Debug, IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "used only for the OpenAPI document")]
struct PagingParameters {
    /// Page size, 1 to 200; default 50.
    limit: Option<i64>,
    /// `next` of the previous page.
    after: Option<String>,
}

/// The validated request.
#[derive(Debug, Default)]
pub struct Asked {
    pub selection: Selection,
    pub terms: Terms,
    /// The value of `q`.
    pub text: Option<String>,
    pub before: Option<Uuid>,
    pub limit: i64,
    /// Where the search for the text stopped at its limit.
    search_next: Option<Uuid>,
}

/// Lists submissions of the tenant, newest first. All given conditions must match.
#[utoipa::path(
    get, path = "/v1/submissions", tag = "submissions", security(("bearer" = [])),
    params(Conditions, PagingParameters),
    responses(
        (status = 200, description = "A page", body = SubmissionList),
        (status = 403, description = "Another tenant was named", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Read).await?;
    let page = Box::pin(read_page(&api, &caller.tenant, &request));
    if is_search(&Query::parse(request.query_string())) { api.searches.run(&api, page).await } else { page.await }
}

/// Whether a list of submissions searches for a text, and so must wait for its turn.
pub fn is_search(query: &Query) -> bool {
    ["q", "search"].iter().any(|name| matches!(query.single(name), Ok(Some(_))))
}

async fn read_page(api: &Api, tenant: &str, request: &HttpRequest) -> Result<HttpResponse, ApiError> {
    let asked = with_external_ids(api, tenant, request).await?;
    let search = api.store(Search::start(&api.pool, tenant, &asked.terms, patience(api))).await?;
    let patience = if asked.terms.is_empty() { Duration::ZERO } else { patience(api) };
    let found = search.page(&asked.selection, asked.before, asked.limit, patience);
    let found = api.store(found).await?;
    let Paged { rows, next, next_url } = Paged::until(request, found.rows, found.next.or(asked.search_next));
    let items = rows.into_iter().map(SubmissionSummary::from).collect();
    Ok(HttpResponse::Ok().json(SubmissionList {
        items,
        next,
        next_url,
        search_incomplete: asked.search_next.is_some(),
        indexing: search.is_indexing,
    }))
}

/// Counts the submissions that match. Counts above 10,000 are estimates and are marked as such.
#[utoipa::path(
    get, path = "/v1/submissions:count", tag = "submissions", security(("bearer" = [])),
    params(Conditions),
    responses(
        (status = 200, description = "How many", body = Count),
        (status = 403, description = "Another tenant was named", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn count(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Read).await?;
    api.searches.run(&api, Box::pin(read_count(&api, &caller.tenant, &request))).await
}

async fn read_count(api: &Api, tenant: &str, request: &HttpRequest) -> Result<HttpResponse, ApiError> {
    let asked = with_external_ids(api, tenant, request).await?;
    let mut count = if asked.terms.is_empty() {
        api.store(selection::count(&api.pool, tenant, &asked.selection)).await?
    } else {
        let search = api.store(Search::start(&api.pool, tenant, &asked.terms, patience(api))).await?;
        api.store(search.count(&asked.selection, None, patience(api))).await?.sum(|_| true)
    };
    count.is_exact &= asked.search_next.is_none();
    Ok(HttpResponse::Ok().json(count))
}

/// How long each part of a search goes on, so that a page with several parts stays within its timeout.
pub fn patience(api: &Api) -> Duration {
    api.store_limit / 4
}

/// Parses the conditions and resolves the search text to submissions.
async fn asked(api: &Api, tenant: &str, query: &Query) -> Result<Asked, ApiError> {
    let lanes = api.lane_names().await?;
    let mut asked = Asked::of(query, &lanes).map_err(ApiError::Invalid)?;
    if let Some(text) = &asked.text {
        let found = api.store(selection::look_up(&api.pool, tenant, text, asked.before)).await?;
        (asked.selection.ids, asked.search_next) = (Some(found.ids), found.next);
    }
    Ok(asked)
}

/// The same, and `external_id` may be repeated. Not for the dashboard, whose bulk actions can pass on only one.
async fn with_external_ids(api: &Api, tenant: &str, request: &HttpRequest) -> Result<Asked, ApiError> {
    let mut query = Query::parse(request.query_string());
    let external_ids = query.take_repeated("external_id");
    let invalid = |rule: String| ApiError::Invalid(vec![problem("external_id", rule)]);
    if external_ids.len() > EXTERNAL_IDS_MAX {
        return Err(invalid(format!("must be given at most {EXTERNAL_IDS_MAX} times; split the request")));
    }
    if let Some(rule) = external_ids.iter().find_map(|id| judge_relay_operations::fields::id_problem(id)) {
        return Err(invalid(rule.to_owned()));
    }
    let mut list = asked(api, tenant, &query).await?;
    if !external_ids.is_empty() {
        let mut ids = api.store(live_status::with_external_ids(&api.pool, tenant, &external_ids)).await?;
        ids.retain(|id| list.selection.ids.as_ref().is_none_or(|searched| searched.contains(id)));
        list.selection.ids = Some(ids);
    }
    Ok(list)
}

/// A plain array, because openapi-generator's Java client does not compile with a choice of string and array.
fn external_ids_schema() -> utoipa::openapi::Array {
    use utoipa::PartialSchema;
    utoipa::openapi::ArrayBuilder::new().items(String::schema()).max_items(Some(EXTERNAL_IDS_MAX)).build()
}

impl Asked {
    pub fn of(query: &Query, lanes: &[String]) -> Result<Asked, Vec<InvalidField>> {
        let mut parameters = Parameters::of(query, PARAMETERS);
        let selection = Selection {
            user_id: parameters.id("user_id"),
            problem_id: parameters.id("problem_id"),
            contest_id: parameters.id("contest_id"),
            course_id: parameters.id("course_id"),
            external_id: parameters.id("external_id"),
            lane: parameters.word("lane", &lanes.iter().map(String::as_str).collect::<Vec<_>>()),
            state: parameters.word("state", &selection::states()),
            verdict: parameters.word("verdict", &Verdict::ALL.map(Verdict::as_str)),
            from: parameters.time("from"),
            to: parameters.time("to"),
            stuck_seconds: parameters.seconds("stuck_seconds"),
            outdated: parameters.parsed("outdated", "must be true or false", |text| text.parse().ok()),
            // Lists find the language and the texts faster through the search index.
            ..Selection::default()
        };
        let (text, before, limit) = (parameters.text("q"), parameters.after(), parameters.limit());
        let terms = Terms { text: parameters.text("search"), language: parameters.id("language") };
        parameters.checked(Asked { selection, terms, text, before, limit, search_next: None })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(query: &str) -> Vec<String> {
        let problems = Asked::of(&Query::parse(query), &["default".to_owned()]).expect_err("refused");
        problems.into_iter().map(|problem| problem.path).collect()
    }

    #[test]
    fn every_bad_parameter_is_named_at_once() {
        let query = "user_id=&state=nowhere&verdict=fine&limit=0&after=%21&unknown=1&problem_id=a&problem_id=b&lane=x&stuck_seconds=-1&q=";
        let expected =
            ["unknown", "user_id", "problem_id", "lane", "state", "verdict", "stuck_seconds", "q", "after", "limit"];
        assert_eq!(named(query), expected.map(|name| format!("query {name}")));
    }

    #[test]
    fn nothing_is_required() {
        let asked = Asked::of(&Query::parse(""), &[]).expect("sound");
        assert!(asked.selection.is_everything());
        assert_eq!(asked.limit, crate::paging::LIMIT_DEFAULT);
    }
}
