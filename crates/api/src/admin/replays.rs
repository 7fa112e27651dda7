//! `/v1/admin/event-replays`: creates, reads and cancels replays. RejudgeRunner executes them.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::creation::Created;
use judge_relay_operations::replays::{self, CreateReplay};
use judge_relay_store::event_replays::{self as store, Preview, Replay};
use serde::Serialize;
use utoipa::ToSchema;

use super::{id_in, known_tenant};
use crate::Api;
use crate::auth::{Permission, caller};
use crate::body::read_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, ForViewers, WithBody};
use crate::idempotency::{created, optional_key};
use crate::paging::{Paged, place_of};
use crate::query::Query;

/// What would be sent.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ReplayPreview {
    /// Always true: nothing was changed.
    pub dry_run: bool,
    /// The numbers.
    #[serde(flatten)]
    pub counts: Preview,
}

/// Replays of a tenant.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ReplayList {
    /// The replays, newest first.
    pub items: Vec<Replay>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// Sends published events to consumers again, with their original ids and a higher `replay`. With `dry_run` it only counts them.
#[utoipa::path(
    post, path = "/v1/admin/event-replays", tag = "operators", security(("bearer" = [])),
    params(
        ("Idempotency-Key" = Option<String>, Header, description = "1 to 255 visible ASCII characters; the same key with the same body is the same replay"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = CreateReplay),
    responses(
        (status = 200, description = "A dry run: what would be sent", body = ReplayPreview),
        (status = 201, description = "The replay is committed and starts running", body = Replay, headers(
            ("Location" = String, description = "The URL of the new resource"),
            ("Idempotency-Replayed" = bool, description = "Present when an earlier request created it"),
        )),
        (status = 409, description = "The key belongs to another replay", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn make(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let input = read_command(&api, &request, body).await?;
    known_tenant(&api, &caller).await?;
    Ok(match replays::create(api.session(&caller), input, optional_key(&request)).await? {
        Created::DryRun(counts) => HttpResponse::Ok().json(ReplayPreview { dry_run: true, counts }),
        Created::Stored { row, is_new } => created(format!("/v1/admin/event-replays/{}", row.id), is_new).json(row),
    })
}

/// Lists the replays of the tenant, newest first.
#[utoipa::path(
    get, path = "/v1/admin/event-replays", tag = "operators", security(("bearer" = [])),
    params(
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = ReplayList),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (before, limit) = place_of(&Query::parse(request.query_string())).map_err(ApiError::Invalid)?;
    let rows = api.store(store::list(&api.pool, &caller.tenant, before, limit + 1)).await?;
    let Paged { rows: items, next, next_url } = Paged::of(&request, rows, limit, |row| row.id);
    Ok(HttpResponse::Ok().json(ReplayList { items, next, next_url }))
}

/// Reads a replay and its progress.
#[utoipa::path(
    get, path = "/v1/admin/event-replays/{id}", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = uuid::Uuid, Path, description = "The replay's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The replay", body = Replay),
        (status = 404, description = "The tenant has no such replay", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest, id: web::Path<String>) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    Ok(HttpResponse::Ok().json(replays::read(api.session(&caller), id_in(&id, "replay")?).await?))
}

/// Cancels a replay. Events that are already due are still sent.
#[utoipa::path(
    post, path = "/v1/admin/event-replays/{id}:cancel", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = uuid::Uuid, Path, description = "The replay's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The replay as it is now", body = Replay),
        (status = 404, description = "The tenant has no such replay", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not running", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
    )
)]
pub async fn cancel(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    Ok(HttpResponse::Ok().json(replays::cancel(api.session(&caller), id_in(&id, "replay")?).await?))
}
