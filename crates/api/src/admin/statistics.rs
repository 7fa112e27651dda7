//! `GET /v1/admin/statistics`: throughput, latency and failures for each processing stage, across all tenants.

use actix_web::HttpResponse;
use judge_relay_store::reports::statistics::{self, Span, Statistics};

use crate::call::{Call, ReadStatus, Reply};
use crate::query::{AllTenants, QueryString, query};

query! {
    /// Which statistics.
    pub struct StatisticsQuery {
        /// `hour` (the default) in one-minute steps, `day` in ten-minute steps, or `month` in four-hour steps
        span: Option<String> = word(&Span::ALL.map(Span::as_str)),
        /// Count only this lane
        lane: Option<String> = lane(),
    }
}

/// Returns counts and latencies for the last hour, day or month, either for all lanes together or for a single lane.
#[utoipa::path(
    get, path = "/v1/admin/statistics", tag = "operators",
    responses((status = 200, description = "One series for each stage", body = Statistics)),
)]
pub async fn read(call: Call<ReadStatus>, query: QueryString<AllTenants<StatisticsQuery>>) -> Reply {
    let lanes = call.api.lane_names().await?;
    let AllTenants(StatisticsQuery { span, lane }) = query.read_with_lanes(&lanes)?;
    let span = Span::ALL.into_iter().find(|one| Some(one.as_str()) == span.as_deref()).unwrap_or(Span::Hour);
    Ok(HttpResponse::Ok().json(call.store(statistics::read(call.pool(), span, lane.as_deref())).await?))
}
