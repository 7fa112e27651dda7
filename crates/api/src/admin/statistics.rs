//! `GET /v1/admin/statistics`: throughput, latency and failures for each processing stage, across all tenants.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_store::statistics::{self, Span, Statistics};

use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::ForViewers;
use crate::paging::Parameters;
use crate::query::Query;

/// Reads counts and latencies of the last hour, day or month, of all lanes together or of one.
#[utoipa::path(
    get, path = "/v1/admin/statistics", tag = "operators", security(("bearer" = [])),
    params(
        ("span" = Option<String>, Query, description = "hour (by the minute), day (by ten minutes) or month (by four hours); hour if it is not given"),
        ("lane" = Option<String>, Query, description = "Only this lane"),
    ),
    responses(
        (status = 200, description = "One series for each stage", body = Statistics),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    caller(&api, &request, Permission::ReadStatus).await?;
    let lanes = api.lane_names().await?;
    let query = Query::parse(request.query_string());
    let mut parameters = Parameters::of(&query, &["span", "lane"]);
    let span = parameters.word("span", &Span::ALL.map(Span::as_str));
    let lane = parameters.word("lane", &lanes.iter().map(String::as_str).collect::<Vec<_>>());
    let (span, lane) = parameters.checked((span, lane)).map_err(ApiError::Invalid)?;
    let span = Span::ALL.into_iter().find(|one| Some(one.as_str()) == span.as_deref()).unwrap_or(Span::Hour);
    Ok(HttpResponse::Ok().json(api.store(statistics::read(&api.pool, span, lane.as_deref())).await?))
}
