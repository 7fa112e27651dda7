//! `/v1/admin/webhooks`: a tenant's endpoints and their deliveries, for its administrators.

use actix_web::{HttpRequest, HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_protocol::webhook::secrets::{OVERLAP_SECONDS, OVERLAP_SECONDS_MAX};
use judge_relay_protocol::webhook::{check_event_types, parse_name};
use judge_relay_store::webhooks::deliveries::{self, DeliveryFilter, RepeatedDeliveries, STATES, WebhookDelivery};
use judge_relay_store::webhooks::endpoints::{self, Change, Target, WebhookEndpoint, WebhookSettings};
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::{IntoParams, IntoResponses, ToSchema};
use uuid::Uuid;

use super::{done, known_tenant, typed};
use crate::Api;
use crate::answers::{ForOperators, WithBody};
use crate::auth::{Caller, Permission, caller};
use crate::body::{optional_json, read_json};
use crate::error::{ApiError, ProblemDetails};
use crate::paging::{Parameters, address_after, next_cursor};
use crate::query::Query;

type Answer = Result<HttpResponse, ApiError>;

const ENDPOINT: &str = "webhook endpoint";
const BOOLEAN: &str = "must be true or false";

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

/// A new endpoint.
#[derive(Serialize, ToSchema)]
pub struct NewWebhook {
    /// 1 to 64 ASCII letters, digits, `-` or `_`; unique in the tenant.
    name: String,
    /// Where events are sent.
    url: String,
    /// The types that it gets. The default, `*`, is every type but `SubmissionJudging`.
    event_types: Option<Vec<String>>,
    /// Include cases and compiler message in verdicts. The default is false.
    details: Option<bool>,
}

/// A rotation of the secret.
#[derive(Serialize, ToSchema)]
pub struct WebhookRotation {
    /// How long the older secrets keep signing: a day by default, at most 30 days. 0 ends them now.
    overlap_seconds: Option<u32>,
}

/// Which deliveries to repeat.
#[derive(ToSchema)]
pub struct WebhookRepeat {
    /// At least one condition.
    selection: DeliveryFilter,
    /// Only count them.
    dry_run: Option<bool>,
    /// `next` of the previous answer.
    after: Option<i64>,
}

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
    let body = read_json(&request, body, api.body_limits.single).await?;
    let (name, settings) = parse(&body, "$", &["name", "url", "event_types", "details"], |fields| {
        let name = fields.required_raw("name").and_then(|_| fields.text("name"));
        let name = name.and_then(|name| parse_name(&name).map_err(|rule| fields.report("name", rule)).ok());
        fields.required_raw("url");
        (name.unwrap_or_default(), settings_in(&api, fields))
    })
    .map_err(ApiError::Invalid)?;
    known_tenant(&api, &caller).await?;
    Ok(HttpResponse::Created().json(change(&api, &caller, &name, Change::Create(settings)).await?))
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
    Ok(HttpResponse::Ok()
        .json(WebhookList { items: api.store(endpoints::list(&api.pool, Some(&caller.tenant))).await? }))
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
    Ok(HttpResponse::Ok().json(find(&api, &caller, &name).await?))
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
    let body = read_json(&request, body, api.body_limits.single).await?;
    let settings = parse(&body, "$", &["url", "event_types", "details"], |fields| settings_in(&api, fields))
        .map_err(ApiError::Invalid)?;
    Ok(HttpResponse::Ok().json(change(&api, &caller, &name, Change::Update(settings)).await?))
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
    change(&api, &caller, &name, Change::Delete).await?;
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
    Ok(HttpResponse::Ok().json(change(&api, &caller, &name, Change::Enable).await?))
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
    Ok(HttpResponse::Ok().json(change(&api, &caller, &name, Change::Disable).await?))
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
    Ok(HttpResponse::Accepted().json(change(&api, &caller, &name, Change::Test).await?))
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
    let overlap_in = |fields: &mut Fields<'_>| {
        let rule = format!("must be a whole number of seconds from 0 to {OVERLAP_SECONDS_MAX}");
        let overlap = typed(fields, "overlap_seconds", &rule).unwrap_or(OVERLAP_SECONDS);
        if overlap > OVERLAP_SECONDS_MAX {
            fields.report("overlap_seconds", rule);
        }
        overlap
    };
    let overlap = match optional_json(&request, body, api.body_limits.single).await? {
        Some(body) => parse(&body, "$", &["overlap_seconds"], overlap_in).map_err(ApiError::Invalid)?,
        None => OVERLAP_SECONDS,
    };
    Ok(HttpResponse::Ok().json(change(&api, &caller, &name, Change::Rotate(overlap)).await?))
}

/// Lists an endpoint's deliveries with their latest requests.
#[utoipa::path(
    get, path = "/v1/admin/webhooks/{name}/deliveries", tag = "webhooks", security(("bearer" = [])),
    params(
        ("name" = String, Path, description = "The endpoint's name"), Tenant,
        ("state" = Option<String>, Query, description = "pending, delivered or parked"),
        ("event_id" = Option<Uuid>, Query, description = "Of this event"),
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
    let body = read_json(&request, body, api.body_limits.single).await?;
    let WebhookRepeat { selection, dry_run, after } = parse(&body, "$", &["selection", "dry_run", "after"], |fields| {
        let selection = fields.required_raw("selection").map(selection_in);
        WebhookRepeat {
            selection: selection.and_then(|read| read.map_err(|all| fields.report_all(all)).ok()).unwrap_or_default(),
            dry_run: typed(fields, "dry_run", BOOLEAN),
            after: typed(fields, "after", "must be `next` of the previous answer"),
        }
    })
    .map_err(ApiError::Invalid)?;
    let repeat =
        deliveries::repeat(&api.pool, target(&caller, &name)?, &selection, after.unwrap_or(0), dry_run == Some(true));
    Ok(HttpResponse::Ok().json(api.store(repeat).await?.ok_or(ApiError::NotFound(ENDPOINT))?))
}

/// One of the caller's endpoints.
pub async fn find(api: &Api, caller: &Caller, name: &str) -> Result<WebhookEndpoint, ApiError> {
    let Target { tenant, name, .. } = target(caller, name)?;
    api.store(endpoints::read(&api.pool, tenant, name)).await?.ok_or(ApiError::NotFound(ENDPOINT))
}

/// The page of deliveries that a query asks for, and the cursor of the next page.
pub async fn find_deliveries(
    api: &Api,
    caller: &Caller,
    name: &str,
    query: &Query,
) -> Result<(Vec<WebhookDelivery>, Option<String>), ApiError> {
    let mut given =
        Parameters::of(query, &["state", "event_id", "aggregate_id", "from", "to", "limit", "after", "tenant"]);
    let filter = DeliveryFilter {
        event_id: given.uuid("event_id"),
        aggregate_id: given.id("aggregate_id"),
        state: given.word("state", &STATES),
        from: given.time("from"),
        to: given.time("to"),
    };
    // The cursors of all lists hold 128 bits; here they hold a position.
    let (before, limit) = (given.after().map(|cursor| cursor.as_u128() as i64), given.limit());
    given.checked(()).map_err(ApiError::Invalid)?;
    let found = api.store(deliveries::list(&api.pool, target(caller, name)?, &filter, before, limit + 1)).await?;
    let mut rows = found.ok_or(ApiError::NotFound(ENDPOINT))?;
    let next = next_cursor(&mut rows, limit, |row| Uuid::from_u128(row.position as u128));
    Ok((rows, next))
}

fn target<'a>(caller: &'a Caller, name: &'a str) -> Result<Target<'a>, ApiError> {
    parse_name(name).map_err(|_| ApiError::NotFound(ENDPOINT))?;
    Ok(Target { tenant: &caller.tenant, name, by: &caller.name })
}

async fn change(api: &Api, caller: &Caller, name: &str, change: Change) -> Result<WebhookEndpoint, ApiError> {
    done(api.store(endpoints::change(&api.pool, target(caller, name)?, &change)).await?, ENDPOINT)
}

fn parse<T>(
    object: &RawValue,
    path: &str,
    known: &[&str],
    read: impl FnOnce(&mut Fields<'_>) -> T,
) -> Result<T, Vec<InvalidField>> {
    let mut fields = Fields::of(object, path, known).map_err(|problem| vec![problem])?;
    let value = read(&mut fields);
    let problems = fields.into_problems();
    if problems.is_empty() { Ok(value) } else { Err(problems) }
}

fn settings_in(api: &Api, fields: &mut Fields<'_>) -> WebhookSettings {
    let url = fields.text("url").map(|text| api.access.webhook_addresses.parse_url(&text));
    let url = url.and_then(|url| url.map_err(|rule| fields.report("url", rule)).ok());
    let event_types: Option<Vec<String>> = typed(fields, "event_types", "must be an array of strings");
    if let Some(Err(rule)) = event_types.as_deref().map(check_event_types) {
        fields.report("event_types", rule);
    }
    WebhookSettings { url, event_types, details: typed(fields, "details", BOOLEAN) }
}

fn selection_in(object: &RawValue) -> Result<DeliveryFilter, Vec<InvalidField>> {
    let filter = parse(object, "$.selection", &["event_id", "aggregate_id", "state", "from", "to"], |fields| {
        let state = fields.text("state");
        if state.as_deref().is_some_and(|state| !STATES.contains(&state)) {
            fields.report("state", format!("must be one of: {}", STATES.join(", ")));
        }
        let [from, to] = ["from", "to"]
            .map(|name| typed::<DateTime<Utc>>(fields, name, "must be a time with its offset: 2030-01-31T12:00:00Z"));
        let event_id = typed(fields, "event_id", "must be a UUID");
        DeliveryFilter { event_id, aggregate_id: fields.id("aggregate_id"), state, from, to }
    })?;
    filter.repeat_problem().map_or(Ok(filter), |rule| Err(vec![InvalidField::new("$.selection", rule)]))
}
