//! `/v1/admin/readers`: the named readers of the tenant's feed.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::readers;
use judge_relay_protocol::consumer_lag::ConsumerLag;
use judge_relay_store::consumer_lag;
use serde::Serialize;
use utoipa::ToSchema;

use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, ForViewers};

/// All readers of a tenant.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReaderList {
    /// By name.
    pub items: Vec<ConsumerLag>,
}

/// Lists the named readers of the feed, with their lag.
#[utoipa::path(
    get, path = "/v1/admin/readers", tag = "operators", security(("bearer" = [])),
    responses((status = 200, description = "The readers", body = ReaderList), ForViewers)
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let items = api.store(consumer_lag::of_readers(&api.pool, &caller.tenant)).await?;
    Ok(HttpResponse::Ok().json(ReaderList { items }))
}

/// Forgets a reader that is no longer used, which ends its alerts. Its cursor stays valid.
#[utoipa::path(
    delete, path = "/v1/admin/readers/{name}", tag = "operators", security(("bearer" = [])),
    params(("name" = String, Path, description = "The reader's name")),
    responses(
        (status = 204, description = "Forgotten"),
        (status = 404, description = "The tenant has no such reader", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
    )
)]
pub async fn forget(
    api: web::Data<Api>,
    request: HttpRequest,
    name: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    readers::forget(api.session(&caller), &name).await?;
    Ok(HttpResponse::NoContent().finish())
}
