//! `POST /v1/events`: `publish()` over HTTP.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::own_events::{self, PublishEvent};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::Api;
use super::auth::{Permission, caller};
use super::body::read_command;
use super::error::{ApiError, ProblemDetails};
use super::error_responses::WithBody;
use super::idempotency::{REPLAYED, required_key};

/// A committed own event.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AcceptedEvent {
    /// The id that consumers see.
    pub id: Uuid,
    /// Its number within its aggregate, from 1.
    pub sequence: i64,
}

/// Publishes an event of your own. It is committed before this answers 202.
#[utoipa::path(
    post, path = "/v1/events", tag = "events", security(("bearer" = [])),
    params(
        ("Idempotency-Key" = String, Header, description = "1 to 255 visible ASCII characters; the same key with the same content is the same event"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = PublishEvent),
    responses(
        (status = 202, description = "Committed, now or by an earlier request with this key", body = AcceptedEvent, headers(
            ("Idempotency-Replayed" = bool, description = "Present when an earlier request created it"),
        )),
        (status = 401, description = "No valid token", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 403, description = "The role may not publish", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "The key belongs to another event", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The problems of the body", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 503, description = "PostgreSQL does not answer, or the aggregate is locked; send it again", body = ProblemDetails, content_type = "application/problem+json"),
        WithBody,
    )
)]
pub async fn publish_event(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let input = read_command(&api, &request, body).await?;
    let (event, is_repeated) = own_events::publish(api.session(&caller), required_key(&request), input).await?;
    let mut response = HttpResponse::Accepted();
    if is_repeated {
        response.insert_header((REPLAYED, "true"));
    }
    Ok(response.json(AcceptedEvent { id: event.event_id, sequence: event.sequence }))
}
