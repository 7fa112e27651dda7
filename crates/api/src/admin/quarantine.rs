//! `/v1/admin/quarantine`: lists, repairs and skips outbox rows that cannot be published.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::quarantine::{self, RepairAnswer, RepairRow, SkipAnswer, SkipRows};
use judge_relay_store::quarantine::{self as store, Quarantined};
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::id_in;
use crate::Api;
use crate::auth::{Caller, Permission, caller};
use crate::body::read_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, ForViewers, WithBody};
use crate::paging::{Paged, Parameters};
use crate::query::Query;

/// A page of rows in quarantine.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct QuarantineList {
    /// The rows, newest first.
    pub items: Vec<Quarantined>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// A row in quarantine with its payload.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct WholeRow {
    /// The row.
    #[serde(flatten)]
    pub row: Quarantined,
    /// Its payload as it is; null for viewers.
    #[schema(value_type = Value)]
    pub payload: Box<RawValue>,
    /// Is there a payload that the role may not see?
    pub payload_redacted: bool,
}

/// Lists outbox rows in quarantine, newest first, with what they block.
#[utoipa::path(
    get, path = "/v1/admin/quarantine", tag = "operators", security(("bearer" = [])),
    params(
        ("problem_id" = Option<String>, Query, description = "Of submissions for this problem"),
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = QuarantineList),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (problem_id, before, limit) = asked(&Query::parse(request.query_string())).map_err(ApiError::Invalid)?;
    let rows = store::list(&api.pool, &caller.tenant, problem_id.as_deref(), before, limit + 1);
    let Paged { rows: items, next, next_url } =
        Paged::of(&request, caller.view(api.store(rows).await?), limit, |row| row.event_id);
    Ok(HttpResponse::Ok().json(QuarantineList { items, next, next_url }))
}

/// Parses the problem id, the cursor and the page size.
pub fn asked(query: &Query) -> Result<(Option<String>, Option<Uuid>, i64), Vec<InvalidField>> {
    let mut parameters = Parameters::of(query, &["problem_id", "limit", "after", "tenant"]);
    let asked = (parameters.id("problem_id"), parameters.after(), parameters.limit());
    parameters.checked(asked)
}

/// Reads a quarantined row with its payload. Viewers do not see the payload.
#[utoipa::path(
    get, path = "/v1/admin/quarantine/{id}", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The row's event id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The row", body = WholeRow),
        (status = 404, description = "The tenant has no such row in quarantine", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest, id: web::Path<String>) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    Ok(HttpResponse::Ok().json(whole(&api, &caller, &id).await?))
}

/// A row with its payload, if the caller may see that.
pub async fn whole(api: &Api, caller: &Caller, id: &str) -> Result<WholeRow, ApiError> {
    let found = api.store(store::read(&api.pool, &caller.tenant, id_in(id, "row in quarantine")?)).await?;
    let (row, payload) = found.ok_or(ApiError::NotFound("row in quarantine"))?;
    let payload_redacted = !caller.may(Permission::Operate);
    let payload = if payload_redacted { RawValue::NULL.to_owned() } else { payload };
    Ok(WholeRow { row: caller.view(row), payload, payload_redacted })
}

/// Replaces the payload of a quarantined row, after checking it against the row's columns. The row is due again in its
/// original order; the old payload is kept.
#[utoipa::path(
    post, path = "/v1/admin/quarantine/{id}:repair", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The row's event id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = RepairRow),
    responses(
        (status = 200, description = "It is due again", body = RepairAnswer),
        (status = 404, description = "The tenant has no such row", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not in quarantine", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body or the payload is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn repair(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let event_id = id_in(&id, "outbox row")?;
    let repaired =
        quarantine::repair(api.session(&caller), event_id, read_command(&api, &request, body).await?).await?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(repaired))
}

/// Skips quarantined rows, which unblocks later events of their submissions. Consumers never see a skipped event.
#[utoipa::path(
    post, path = "/v1/admin/quarantine:skip", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = SkipRows),
    responses(
        (status = 200, description = "The outcome for each item", body = SkipAnswer),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn skip(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let answer = quarantine::skip(api.session(&caller), read_command(&api, &request, body).await?).await?;
    if answer.skipped > 0 && !answer.dry_run {
        (api.wake)();
    }
    Ok(HttpResponse::Ok().json(answer))
}
