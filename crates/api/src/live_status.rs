//! Follows one submission: long polls for back ends, and server-sent events under a signed URL for browsers.

use std::convert::Infallible;
use std::time::Duration;

use actix_web::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue,
};
use actix_web::{HttpRequest, HttpResponse, web};
use chrono::{DateTime, SubsecRound, Utc};
use futures_util::{StreamExt, stream};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::db::hidden_tenant::HiddenTenant;
use judge_relay_store::delivery::live_status::LiveStatus;
use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;
use uuid::Uuid;

use super::Api;
use super::auth::Caller;
use super::call::{Call, Public, Read, Reply};
use super::error::ApiError;
use super::limits::connections;
use super::limits::read_queue::unless_shutdown;
use super::query::{QueryString, query};
use super::shared::shared_reader::ReadFor;
use super::waits::{Outcome, Seen, WaitPermit};

/// How long a signed URL is valid, by the database's clock.
const URL_LIFETIME: Duration = Duration::from_secs(600);
/// A comment is sent this often, which keeps proxies from closing the stream and reveals a reader that has lost its network.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

async fn own_status(api: &Api, caller: &Caller, id: &str, purpose: ReadFor) -> Result<LiveStatus, ApiError> {
    let missing = || ApiError::NotFound("submission");
    let found = api.shared_reads.status(id.parse().map_err(|_| missing())?, purpose).await?;
    match found {
        Some((tenant, status)) if tenant == caller.tenant => Ok(status),
        Some((tenant, status)) if tenant == HiddenTenant::Shadows.of(&caller.tenant) => {
            // Not every caller may read every shadow. Boxed, so that an open wait does not hold the memory for it.
            Box::pin(super::reads::find(api, caller, id, purpose)).await.map(|_| status)
        }
        _ => Err(missing()),
    }
}

/// Returns when the submission no longer has `version`. Without one: when it changes, or at once if it is final.
pub(super) async fn wait_for_change(
    api: &web::Data<Api>,
    request: &HttpRequest,
    caller: &Caller,
    id: &str,
    version: Option<&str>,
    seconds: u16,
) -> Result<(), ApiError> {
    let deadline = Instant::now() + Duration::from_secs(seconds.into());
    let status = unless_shutdown(api, own_status(api, caller, id, ReadFor::Wait)).await?;
    if version.map_or(!status.is_final(), |version| version == status.version()) {
        WaitPermit::take(api, request, &caller.tenant, None)?.wait(Seen::Version(status), deadline).await;
    }
    Ok(())
}

/// A signed URL for a browser.
#[derive(Debug, Serialize, ToSchema)]
pub struct LiveUrl {
    /// The URL's path and query. Prepend the address that the browser uses to reach this service.
    pub url: String,
    /// When the URL expires.
    pub expires_at: DateTime<Utc>,
}

/// Returns a signed URL that lets a browser follow this submission's status for ten minutes without a token.
#[utoipa::path(
    get, path = "/v1/submissions/{id}/live-url", tag = "submissions",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The URL", body = LiveUrl),
        (status = 404, description = "The submission doesn't exist in this tenant"),
    ),
)]
pub async fn sign_url(call: Call<Read>, id: web::Path<String>) -> Reply {
    let id = SubmissionId(own_status(&call.api, &call.caller, &id, ReadFor::Request).await?.id);
    let expires_at = call.api.shared_reads.now(ReadFor::Request).await?.trunc_subsecs(0) + URL_LIFETIME;
    let url = format!("/v1/submissions/{id}/live?ticket={}", call.api.events.keys.ticket(id, expires_at.timestamp()));
    Ok(HttpResponse::Ok().json(LiveUrl { url, expires_at }))
}

query! {
    /// The query of a signed URL.
    pub struct LiveQuery {
        /// The signature from `GET /v1/submissions/{id}/live-url`
        #[param(value_type = String)]
        ticket: Option<String> = verbatim(),
    }
}

/// Streams the submission's status as server-sent events until the submission is judged or canceled, or the URL
/// expires. You can call this route from any origin.
#[utoipa::path(
    get, path = "/v1/submissions/{id}/live", tag = "submissions",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200,
            description = "A stream of messages whose data is JSON with `id`, `state`, `generation`, `verdict` and \
                `excluded`. It also includes `score` and `max_score` if there's a score, and `progress` while a long \
                job is running",
            body = String, content_type = "text/event-stream"),
        (status = 204,
         description = "`Last-Event-ID` already refers to the final status, so the browser stops reconnecting"),
        (status = 404, description = "The ticket is missing or invalid, or the submission was deleted"),
        (status = 410, description = "The URL has expired"),
        (status = 503, description = "PostgreSQL is unavailable, or too many requests are already waiting"),
    ),
)]
pub async fn follow(call: Public, id: web::Path<String>, query: QueryString<LiveQuery>) -> HttpResponse {
    let ticket = query.read_lenient().ok().and_then(|query| query.ticket).unwrap_or_default();
    let mut response =
        open_stream(&call.api, &call.request, &id, &ticket).await.unwrap_or_else(HttpResponse::from_error);
    response.headers_mut().insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    response
}

/// Responds to a browser's CORS preflight request.
#[utoipa::path(
    options, path = "/v1/submissions/{id}/live", tag = "submissions",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses((status = 204, description = "GET requests are allowed from any origin")),
)]
pub async fn preflight(_: Public) -> HttpResponse {
    HttpResponse::NoContent()
        .insert_header((ACCESS_CONTROL_ALLOW_ORIGIN, "*"))
        .insert_header((ACCESS_CONTROL_ALLOW_METHODS, "GET"))
        .insert_header((ACCESS_CONTROL_ALLOW_HEADERS, "Last-Event-ID, Cache-Control"))
        .finish()
}

async fn open_stream(api: &web::Data<Api>, request: &HttpRequest, id: &str, ticket: &str) -> Reply {
    let id: Uuid = id.parse().map_err(|_| ApiError::UrlInvalid)?;
    let expires = api.events.keys.verify_ticket(SubmissionId(id), ticket).ok_or(ApiError::UrlInvalid)?;
    connections::admit_party(request)?;
    let reads = &api.shared_reads;
    let read = async { Ok((reads.now(ReadFor::Wait).await?, reads.status(id, ReadFor::Wait).await?)) };
    let (now, found) = unless_shutdown(api, read).await?;
    let Ok(seconds_left @ 1..) = u64::try_from(expires - now.timestamp()) else { return Err(ApiError::UrlExpired) };
    let (tenant, status) = found.ok_or(ApiError::UrlInvalid)?;
    if status.is_final() && request.headers().get("last-event-id").is_some_and(|last| *last == status.version()) {
        return Ok(HttpResponse::NoContent().finish());
    }
    let permit = WaitPermit::take(api, request, &tenant, Some(id))?;
    // From here the place limits the connection, which is therefore closed with the stream.
    connections::authenticated(request);
    let first = format!("retry: 1000\n{}", message(&status));
    let follower = Follower { permit, status, until: Instant::now() + Duration::from_secs(seconds_left) };
    let messages = stream::iter([first]).chain(stream::unfold(follower, Follower::next_message));
    Ok(HttpResponse::Ok()
        .content_type("text/event-stream")
        // nginx would buffer the messages otherwise.
        .insert_header(("x-accel-buffering", "no"))
        .force_close()
        .streaming(messages.map(|text| Ok::<_, Infallible>(web::Bytes::from(text)))))
}

struct Follower {
    permit: WaitPermit,
    status: LiveStatus,
    until: Instant,
}

impl Follower {
    async fn next_message(self) -> Option<(String, Follower)> {
        if self.status.is_final() || Instant::now() >= self.until {
            return None;
        }
        let deadline = self.until.min(Instant::now() + KEEP_ALIVE);
        match self.permit.wait(Seen::Status(self.status.clone()), deadline).await {
            Outcome::Status(Some(status)) => Some((message(&status), Follower { status, ..self })),
            Outcome::TimedOut | Outcome::Events => Some((":\n\n".to_owned(), self)),
            Outcome::Status(None) | Outcome::ClientLeft | Outcome::Shutdown => None,
        }
    }
}

fn message(status: &LiveStatus) -> String {
    format!("id: {}\ndata: {}\n\n", status.version(), serde_json::json!(status))
}
