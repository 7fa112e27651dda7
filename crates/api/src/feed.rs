//! `GET /v1/events`: a tenant's part of the event log, page by page; and the details that its verdicts link to.

use std::time::Duration;

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::events::{self, Details, Event};
use judge_relay_operations::readers::is_reader_name;
use judge_relay_protocol::cursor::Cursor;
use judge_relay_store::event_log::JUDGING;
use judge_relay_store::event_log::feed::{self, After, READERS_MAX};
use judge_relay_store::event_log::reports::{self, VerdictKey};
use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use super::Api;
use super::auth::{Caller, Permission, caller};
use super::error::{ApiError, ProblemDetails};
use super::error_responses::{WithToken, WithWait};
use super::paging::Parameters;
use super::query::{Query, problem};
use super::waits::{Outcome, SECONDS_MAX, Seen, WaitPermit};

/// A page is shortened so that its details cannot exceed this.
const PAGE_DETAILS_BYTES: usize = 2_000_000;

/// A page of the feed.
#[derive(Debug, Serialize, ToSchema)]
pub struct EventPage {
    /// The events, in the order of the log.
    pub items: Vec<Event>,
    /// The value of `after` for the next request. Store it also when `items` is empty.
    pub next: String,
    /// Did the page end at its limit?
    pub has_more: bool,
}

struct FeedRequest {
    after: After,
    wait: u16,
    limit: u16,
    reader: Option<String>,
    details: bool,
    judging: bool,
}

impl FeedRequest {
    fn parse(query: &Query) -> Result<FeedRequest, Vec<InvalidField>> {
        let mut parameters =
            Parameters::of(query, &["after", "wait", "limit", "reader", "details", "judging", "tenant"]);
        let after = |text: &str| match text {
            "" => Some(After::Start),
            "now" => Some(After::Head),
            cursor => Cursor::parse(cursor).map(After::Cursor),
        };
        let after_rule =
            "must be the value of `next` of an earlier page, or now; leave it out to begin at the oldest event";
        let reader_rule =
            "must be 1 to 64 ASCII letters, digits, dots, hyphens or underscores, beginning with a letter or digit";
        let request = FeedRequest {
            after: parameters.parsed("after", after_rule, after).unwrap_or(After::Start),
            wait: parameters.number("wait", 0, SECONDS_MAX).unwrap_or(0),
            limit: parameters.number("limit", 1, 500).unwrap_or(100),
            reader: parameters.parsed("reader", reader_rule, |name| is_reader_name(name).then(|| name.to_owned())),
            details: parameters.flag("details"),
            judging: parameters.flag("judging"),
        };
        parameters.checked(request)
    }
}

/// Returns the tenant's next events, or waits for one. Delivery is at least once, and in order per submission.
#[utoipa::path(
    get, path = "/v1/events", tag = "events", security(("bearer" = [])),
    params(
        ("after" = Option<String>, Query, description = "`next` of the previous page. Without it the feed begins at the oldest event; with `now`, after the newest"),
        ("wait" = Option<u16>, Query, maximum = 60, description = "Seconds to wait if there is no event; 0 by default"),
        ("limit" = Option<u16>, Query, minimum = 1, maximum = 500, description = "Most events of the page; 100 by default"),
        ("reader" = Option<String>, Query, description = "A name under which `after` is stored, so that operators see this reader's lag"),
        ("details" = Option<bool>, Query, description = "Add cases and compiler message to verdicts"),
        ("judging" = Option<bool>, Query, description = "Include SubmissionJudging events. They are recorded from the first such request on"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page, which may be empty", body = EventPage),
        (status = 403, description = "Another tenant was named", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 410, description = "Retention has deleted events after the cursor; `oldest_cursor` is the oldest valid one", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithWait,
    )
)]
pub async fn list_events(api: web::Data<Api>, http: HttpRequest) -> Result<HttpResponse, ApiError> {
    let mut reader = caller(&api, &http, Permission::Read).await?;
    let mut request = FeedRequest::parse(&Query::parse(http.query_string())).map_err(ApiError::Invalid)?;
    let deadline = Instant::now() + Duration::from_secs(request.wait.into());
    if request.judging {
        api.store(feed::subscribe_to_judging(&api.verdict_pool, &reader.tenant)).await?;
    }
    loop {
        let (page, cursor) = api.waits.feed_reads.run(&api, read_page(&api, &reader, &request)).await?;
        if !page.items.is_empty() || Instant::now() >= deadline || api.registry.draining() {
            return Ok(HttpResponse::Ok().json(page));
        }
        request.after = After::Cursor(cursor);
        if !page.has_more {
            let permit = WaitPermit::take(&api, &http, &reader.tenant, None)?;
            let outcome = permit.wait(Seen::Log { tenant: reader.tenant, cursor }, deadline).await;
            if matches!(outcome, Outcome::ClientLeft | Outcome::Shutdown) {
                return Ok(HttpResponse::Ok().json(page));
            }
            // The token may have been revoked meanwhile.
            reader = caller(&api, &http, Permission::Read).await?;
        }
    }
}

async fn read_page(api: &Api, caller: &Caller, request: &FeedRequest) -> Result<(EventPage, Cursor), ApiError> {
    let details_bytes = request.details.then_some(api.events.config.details_bytes);
    let room = details_bytes.and_then(|bytes| u16::try_from(PAGE_DETAILS_BYTES.checked_div(bytes)?).ok());
    let limit = request.limit.min(room.unwrap_or(u16::MAX));
    let page = api.store(feed::page(&api.verdict_pool, &caller.tenant, request.after, limit)).await?;
    let mut page = page.map_err(|expired| ApiError::CursorExpired(expired.oldest))?;
    page.events.retain(|event| request.judging || event.event_type != JUDGING);
    if let Some(name) = &request.reader {
        // Only the next request shows that the reader has processed this page.
        let processed = if page.events.is_empty() { page.next.position } else { page.after };
        if !api.store(feed::note_reader(&api.verdict_pool, &caller.tenant, name, processed)).await? {
            let rule = format!(
                "is new, and the tenant already has {READERS_MAX} readers; keep one name across restarts, and remove unused ones \
                 with `judge-relay readers forget`"
            );
            return Err(ApiError::Invalid(vec![problem("reader", rule)]));
        }
    }
    let mut items = api.store(events::render(&api.verdict_pool, page.events, details_bytes)).await?;
    if !caller.may(Permission::Submit) {
        items.iter_mut().filter_map(|event| event.details.as_mut()).for_each(Details::remove_messages);
    }
    Ok((EventPage { items, next: page.next.to_string(), has_more: page.has_more }, page.next))
}

/// Returns all cases and the compiler message of one generation's verdict. This is the `details_url` of an event.
#[utoipa::path(
    get, path = "/v1/submissions/{id}/results/{generation}", tag = "submissions", security(("bearer" = [])),
    params(
        ("id" = uuid::Uuid, Path, description = "The submission's id"),
        ("generation" = i32, Path, description = "The generation of the verdict"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The details", body = Details),
        (status = 403, description = "Another tenant was named", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "The tenant has no such verdict, or its report has expired", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn read_result(
    api: web::Data<Api>,
    request: HttpRequest,
    path: web::Path<(String, String)>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Read).await?;
    let missing = || ApiError::NotFound("result");
    let (id, generation) = path.into_inner();
    let (submission, generation) = id.parse().ok().zip(generation.parse().ok()).ok_or_else(missing)?;
    let verdict = VerdictKey { tenant: &caller.tenant, submission, generation };
    let report = api.store(reports::of(&api.verdict_pool, &[verdict], usize::MAX)).await?.pop().flatten();
    let mut details = Details::of(&report.ok_or_else(missing)?);
    if !caller.may(Permission::Submit) {
        details.remove_messages();
    }
    Ok(HttpResponse::Ok().json(details))
}
