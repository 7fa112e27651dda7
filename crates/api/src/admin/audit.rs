//! `/v1/admin/audit`: reads the audit log.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_store::operator::audit as store;
use judge_relay_store::operator::audit::{AuditFilter, RecordedAction};
use serde::Serialize;
use utoipa::ToSchema;

use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::ForViewers;
use crate::paging::{Paged, Parameters};
use crate::query::Query;

/// A page of the audit log.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AuditList {
    /// The actions, newest first.
    pub items: Vec<RecordedAction>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// Lists operator actions, including refused ones, on the tenant's submissions and on resources that all tenants share.
#[utoipa::path(
    get, path = "/v1/admin/audit", tag = "operators", security(("bearer" = [])),
    params(
        ("actor" = Option<String>, Query, description = "By this token or person"),
        ("action" = Option<String>, Query, description = "Of this kind: lane.pause, or lane for all actions on lanes"),
        ("target" = Option<String>, Query, description = "On this target: a submission id, a lane or an actor"),
        ("search" = Option<String>, Query, description = "Words that are all part of the actor, action, target, outcome or reason, or of a submission that the action affected: pause contest"),
        ("from" = Option<String>, Query, description = "At this time or later: 2030-01-31T12:00:00Z"),
        ("to" = Option<String>, Query, description = "Before this time"),
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = AuditList),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (filter, limit) = asked(&Query::parse(request.query_string()), "search").map_err(ApiError::Invalid)?;
    let rows = api.store(store::list(&api.pool, &caller.tenant, &filter, limit + 1)).await?;
    let Paged { rows: items, next, next_url } = Paged::of(&request, rows, limit, |row| row.id);
    Ok(HttpResponse::Ok().json(AuditList { items, next, next_url }))
}

/// Parses the filter and the page size. `search` names the parameter that has the search text.
pub fn asked(query: &Query, search: &str) -> Result<(AuditFilter, i64), Vec<InvalidField>> {
    let known = ["actor", "action", "target", search, "from", "to", "limit", "after", "tenant"];
    let mut parameters = Parameters::of(query, &known);
    let filter = AuditFilter {
        actor: parameters.id("actor"),
        action: parameters.id("action"),
        target: parameters.id("target"),
        search: parameters.text(search),
        also_actions: Vec::new(),
        from: parameters.time("from"),
        to: parameters.time("to"),
        before: parameters.after(),
    };
    let limit = parameters.limit();
    parameters.checked((filter, limit))
}
