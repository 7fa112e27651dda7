//! `/v1/admin/streams` and `/v1/admin/instances`: the Redis streams with their consumers, and the replicas.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::lanes;
use judge_relay_operations::streams::stream_reports;
use judge_relay_store::instances::{self, InstanceReport};
use judge_relay_stream::{StreamError, StreamReport};
use serde::Serialize;
use utoipa::ToSchema;

use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::ForViewers;

/// All streams.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct StreamList {
    /// The lanes' streams, then the buffered results, then the events.
    pub items: Vec<StreamReport>,
}

/// All processes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct InstanceList {
    /// Live processes first.
    pub items: Vec<InstanceReport>,
}

/// Lists the streams: length, age, groups with their consumers, what is pending, and how far each group is behind.
#[utoipa::path(
    get, path = "/v1/admin/streams", tag = "operators", security(("bearer" = [])),
    responses(
        (status = 200, description = "The streams", body = StreamList),
        (status = 401, description = "No valid token", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 403, description = "The role may not see it", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 503, description = "PostgreSQL or Redis does not answer", body = ProblemDetails, content_type = "application/problem+json"),
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let lanes = lanes::names(api.session(&caller)).await?;
    let reports = tokio::time::timeout(api.store_limit, stream_reports(&api.streams, &lanes)).await;
    let items = match reports {
        Ok(reports) => reports?,
        Err(_) => return Err(StreamError::Unavailable("no answer in time".to_owned()).into()),
    };
    Ok(HttpResponse::Ok().json(StreamList { items }))
}

/// Lists the live processes of the service, and those that died within the last day without shutting down.
#[utoipa::path(
    get, path = "/v1/admin/instances", tag = "operators", security(("bearer" = [])),
    responses(
        (status = 200, description = "The processes", body = InstanceList),
        ForViewers,
    )
)]
pub async fn instances(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    caller(&api, &request, Permission::ReadStatus).await?;
    let items = api.store(instances::list(&api.pool)).await?;
    Ok(HttpResponse::Ok().json(InstanceList { items }))
}
