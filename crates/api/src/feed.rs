//! `GET /v1/events`: a tenant's part of the event log, page by page; and the details that its verdicts link to.

use std::time::Duration;

use actix_web::{HttpResponse, web};
use judge_relay_operations::events::payloads::{self, Details, Event};
use judge_relay_operations::events::readers::is_reader_name;
use judge_relay_protocol::cursor::Cursor;
use judge_relay_store::events::event_log::JUDGING;
use judge_relay_store::events::event_log::feed::{self, After, READERS_MAX};
use judge_relay_store::events::event_log::reports::{self, VerdictKey};
use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use super::Api;
use super::auth::{Caller, Permission};
use super::call::{Call, Read, Reply};
use super::error::ApiError;
use super::openapi_routes::WAIT_REFUSED;
use super::query::{QueryString, problem, query};
use super::waits::{Outcome, SECONDS_MAX, Seen, WaitPermit};

/// A page is shortened so that its details cannot exceed this.
const PAGE_DETAILS_BYTES: usize = 2_000_000;
const PAGE_DEFAULT: u16 = 100;

/// A page of the feed.
#[derive(Debug, Serialize, ToSchema)]
pub struct EventPage {
    /// The events, in the order they were logged.
    pub items: Vec<Event>,
    /// Pass this cursor as `after` in your next request. Store it even if `items` is empty.
    pub next: String,
    /// Whether the page ended because it reached its limit.
    pub has_more: bool,
}

const AFTER_RULE: &str =
    "must be the value of `next` of an earlier page, or now; leave it out to begin at the oldest event";
const READER_RULE: &str =
    "must be 1 to 64 ASCII letters, digits, dots, hyphens or underscores, beginning with a letter or digit";

query! {
    /// Which events, and how long to wait for one.
    pub struct FeedQuery {
        /// The `next` value from the previous page, or `now` to start after the newest event. If you leave it out, the
        /// feed starts at the oldest event
        #[param(value_type = Option<String>)]
        after: Option<After> = parsed(AFTER_RULE, parse_after),
        /// How many seconds to wait if there aren't any new events. The default is 0
        #[param(maximum = 60)]
        wait: Option<u16> = number(0, SECONDS_MAX),
        /// The maximum number of events on the page. The default is 100
        #[param(minimum = 1, maximum = 500)]
        limit: Option<u16> = number(1, 500),
        /// A name for this reader. The service stores `after` under this name so that operators can see how far behind
        /// the reader is
        reader: Option<String> = parsed(READER_RULE, |name| is_reader_name(name).then(|| name.to_owned())),
        /// Include the cases and the compiler's message with each verdict
        #[param(value_type = Option<bool>)]
        details: bool = flag(),
        /// Include `SubmissionJudging` events. The service starts recording them when you first ask for them
        #[param(value_type = Option<bool>)]
        judging: bool = flag(),
    }
}

fn parse_after(text: &str) -> Option<After> {
    match text {
        "" => Some(After::Start),
        "now" => Some(After::Head),
        cursor => Cursor::parse(cursor).map(After::Cursor),
    }
}

/// Returns the tenant's next events, or waits for one to arrive. Each event is delivered at least once, and events for
/// the same submission arrive in order.
#[utoipa::path(
    get, path = "/v1/events", tag = "events",
    responses(
        (status = 200, description = "A page of events, which may be empty", body = EventPage),
        (status = 410,
            description = "Retention has deleted some events after your cursor. The oldest valid cursor is in \
                `oldest_cursor`"),
        (status = 503, description = WAIT_REFUSED),
    ),
)]
pub async fn list_events(mut call: Call<Read>, query: QueryString<FeedQuery>) -> Reply {
    let mut query = query.read()?;
    let deadline = Instant::now() + Duration::from_secs(query.wait.unwrap_or(0).into());
    if query.judging {
        call.store(feed::subscribe_to_judging(&call.api.verdict_pool, call.tenant())).await?;
    }
    loop {
        let (page, cursor) = call.api.waits.reads.run(&call.api, read_page(&call.api, &call.caller, &query)).await?;
        if !page.items.is_empty() || Instant::now() >= deadline || call.api.registry.draining() {
            return Ok(HttpResponse::Ok().json(page));
        }
        query.after = Some(After::Cursor(cursor));
        if !page.has_more {
            let permit = WaitPermit::take(&call.api, &call.request, call.tenant(), None)?;
            let outcome = permit.wait(Seen::Log { tenant: call.tenant().to_owned(), cursor }, deadline).await;
            if matches!(outcome, Outcome::ClientLeft | Outcome::Shutdown) {
                return Ok(HttpResponse::Ok().json(page));
            }
            call.recheck().await?;
            // The shared poll has seen no event, so the page would be empty again.
            if matches!(outcome, Outcome::TimedOut) {
                return Ok(HttpResponse::Ok().json(page));
            }
        }
    }
}

async fn read_page(api: &Api, caller: &Caller, query: &FeedQuery) -> Result<(EventPage, Cursor), ApiError> {
    let details_bytes = query.details.then_some(api.events.config.details_bytes);
    let room = details_bytes.and_then(|bytes| u16::try_from(PAGE_DETAILS_BYTES.checked_div(bytes)?).ok());
    let limit = query.limit.unwrap_or(PAGE_DEFAULT).min(room.unwrap_or(u16::MAX));
    let after = query.after.unwrap_or(After::Start);
    let page = api.store(feed::page(&api.verdict_pool, &caller.tenant, after, limit)).await?;
    let mut page = page.map_err(|expired| ApiError::CursorExpired(expired.oldest))?;
    page.events.retain(|event| query.judging || event.event_type != JUDGING);
    if let Some(name) = &query.reader {
        // Only the next request shows that the reader has processed this page.
        let processed = if page.events.is_empty() { page.next.position } else { page.after };
        if !api.store(feed::note_reader(&api.verdict_pool, &caller.tenant, name, processed)).await? {
            let rule = format!(
                "is new, and the tenant already has {READERS_MAX} readers; keep one name across restarts, and have an operator \
                 remove unused ones with DELETE /v1/admin/readers/NAME"
            );
            return Err(ApiError::Invalid(vec![problem("reader", rule)]));
        }
    }
    let mut items = api.store(payloads::render(&api.verdict_pool, page.events, details_bytes)).await?;
    if !caller.may(Permission::Submit) {
        items.iter_mut().filter_map(|event| event.details.as_mut()).for_each(Details::remove_messages);
    }
    Ok((EventPage { items, next: page.next.to_string(), has_more: page.has_more }, page.next))
}

/// Returns all the cases and the compiler's message for one generation's verdict. An event's `details_url` points here.
#[utoipa::path(
    get, path = "/v1/submissions/{id}/results/{generation}", tag = "submissions",
    params(
        ("id" = uuid::Uuid, Path, description = "The submission's ID"),
        ("generation" = i32, Path, description = "The generation of the verdict"),
    ),
    responses(
        (status = 200, description = "The details", body = Details),
        (status = 404, description = "The verdict doesn't exist in this tenant, or its report has expired"),
    ),
)]
pub async fn read_result(call: Call<Read>, path: web::Path<(String, String)>) -> Reply {
    let missing = || ApiError::NotFound("result");
    let (id, generation) = path.into_inner();
    let (submission, generation) = id.parse().ok().zip(generation.parse().ok()).ok_or_else(missing)?;
    let verdict = VerdictKey { tenant: call.tenant(), submission, generation };
    let report = call.store(reports::of(&call.api.verdict_pool, &[verdict], usize::MAX)).await?.pop().flatten();
    let mut details = Details::of(&report.ok_or_else(missing)?);
    if !call.caller.may(Permission::Submit) {
        details.remove_messages();
    }
    Ok(HttpResponse::Ok().json(details))
}
