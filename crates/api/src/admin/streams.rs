//! `/v1/admin/streams` and `/v1/admin/instances`: the Redis streams with their consumers, and the replicas.

use actix_web::HttpResponse;
use judge_relay_operations::delivery::lanes;
use judge_relay_operations::reports::streams::stream_reports;
use judge_relay_store::delivery::instances::{self, InstanceReport};
use judge_relay_stream::{StreamError, StreamReport};
use serde::Serialize;
use utoipa::ToSchema;

use crate::call::{Call, ReadStatus, Reply};

/// All streams.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct StreamList {
    /// The lanes' streams, followed by the buffered results and then the events.
    pub items: Vec<StreamReport>,
}

/// All processes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct InstanceList {
    /// The processes, with the live ones first.
    pub items: Vec<InstanceReport>,
}

/// Lists the streams with their length, age, consumer groups and consumers. It also shows what's pending and how far
/// behind each group is.
#[utoipa::path(
    get, path = "/v1/admin/streams", tag = "operators",
    responses(
        (status = 200, description = "The streams", body = StreamList),
        (status = 503, description = "PostgreSQL or Redis is unavailable"),
    ),
)]
pub async fn list(call: Call<ReadStatus>) -> Reply {
    let lanes = lanes::names(call.session()).await?;
    let reports = tokio::time::timeout(call.api.store_limit, stream_reports(&call.api.streams, &lanes)).await;
    let items = match reports {
        Ok(reports) => reports?,
        Err(_) => return Err(StreamError::unreachable("no answer in time").into()),
    };
    Ok(HttpResponse::Ok().json(StreamList { items }))
}

/// Lists the service's live processes, as well as any that died within the last day without shutting down.
#[utoipa::path(
    get, path = "/v1/admin/instances", tag = "operators",
    responses((status = 200, description = "The processes", body = InstanceList)),
)]
pub async fn instances(call: Call<ReadStatus>) -> Reply {
    let items = call.store(instances::list(call.pool())).await?;
    Ok(HttpResponse::Ok().json(InstanceList { items }))
}
