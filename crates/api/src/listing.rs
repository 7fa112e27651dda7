//! `GET /v1/submissions`: counts and paged lists, newest first. Concurrent submissions cause no gaps or repeats.

use std::time::Duration;

use actix_web::{HttpRequest, HttpResponse};
use chrono::{DateTime, Utc};
use judge_relay_operations::reports::submissions::{SubmissionList, SubmissionSummary};
use judge_relay_protocol::Verdict;
use judge_relay_store::delivery::live_status;
use judge_relay_store::reports::search::{Search, Terms};
use judge_relay_store::reports::selection::{self, Count, Selection};
use uuid::Uuid;

use super::Api;
use super::call::{Call, Read, Reply};
use super::error::ApiError;
use super::openapi_routes::REPORT_REFUSED;
use super::paging::Paged;
use super::query::{Parameters, Query, QueryString, problem, query};

const EXTERNAL_IDS_MAX: usize = 100;

query! {
    /// Which submissions.
    pub struct SubmissionsQuery {
        /// Only submissions from this user.
        user_id: Option<String> = id(),
        /// Only submissions for this problem.
        problem_id: Option<String> = id(),
        /// Only submissions in this contest.
        contest_id: Option<String> = id(),
        /// Only submissions in this course.
        course_id: Option<String> = id(),
        /// utoipa ignores this comment because of `schema_with`, so the description is in the schema.
        #[param(schema_with = external_ids_schema)]
        external_id: Option<String> = id(),
        /// Only submissions in this lane.
        lane: Option<String> = lane(),
        /// Only submissions in this state: `pending`, `judging`, `judged`, `parked` or `cancelled`. You can also use
        /// `open` to match pending, judging and parked submissions, or `excluded` to match the ones that are left out
        /// of the counters.
        state: Option<String> = word(&selection::states()),
        /// Only submissions with this current verdict.
        verdict: Option<String> = word(&Verdict::ALL.map(Verdict::as_str)),
        /// Only submissions made at or after this time, such as `2030-01-31T12:00:00Z`.
        #[param(value_type = Option<String>)]
        from: Option<DateTime<Utc>> = time(),
        /// Only submissions made before this time.
        #[param(value_type = Option<String>)]
        to: Option<DateTime<Utc>> = time(),
        /// Only pending or judging submissions that haven't changed for more than this many seconds.
        stuck_seconds: Option<i32> = seconds(),
        /// If true, only submissions that were judged or queued with an outdated version of an uploaded problem, except
        /// for verdicts that an operator kept when applying a comparison with the current version. If false, only those
        /// that use the current version.
        outdated: Option<bool> = boolean(),
        /// An ID to look for. It can be a complete external ID, the last 12 digits of a submission ID, or at least the
        /// first six digits of a submission, attempt or event ID. The first digits encode a time, so they match many
        /// submissions.
        q: Option<String> = text(),
        /// The `next` value from the previous page.
        #[param(value_type = Option<String>)]
        after: Option<Uuid> = cursor(),
        /// The page size, from 1 to 200. The default is 50.
        #[param(value_type = Option<i64>)]
        limit: i64 = page_size(),
        /// Anything that `q` accepts, or words to search for. Each word must appear in the external ID, or in the ID or
        /// name of the user, problem or contest. Word order, case and accents are ignored. To search for a phrase, put
        /// it in double quotes.
        search: Option<String> = text(),
        /// Only submissions in this language. You can use any of its names.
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

/// Lists the tenant's submissions, newest first. A submission must match every filter that you specify.
#[utoipa::path(
    get, path = "/v1/submissions", tag = "submissions",
    responses(
        (status = 200, description = "One page of the list", body = SubmissionList),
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

/// Counts the matching submissions. Counts above 10,000 are estimates and are marked as such.
///
/// This route accepts the same parameters as the list, but `limit` doesn't affect the count.
#[utoipa::path(
    get, path = "/v1/submissions:count", tag = "submissions",
    responses(
        (status = 200, description = "The number of matching submissions", body = Count),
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
    utoipa::openapi::ArrayBuilder::new()
        .description(Some("Only submissions with this external ID. Repeat the parameter to match any of several IDs."))
        .items(String::schema())
        .max_items(Some(EXTERNAL_IDS_MAX))
        .build()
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
