//! `GET /v1/submissions`: counts and paged lists, newest first. Concurrent submissions cause no gaps or repeats.

use std::time::Duration;

use actix_web::{HttpRequest, HttpResponse};
use chrono::{DateTime, Utc};
use judge_relay_operations::reports::submissions::SubmissionSummary;
use judge_relay_protocol::Verdict;
use judge_relay_store::delivery::live_status;
use judge_relay_store::reports::search::{Search, Terms};
use judge_relay_store::reports::selection::{self, Count, Selection};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::Api;
use super::call::{Call, Read, Reply};
use super::error::ApiError;
use super::openapi_routes::REPORT_REFUSED;
use super::paging::Paged;
use super::query::{Parameters, Query, QueryString, problem, query};

const EXTERNAL_IDS_MAX: usize = 100;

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

query! {
    /// Which submissions.
    pub struct SubmissionsQuery {
        /// Of this user.
        user_id: Option<String> = id(),
        /// For this problem.
        problem_id: Option<String> = id(),
        /// In this contest.
        contest_id: Option<String> = id(),
        /// In this course.
        course_id: Option<String> = id(),
        /// With this id of the site's own. Repeat the parameter, up to 100 times, to match any of several.
        #[param(schema_with = external_ids_schema)]
        external_id: Option<String> = id(),
        /// In this lane.
        lane: Option<String> = lane(),
        /// pending, judging, judged, parked or cancelled; open: one of pending, judging, parked; excluded: left out of
        /// the counters.
        state: Option<String> = word(&selection::states()),
        /// With this current verdict.
        verdict: Option<String> = word(&Verdict::ALL.map(Verdict::as_str)),
        /// Submitted at this time or later: 2030-01-31T12:00:00Z.
        #[param(value_type = Option<String>)]
        from: Option<DateTime<Utc>> = time(),
        /// Submitted before this time.
        #[param(value_type = Option<String>)]
        to: Option<DateTime<Utc>> = time(),
        /// Pending or judging, and unchanged for longer than this many seconds.
        stuck_seconds: Option<i32> = seconds(),
        /// True: judged or queued with an older version of an uploaded problem. False: with its current version.
        outdated: Option<bool> = boolean(),
        /// A complete external id, the last 12 digits of a submission's id, or the first six or more digits of a
        /// submission, attempt or event id. The first digits are a time, so they match many submissions.
        q: Option<String> = text(),
        /// `next` of the previous page.
        #[param(value_type = Option<String>)]
        after: Option<Uuid> = cursor(),
        /// Page size, 1 to 200; default 50.
        #[param(value_type = Option<i64>)]
        limit: i64 = page_size(),
        /// The same, or words that are each part of the external id or of the id or name of the user, problem or
        /// contest. Order, case and accents are ignored; double quotes keep words together.
        search: Option<String> = text(),
        /// With this `environment.language` of the submitted program.
        language: Option<String> = id(),
    }
}

impl SubmissionsQuery {
    pub fn read(query: &Query, lanes: &[String]) -> Result<SubmissionsQuery, ApiError> {
        Parameters::of(query).with_lanes(lanes).read()
    }

    /// Neither side has `..`, so no condition can be forgotten.
    fn conditions(self) -> Selection {
        let SubmissionsQuery {
            problem_id,
            user_id,
            contest_id,
            course_id,
            external_id,
            lane,
            verdict,
            state,
            stuck_seconds,
            from,
            to,
            language,
            outdated,
            q,
            search,
            after: _,
            limit: _,
        } = self;
        Selection {
            ids: None,
            problem_id,
            user_id,
            contest_id,
            course_id,
            external_id,
            lane,
            verdict,
            state,
            stuck_seconds,
            from,
            to,
            language,
            outdated,
            q,
            search,
        }
    }
}

/// A requested list of submissions.
#[derive(Debug)]
pub struct Listing {
    /// What a command must be given to affect exactly this list.
    pub conditions: Selection,
    /// The conditions that the search index answers faster.
    pub terms: Terms,
    /// The other conditions.
    pub selection: Selection,
    pub before: Option<Uuid>,
    pub limit: i64,
    /// Where the search for `q` stopped at its limit.
    search_next: Option<Uuid>,
}

impl From<SubmissionsQuery> for Listing {
    fn from(query: SubmissionsQuery) -> Listing {
        let SubmissionsQuery { after, limit, .. } = query;
        let conditions = query.conditions();
        let mut selection = conditions.clone();
        let terms = Terms { text: selection.search.take(), language: selection.language.take() };
        Listing { conditions, terms, selection, before: after, limit, search_next: None }
    }
}

/// Lists submissions of the tenant, newest first. All given conditions must match.
#[utoipa::path(
    get, path = "/v1/submissions", tag = "submissions",
    responses(
        (status = 200, description = "A page", body = SubmissionList),
        (status = 503, description = REPORT_REFUSED),
    ),
)]
pub async fn list(call: Call<Read>, query: QueryString<SubmissionsQuery>) -> Reply {
    let takes_turns = is_search(&query.raw);
    let page = Box::pin(read_page(&call.api, call.tenant(), &call.request, query));
    if takes_turns { call.api.searches.run(&call.api, page).await } else { page.await }
}

/// Whether a list of submissions searches for a text, and so must wait for its turn.
pub fn is_search(query: &Query) -> bool {
    ["q", "search"].iter().any(|name| matches!(query.single(name), Ok(Some(_))))
}

async fn read_page(api: &Api, tenant: &str, request: &HttpRequest, query: QueryString<SubmissionsQuery>) -> Reply {
    let list = resolve(api, tenant, query).await?;
    let search = api.store(Search::start(&api.pool, tenant, &list.terms, patience(api))).await?;
    let patience = if list.terms.is_empty() { Duration::ZERO } else { patience(api) };
    let found = search.page(&list.selection, list.before, list.limit, patience);
    let found = api.store(found).await?;
    let Paged { rows, next, next_url } = Paged::until(request, found.rows, found.next.or(list.search_next));
    let items = rows.into_iter().map(SubmissionSummary::from).collect();
    Ok(HttpResponse::Ok().json(SubmissionList {
        items,
        next,
        next_url,
        search_incomplete: list.search_next.is_some(),
        indexing: search.is_indexing,
    }))
}

/// Counts the submissions that match. Counts above 10,000 are estimates and are marked as such.
///
/// It takes the same parameters as the list, but `limit` does not change the count.
#[utoipa::path(
    get, path = "/v1/submissions:count", tag = "submissions",
    responses(
        (status = 200, description = "How many", body = Count),
        (status = 503, description = REPORT_REFUSED),
    ),
)]
pub async fn count(call: Call<Read>, query: QueryString<SubmissionsQuery>) -> Reply {
    call.api.searches.run(&call.api, Box::pin(read_count(&call.api, call.tenant(), query))).await
}

async fn read_count(api: &Api, tenant: &str, query: QueryString<SubmissionsQuery>) -> Reply {
    let list = resolve(api, tenant, query).await?;
    let mut count = if list.terms.is_empty() {
        api.store(selection::count(&api.pool, tenant, &list.selection)).await?
    } else {
        let search = api.store(Search::start(&api.pool, tenant, &list.terms, patience(api))).await?;
        api.store(search.count(&list.selection, None, patience(api))).await?.sum(|_| true)
    };
    count.is_exact &= list.search_next.is_none();
    Ok(HttpResponse::Ok().json(count))
}

/// How long each part of a search goes on, so that a page with several parts stays within its timeout.
pub fn patience(api: &Api) -> Duration {
    api.store_limit / 4
}

/// Reads the query, and turns `q` and a repeated `external_id` into ids. The dashboard allows only one external id,
/// because a command takes only one.
async fn resolve(api: &Api, tenant: &str, query: QueryString<SubmissionsQuery>) -> Result<Listing, ApiError> {
    let mut query = query.raw;
    let external_ids = query.take_repeated("external_id");
    let invalid = |rule: String| ApiError::Invalid(vec![problem("external_id", rule)]);
    if external_ids.len() > EXTERNAL_IDS_MAX {
        return Err(invalid(format!("must be given at most {EXTERNAL_IDS_MAX} times; split the request")));
    }
    if let Some(rule) = external_ids.iter().find_map(|id| judge_relay_operations::common::fields::id_problem(id)) {
        return Err(invalid(rule.to_owned()));
    }
    let lanes = api.lane_names().await?;
    let mut list = Listing::from(SubmissionsQuery::read(&query, &lanes)?);
    if let Some(text) = list.selection.q.take() {
        let found = api.store(selection::look_up(&api.pool, tenant, &text, list.before)).await?;
        list.selection.ids = Some(found.ids);
        list.search_next = found.next;
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    fn named(query: &str) -> Vec<String> {
        crate::query::invalid_paths(SubmissionsQuery::read(&Query::parse(query), &["default".to_owned()]))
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
        let list = Listing::from(SubmissionsQuery::read(&Query::parse(""), &[]).expect("sound"));
        assert!(list.selection.is_everything());
        assert_eq!(list.limit, crate::paging::LIMIT_DEFAULT);
    }
}
