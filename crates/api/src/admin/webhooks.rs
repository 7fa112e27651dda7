//! `/v1/admin/webhooks`: a tenant's endpoints and their deliveries, for its administrators.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::command::Command;
use judge_relay_operations::webhooks::{self, NewWebhook, WebhookRepeat, WebhookRotation};
use judge_relay_store::webhooks::deliveries::{DeliveryFilter, RepeatedDeliveries, STATES, WebhookDelivery};
use judge_relay_store::webhooks::endpoints::{self, WebhookEndpoint, WebhookSettings};
use serde::Serialize;
use utoipa::{IntoParams, IntoResponses, ToSchema};
use uuid::Uuid;

use super::known_tenant;
use crate::Api;
use crate::auth::{Caller, Permission, caller};
use crate::body::{optional_command, read_command};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, WithBody};
use crate::paging::{Parameters, address_after, next_cursor};
use crate::query::Query;

type Answer = Result<HttpResponse, ApiError>;

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "only for the OpenAPI document")]
struct Tenant {
    /// Another tenant; only for the environment's administrator token
    tenant: Option<String>,
}

/// The tenant has no such endpoint
#[derive(IntoResponses)]
#[response(status = 404, content_type = "application/problem+json")]
#[expect(dead_code, reason = "only for the OpenAPI document")]
struct NoSuchEndpoint(ProblemDetails);

/// Every problem of the request
#[derive(IntoResponses)]
#[response(status = 422, content_type = "application/problem+json")]
#[expect(dead_code, reason = "only for the OpenAPI document")]
struct Invalid(ProblemDetails);

/// The endpoints of a tenant.
#[derive(Serialize, ToSchema)]
pub struct WebhookList {
    /// By name.
    items: Vec<WebhookEndpoint>,
}

/// A page of deliveries.
#[derive(Serialize, ToSchema)]
pub struct WebhookDeliveryList {
    /// The newest first.
    items: Vec<WebhookDelivery>,
    /// The value of `after` for the next page; null on the last one.
    next: Option<String>,
    /// The URL of the next page; null on the last one.
    next_url: Option<String>,
}

/// Creates an endpoint. It gets the events that are logged from now on.
#[utoipa::path(
    post, path = "/v1/admin/webhooks", tag = "webhooks", security(("bearer" = [])),
    params(Tenant),
    request_body(content = NewWebhook),
    responses(
        (status = 201, description = "The endpoint with its secret, which is not shown again", body = WebhookEndpoint),
        (status = 409, description = "The name is taken, or the tenant has 20 endpoints", body = ProblemDetails, content_type = "application/problem+json"),
        Invalid, ForOperators, WithBody,
    )
)]
pub async fn create(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let input = read_command(&api, &request, body).await?;
    known_tenant(&api, &caller).await?;
    Ok(HttpResponse::Created()
        .json(caller.view(webhooks::create(api.session(&caller), &api.access.webhook_addresses, input).await?)))
}

/// Lists the tenant's endpoints.
#[utoipa::path(
    get, path = "/v1/admin/webhooks", tag = "webhooks", security(("bearer" = [])),
    params(Tenant),
    responses(
        (status = 200, description = "The endpoints", body = WebhookList),
        ForOperators,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let items = caller.view(api.store(endpoints::list(&api.pool, Some(&caller.tenant))).await?);
    Ok(HttpResponse::Ok().json(WebhookList { items }))
}

/// Reads an endpoint with its state and lag.
#[utoipa::path(
    get, path = "/v1/admin/webhooks/{name}", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        NoSuchEndpoint, ForOperators,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    Ok(HttpResponse::Ok().json(caller.view(webhooks::find(api.session(&caller), &name).await?)))
}

/// Changes an endpoint. New event types apply to new events; the other settings also apply to pending deliveries.
#[utoipa::path(
    patch, path = "/v1/admin/webhooks/{name}", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    request_body(content = WebhookSettings),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        NoSuchEndpoint, Invalid, ForOperators, WithBody,
    )
)]
pub async fn update(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>, body: web::Payload) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let input = read_command(&api, &request, body).await?;
    Ok(HttpResponse::Ok()
        .json(caller.view(webhooks::update(api.session(&caller), &api.access.webhook_addresses, &name, input).await?)))
}

/// Deletes an endpoint with its deliveries.
#[utoipa::path(
    delete, path = "/v1/admin/webhooks/{name}", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    responses(
        (status = 204, description = "It is deleted"),
        NoSuchEndpoint, ForOperators,
    )
)]
pub async fn delete(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    webhooks::delete(api.session(&caller), &name).await?;
    Ok(HttpResponse::NoContent().finish())
}

/// Enables an endpoint, and ends any wait for a retry. It continues with its oldest pending delivery.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:enable", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        NoSuchEndpoint, ForOperators,
    )
)]
pub async fn enable(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    Ok(HttpResponse::Ok().json(caller.view(webhooks::enable(api.session(&caller), &name).await?)))
}

/// Stops sending to an endpoint. Its events wait until retention deletes them.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:disable", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    responses(
        (status = 200, description = "The endpoint", body = WebhookEndpoint),
        NoSuchEndpoint, ForOperators,
    )
)]
pub async fn disable(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    Ok(HttpResponse::Ok().json(caller.view(webhooks::disable(api.session(&caller), &name).await?)))
}

/// Sends one `WebhookTest` event, also to a disabled endpoint. It is not retried.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:test", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    responses(
        (status = 202, description = "The endpoint; read it again for `test_result`", body = WebhookEndpoint),
        NoSuchEndpoint, ForOperators,
    )
)]
pub async fn send_test(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    Ok(HttpResponse::Accepted().json(caller.view(webhooks::send_test(api.session(&caller), &name).await?)))
}

/// Adds a secret. Until the older ones expire, each request has a signature for each secret.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:rotate", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    request_body(content = Option<WebhookRotation>),
    responses(
        (status = 200, description = "The endpoint with its new secret, which is not shown again", body = WebhookEndpoint),
        (status = 409, description = "The endpoint has five secrets", body = ProblemDetails, content_type = "application/problem+json"),
        NoSuchEndpoint, Invalid, ForOperators, WithBody,
    )
)]
pub async fn rotate(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>, body: web::Payload) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let input = optional_command(&api, &request, body).await?;
    Ok(HttpResponse::Ok().json(caller.view(webhooks::rotate(api.session(&caller), &name, input).await?)))
}

/// Lists an endpoint's deliveries with their latest requests.
#[utoipa::path(
    get, path = "/v1/admin/webhooks/{name}/deliveries", tag = "webhooks", security(("bearer" = [])),
    params(
        ("name" = String, Path, description = "The endpoint's name"), Tenant,
        ("state" = Option<String>, Query, description = "pending, delivered or parked"),
        ("position" = Option<i64>, Query, description = "The one at this position, with its payload"),
        ("event_id" = Option<Uuid>, Query, description = "Of this event, with its payload"),
        ("search" = Option<String>, Query, description = "Of the submissions that have all these words in their external id, user, problem or contest"),
        ("aggregate_id" = Option<String>, Query, description = "Of this submission or other aggregate"),
        ("from" = Option<DateTime<Utc>>, Query, description = "Logged at this time or later"),
        ("to" = Option<DateTime<Utc>>, Query, description = "Logged before this time"),
        ("limit" = Option<i64>, Query, description = "Items of a page, 1 to 200; 50 by default"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
    ),
    responses(
        (status = 200, description = "A page", body = WebhookDeliveryList),
        NoSuchEndpoint, Invalid, ForOperators,
    )
)]
pub async fn list_deliveries(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let (items, next) = find_deliveries(&api, &caller, &name, &Query::parse(request.query_string())).await?;
    let next_url = next.as_deref().map(|cursor| address_after(request.path(), request.query_string(), cursor));
    Ok(HttpResponse::Ok().json(WebhookDeliveryList { items, next, next_url }))
}

/// Sends deliveries again with the same event ids, 1,000 at a time, the oldest first.
#[utoipa::path(
    post, path = "/v1/admin/webhooks/{name}:repeat", tag = "webhooks", security(("bearer" = [])),
    params(("name" = String, Path, description = "The endpoint's name"), Tenant),
    request_body(content = WebhookRepeat),
    responses(
        (status = 200, description = "How many, and where to continue", body = RepeatedDeliveries),
        NoSuchEndpoint, Invalid, ForOperators, WithBody,
    )
)]
pub async fn repeat(api: web::Data<Api>, request: HttpRequest, name: web::Path<String>, body: web::Payload) -> Answer {
    let caller = caller(&api, &request, Permission::ManageTokens).await?;
    let input = read_command(&api, &request, body).await?;
    Ok(HttpResponse::Ok().json(webhooks::repeat(api.session(&caller), &name, input).await?))
}

/// The page of deliveries that a query asks for, and the cursor of the next page.
pub async fn find_deliveries(
    api: &Api,
    caller: &Caller,
    name: &str,
    query: &Query,
) -> Result<(Vec<WebhookDelivery>, Option<String>), ApiError> {
    let mut given = Parameters::of(query, &[DeliveryFilter::FIELDS, &["limit", "after", "tenant"]].concat());
    let filter = DeliveryFilter {
        position: given.parsed("position", "must be a whole number", |text| text.parse().ok()),
        search: given.text("search"),
        event_id: given.uuid("event_id"),
        aggregate_id: given.id("aggregate_id"),
        state: given.word("state", &STATES),
        from: given.time("from"),
        to: given.time("to"),
    };
    // The cursors of all lists hold 128 bits; here they hold a position.
    let (before, limit) = (given.after().map(|cursor| cursor.as_u128() as i64), given.limit());
    given.checked(()).map_err(ApiError::Invalid)?;
    let details_bytes = api.events.config.details_bytes;
    let mut rows = webhooks::deliveries(api.session(caller), name, &filter, before, limit + 1, details_bytes).await?;
    let next = next_cursor(&mut rows, limit, |row| Uuid::from_u128(row.position as u128));
    Ok((caller.view(rows), next))
}
