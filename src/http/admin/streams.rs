//! `/v1/admin/streams` and `/v1/admin/instances`: the Redis streams with their consumers, and the replicas.

use actix_web::{HttpRequest, HttpResponse, web};
use serde::Serialize;
use utoipa::ToSchema;

use super::super::Api;
use super::super::answers::ForViewers;
use super::super::auth::{Permission, caller};
use super::super::error::{ApiError, ProblemDetails};
use crate::store::instances::{self, InstanceReport};
use crate::store::lanes;
use crate::stream::{StreamError, StreamReport, StreamResult, Streams};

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
    caller(&api, &request, Permission::ReadStatus).await?;
    let lanes: Vec<String> = api.store(lanes::list(&api.pool)).await?.into_iter().map(|lane| lane.name).collect();
    let reports = tokio::time::timeout(api.store_limit, stream_reports(&api.streams, &lanes)).await;
    let items = match reports {
        Ok(reports) => reports?,
        Err(_) => return Err(StreamError::Unavailable("no answer in time".to_owned()).into()),
    };
    Ok(HttpResponse::Ok().json(StreamList { items }))
}

/// The stream of each of these lanes, and those that every installation has.
pub async fn stream_reports(streams: &Streams, lanes: &[String]) -> StreamResult<Vec<StreamReport>> {
    let mut reports = Vec::with_capacity(lanes.len() + 2);
    for lane in lanes {
        reports.push(streams.report(&format!("judge:{lane}")).await?);
    }
    for name in ["results", "events"] {
        reports.push(streams.report(name).await?);
    }
    let own = streams.report(crate::store::own_events::OWN_EVENTS).await?;
    reports.extend(own.exists.then_some(own));
    Ok(reports)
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
