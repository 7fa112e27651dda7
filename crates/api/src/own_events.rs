//! `POST /v1/events`: `publish()` over HTTP.

use actix_web::{HttpResponse, web};
use judge_relay_operations::events::own_events::{self, PublishEvent};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::call::{Call, Reply, Submit};
use super::idempotency::{REPLAYED, required_key};

/// One of your own events, after it has been committed.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AcceptedEvent {
    /// The ID that consumers see.
    pub id: Uuid,
    /// The event's sequence number within its aggregate, starting at 1.
    pub sequence: i64,
}

/// Publishes one of your own events. The event is committed before the API returns 202.
#[utoipa::path(
    post, path = "/v1/events", tag = "events",
    params(
        ("Idempotency-Key" = String, Header,
            description = "1 to 255 visible ASCII characters. If you resend the same key and content, you get the \
                original event"),
    ),
    request_body(content = PublishEvent),
    responses(
        (status = 202,
         description = "Committed, either by this request or by an earlier one with the same key", body = AcceptedEvent,
            headers(
            ("Idempotency-Replayed" = bool, description = "Present if an earlier request created the resource"),
        )),
        (status = 403, description = "The token's role isn't allowed to publish events"),
        (status = 409, description = "The key was already used for a different event"),
    ),
)]
pub async fn publish_event(call: Call<Submit>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    let (event, is_repeated) = own_events::publish(call.session(), required_key(&call.request), input).await?;
    let mut response = HttpResponse::Accepted();
    if is_repeated {
        response.insert_header((REPLAYED, "true"));
    }
    Ok(response.json(AcceptedEvent { id: event.event_id, sequence: event.sequence }))
}
