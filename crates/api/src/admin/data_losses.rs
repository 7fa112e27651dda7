//! `/v1/admin/data-losses`: the time ranges that PostgreSQL has lost, and the submissions that are known to be missing.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_store::recovery::data_losses as store;
use judge_relay_store::recovery::data_losses::{DataLoss, MissingSubmission, NOTE};
use serde::Serialize;
use utoipa::ToSchema;

use super::dead_letter_reads::whose;
use super::id_in;
use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::ForViewers;
use crate::paging::{Paged, place_of};
use crate::query::Query;

/// The losses.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DataLossList {
    /// The newest 100, newest first.
    pub items: Vec<DataLoss>,
    /// Says that more may be missing, and what to do.
    pub note: &'static str,
}

/// A page of missing submissions.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct MissingSubmissionList {
    /// Oldest first.
    pub items: Vec<MissingSubmission>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
    /// Says that more may be missing, and what to do.
    pub note: &'static str,
}

/// Lists the time ranges whose commits PostgreSQL has lost in a failover or restore.
#[utoipa::path(
    get, path = "/v1/admin/data-losses", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    responses((status = 200, description = "The losses", body = DataLossList), ForViewers)
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let items = api.store(store::list(&api.pool, whose(&caller), false)).await?;
    Ok(HttpResponse::Ok().json(DataLossList { items, note: NOTE }))
}

/// Lists the tenant's submissions that are known to be missing. The environment's administrator also sees those of no known tenant.
#[utoipa::path(
    get, path = "/v1/admin/data-losses/{id}/submissions", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = uuid::Uuid, Path, description = "The loss"),
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = MissingSubmissionList),
        (status = 404, description = "No such loss", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn missing(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (after, limit) = place_of(&Query::parse(request.query_string())).map_err(ApiError::Invalid)?;
    let rows = api.store(store::missing(&api.pool, id_in(&id, "data loss")?, whose(&caller), after, limit + 1)).await?;
    let rows = rows.ok_or(ApiError::NotFound("data loss"))?;
    let Paged { rows: items, next, next_url } = Paged::of(&request, rows, limit, |row| row.submission_id);
    Ok(HttpResponse::Ok().json(MissingSubmissionList { items, next, next_url, note: NOTE }))
}
