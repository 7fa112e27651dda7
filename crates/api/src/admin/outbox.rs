//! `/v1/admin/outbox`: counts, lists and reads outbox rows.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::outbox::{self, OutboxFilter};
use judge_relay_store::outbox_reads as store;
use judge_relay_store::outbox_reads::{OutboxPage, OutboxRow, WAITING, Waiting, WholeOutboxRow};
use serde::Serialize;
use utoipa::ToSchema;

use super::id_in;
use crate::Api;
use crate::auth::{Caller, Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::ForViewers;
use crate::paging::{Parameters, address_after, cursor_of};
use crate::query::Query;

/// What waits to be published.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OutboxSummary {
    /// Each lane in reading order, then the events.
    pub items: Vec<Waiting>,
}

/// A page of rows.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OutboxList {
    /// The rows. Each request scans a limited part of the backlog, so a short or empty page can still have a next one.
    pub items: Vec<OutboxRow>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// An outbox row with all its columns.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OutboxAnswer {
    /// The row.
    #[serde(flatten)]
    pub row: WholeOutboxRow,
    /// Was its payload left out, because the role may not see it?
    pub payload_redacted: bool,
}

/// Counts the unpublished rows of all tenants, for each lane and for events.
#[utoipa::path(
    get, path = "/v1/admin/outbox", tag = "operators", security(("bearer" = [])),
    responses(
        (status = 200, description = "The counts by destination", body = OutboxSummary),
        ForViewers,
    )
)]
pub async fn summary(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    caller(&api, &request, Permission::ReadStatus).await?;
    let items = api.store(store::summary(&api.pool)).await?;
    Ok(HttpResponse::Ok().json(OutboxSummary { items }))
}

/// The rows that a query asks for.
pub async fn asked_for(api: &Api, caller: &Caller, query: &Query) -> Result<OutboxPage, ApiError> {
    let known = ["destination", "state", "submission_id", "limit", "after", "tenant"];
    let mut parameters = Parameters::of(query, &known);
    let (destination, state) = (parameters.id("destination"), parameters.word("state", &WAITING));
    let submission = parameters.uuid("submission_id");
    let asked = (parameters.after(), parameters.limit());
    let (after, limit) = parameters.checked(asked).map_err(ApiError::Invalid)?;
    let filter = OutboxFilter { submission, destination: destination.as_deref(), state: state.as_deref(), after };
    Ok(caller.view(outbox::list(api.session(caller), filter, limit).await?))
}

/// Lists unpublished rows, user by user, or all rows of a submission.
#[utoipa::path(
    get, path = "/v1/admin/outbox/rows", tag = "operators", security(("bearer" = [])),
    params(
        ("destination" = Option<String>, Query, description = "For this destination: judge:<lane> or events"),
        ("state" = Option<String>, Query, description = "due, leased, later or held; all of them if it is not given"),
        ("submission_id" = Option<Uuid>, Query, description = "Instead of a destination: of this submission, published ones included"),
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = OutboxList),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn rows(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let OutboxPage { rows: items, next } = asked_for(&api, &caller, &Query::parse(request.query_string())).await?;
    let next = next.map(cursor_of);
    let next_url = next.as_deref().map(|next| address_after(request.path(), request.query_string(), next));
    Ok(HttpResponse::Ok().json(OutboxList { items, next, next_url }))
}

/// Reads a row with all its columns. Viewers do not see its payload.
#[utoipa::path(
    get, path = "/v1/admin/outbox/rows/{id}", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The row's event id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The row", body = OutboxAnswer),
        (status = 404, description = "The tenant has no such row", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest, id: web::Path<String>) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    Ok(HttpResponse::Ok().json(whole(&api, &caller, &id).await?))
}

/// A row, with its payload if the caller may see it.
pub async fn whole(api: &Api, caller: &Caller, id: &str) -> Result<OutboxAnswer, ApiError> {
    let found = api.store(store::read(&api.pool, &caller.tenant, id_in(id, "outbox row")?)).await?;
    let mut row = caller.view(found).ok_or(ApiError::NotFound("outbox row"))?;
    let payload_redacted = !caller.may(Permission::Operate);
    if payload_redacted {
        row.columns.insert("payload".to_owned(), serde_json::Value::Null);
    }
    Ok(OutboxAnswer { row, payload_redacted })
}
