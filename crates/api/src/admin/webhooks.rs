//! `/v1/admin/webhooks`: a tenant's endpoints and their deliveries, for its administrators.

use actix_web::{HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_operations::events::webhooks::{self, NewWebhook, WebhookRepeat, WebhookRotation};
use judge_relay_store::events::webhooks::deliveries::{
    DeliveryChange, DeliveryFilter, RepeatedDeliveries, STATES, WebhookDelivery,
};
use judge_relay_store::events::webhooks::endpoints::{self, WebhookEndpoint, WebhookSettings};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::known_tenant;
use crate::Api;
use crate::auth::Caller;
use crate::call::{Call, ManageTokens, Reply};
use crate::error::ApiError;
use crate::paging::{Paged, Paging, next_cursor, page};
use crate::query::{QueryString, query};

/// A tenant's webhook endpoints.
#[derive(Serialize, ToSchema)]
pub struct WebhookList {
    /// The items, sorted by name.
    items: Vec<WebhookEndpoint>,
}

page! {
    /// A page of deliveries.
    pub struct WebhookDeliveryList {
        /// The deliveries, newest first.
        items: Vec<WebhookDelivery>,
    }
}

/// Creates a webhook endpoint. It receives the events that are logged from now on.
#[utoipa::path(
    post, path = "/v1/admin/webhooks", tag = "webhooks",
    request_body(content = NewWebhook),
    responses(
        (status = 201,
         description = "The endpoint with its secret, which won't be shown again", body = WebhookEndpoint),
        (status = 409, description = "The name is taken, the tenant already has 20 endpoints, or the URL has `***@`"),
    ),
)]
pub async fn create(call: Call<ManageTokens>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    known_tenant(&call).await?;
    Ok(HttpResponse::Created()
        .json(call.caller.view(webhooks::create(call.session(), &call.api.access.webhook_addresses, input).await?)))
}

/// Lists the tenant's endpoints.
#[utoipa::path(
    get, path = "/v1/admin/webhooks", tag = "webhooks",
    responses((status = 200, description = "The endpoints", body = WebhookList)),
)]
pub async fn list(call: Call<ManageTokens>) -> Reply {
    let items = call.caller.view(call.store(endpoints::list(call.pool(), Some(call.tenant()))).await?);
    Ok(HttpResponse::Ok().json(WebhookList { items }))
}

/// Returns an endpoint with its state and lag.
#[utoipa::path(
    get, path = "/v1/admin/webhooks/{name}", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn read(call: Call<ManageTokens>, name: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(call.caller.view(webhooks::find(call.session(), &name).await?)))
}

/// Changes an endpoint. Changing the event types only affects new events, but the other settings also apply to pending
/// deliveries.
#[utoipa::path(
    patch, path = "/v1/admin/webhooks/{name}", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    request_body(content = WebhookSettings),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
        (status = 409, description = "A field doesn't have its `expected` value, or the URL has `***` for a new origin"),
    ),
)]
pub async fn update(call: Call<ManageTokens>, name: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    Ok(HttpResponse::Ok().json(
        call.caller.view(webhooks::update(call.session(), &call.api.access.webhook_addresses, &name, input).await?),
    ))
}

/// Deletes an endpoint and its deliveries.
#[utoipa::path(
    delete, path = "/v1/admin/webhooks/{name}", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    responses(
        (status = 204, description = "The endpoint was deleted"),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn delete(call: Call<ManageTokens>, name: web::Path<String>) -> Reply {
    webhooks::delete(call.session(), &name).await?;
    Ok(HttpResponse::NoContent().finish())
}

/// Enables an endpoint and ends any retry delay. Sending resumes with the oldest pending delivery.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:enable", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn enable(call: Call<ManageTokens>, name: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(call.caller.view(webhooks::enable(call.session(), &name).await?)))
}

/// Stops sending events to an endpoint. Its events wait until you enable it, but they expire when they're older
/// than the event log's retention period.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:disable", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn disable(call: Call<ManageTokens>, name: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(call.caller.view(webhooks::disable(call.session(), &name).await?)))
}

/// Sends one `WebhookTest` event, even if the endpoint is disabled. The event isn't retried.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:test", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    responses(
        (status = 202,
         description = "The endpoint. To see the `test_result`, read the endpoint again", body = WebhookEndpoint),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn send_test(call: Call<ManageTokens>, name: web::Path<String>) -> Reply {
    Ok(HttpResponse::Accepted().json(call.caller.view(webhooks::send_test(call.session(), &name).await?)))
}

/// Adds a new signing secret. Until the older secrets expire, each request carries one signature per secret.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:rotate", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    request_body(content = Option<WebhookRotation>),
    responses(
        (status = 200, description = "The endpoint with its new secret, which won't be shown again",
            body = WebhookEndpoint),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
        (status = 409, description = "The endpoint already has five secrets"),
    ),
)]
pub async fn rotate(call: Call<ManageTokens>, name: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.optional_command(body).await?;
    Ok(HttpResponse::Ok().json(call.caller.view(webhooks::rotate(call.session(), &name, input).await?)))
}

query! {
    /// Which deliveries.
    pub struct DeliveryQuery {
        /// Only the delivery at this position, including its payload
        position: Option<i64> = integer(),
        /// Only deliveries for submissions that contain all these words in their external ID, user, problem or contest
        search: Option<String> = text(),
        /// Only deliveries of this event, including the payload
        event_id: Option<Uuid> = uuid(),
        /// Only deliveries for this submission or other aggregate
        aggregate_id: Option<String> = id(),
        /// Only deliveries in this state: `pending`, `delivered`, `parked` or `discarded`
        state: Option<String> = word(&STATES),
        /// Only events logged at or after this time
        from: Option<DateTime<Utc>> = time(),
        /// Only events logged before this time
        to: Option<DateTime<Utc>> = time(),
    }
}

/// Lists an endpoint's deliveries with their most recent requests.
#[utoipa::path(
    get, path = "/v1/admin/webhooks/{name}/deliveries", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    responses(
        (status = 200, description = "One page of the list", body = WebhookDeliveryList),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn list_deliveries(
    call: Call<ManageTokens>,
    name: web::Path<String>,
    query: QueryString<(DeliveryQuery, Paging)>,
) -> Reply {
    let (rows, next) = find_deliveries(&call.api, &call.caller, &name, query.read()?).await?;
    let page = Paged::at(&call.request, rows, next);
    Ok(HttpResponse::Ok().json(WebhookDeliveryList::from(page)))
}

/// Resends deliveries with their original event IDs, 1,000 at a time, oldest first.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:repeat", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    request_body(content = WebhookRepeat),
    responses(
        (status = 200, description = "The number of deliveries, and where to continue", body = RepeatedDeliveries),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn repeat(call: Call<ManageTokens>, name: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    Ok(HttpResponse::Ok()
        .json(webhooks::change_deliveries(call.session(), &name, DeliveryChange::Repeat, input).await?))
}

/// Stops sending pending or parked deliveries, 1,000 at a time, oldest first.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:discard", tag = "webhooks",
    params(("name" = String, Path, description = "The endpoint's name")),
    request_body(content = WebhookRepeat),
    responses(
        (status = 200, description = "The number of deliveries, and where to continue", body = RepeatedDeliveries),
        (status = 404, description = "The endpoint doesn't exist in this tenant"),
    ),
)]
pub async fn discard(call: Call<ManageTokens>, name: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    Ok(HttpResponse::Ok()
        .json(webhooks::change_deliveries(call.session(), &name, DeliveryChange::Discard, input).await?))
}

/// The page of deliveries that a query asks for, and the cursor of the next page.
pub async fn find_deliveries(
    api: &Api,
    caller: &Caller,
    name: &str,
    (conditions, Paging { after, limit }): (DeliveryQuery, Paging),
) -> Result<(Vec<WebhookDelivery>, Option<String>), ApiError> {
    let DeliveryQuery { position, search, event_id, aggregate_id, state, from, to } = conditions;
    let filter = DeliveryFilter { position, positions: None, search, event_id, aggregate_id, state, from, to };
    // The cursors of all lists hold 128 bits; here they hold a position.
    let before = after.map(|cursor| cursor.as_u128() as i64);
    let details_bytes = api.events.config.details_bytes;
    let mut rows = webhooks::deliveries(api.session(caller), name, &filter, before, limit + 1, details_bytes).await?;
    let next = next_cursor(&mut rows, limit, |row| Uuid::from_u128(row.position as u128));
    Ok((caller.view(rows), next))
}
