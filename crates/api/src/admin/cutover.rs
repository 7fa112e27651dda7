//! `/v1/admin/cutover`: the tenant's cutover rule, and the comparison of its shadow submissions.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::cutover::{self, SetCutover};
use judge_relay_store::cutover as store;
use judge_relay_store::cutover::CutoverRule;
use judge_relay_store::cutover::comparison::{self, Agreement, ComparisonFilter, ShadowDifference};
use serde::Serialize;
use utoipa::ToSchema;

use super::known_tenant;
use crate::Api;
use crate::auth::{Permission, caller};
use crate::body::read_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, ForViewers, WithBody};
use crate::paging::{Paged, Parameters};
use crate::query::Query;

/// Reads which new submissions are live, and which failing case decides a verdict.
#[utoipa::path(
    get, path = "/v1/admin/cutover", tag = "cutover", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    responses((status = 200, description = "The rule", body = CutoverRule), ForViewers)
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    Ok(HttpResponse::Ok().json(api.store(store::rule(&api.pool, &caller.tenant)).await?))
}

/// Changes the rule, for new keys and new results only.
#[utoipa::path(
    patch, path = "/v1/admin/cutover", tag = "cutover", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = SetCutover),
    responses(
        (status = 200, description = "The rule as it is now", body = CutoverRule),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn update(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let input = read_command(&api, &request, body).await?;
    known_tenant(&api, &caller).await?;
    Ok(HttpResponse::Ok().json(cutover::set(api.session(&caller), input).await?))
}

/// A page of the comparison.
#[derive(Debug, Serialize, ToSchema)]
pub struct ShadowComparison {
    /// Counts up to 50,000 shadows from the start of this page on. Read it on the first page.
    pub agreement: Agreement,
    /// False if there are more shadows than `agreement` counts. `judge-relay cutover report` counts all.
    pub is_complete: bool,
    /// Newest first. Even an empty page can have a successor.
    pub items: Vec<ShadowDifference>,
    /// Pass it as `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page.
    pub next_url: Option<String>,
}

/// Compares the shadow submissions with the old pipeline's verdicts, and lists the differences.
#[utoipa::path(
    get, path = "/v1/admin/cutover/differences", tag = "cutover", security(("bearer" = [])),
    params(
        ("from" = Option<DateTime<Utc>>, Query, description = "Submitted at or after this time"),
        ("to" = Option<DateTime<Utc>>, Query, description = "Submitted before this time"),
        ("problem_id" = Option<String>, Query, description = "Only this problem"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("limit" = Option<u16>, Query, minimum = 1, maximum = 200, description = "The size of a page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = ShadowComparison),
        (status = 422, description = "A bad parameter", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn differences(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (filter, limit) = asked(&Query::parse(request.query_string())).map_err(ApiError::Invalid)?;
    let found = api.store(comparison::compare(&api.pool, &caller.tenant, &filter, limit)).await?;
    let Paged { rows: items, next, next_url } = Paged::until(&request, found.differences, found.next);
    Ok(HttpResponse::Ok().json(ShadowComparison {
        agreement: found.agreement,
        is_complete: found.is_complete,
        items,
        next,
        next_url,
    }))
}

/// The filter and the page size.
pub fn asked(query: &Query) -> Result<(ComparisonFilter, i64), Vec<InvalidField>> {
    let mut parameters = Parameters::of(query, &["from", "to", "problem_id", "after", "limit", "tenant"]);
    let filter = ComparisonFilter {
        from: parameters.time("from"),
        to: parameters.time("to"),
        problem_id: parameters.id("problem_id"),
        after: parameters.after(),
    };
    let limit = parameters.limit();
    parameters.checked((filter, limit))
}
