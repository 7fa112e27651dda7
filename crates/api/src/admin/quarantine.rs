//! `/v1/admin/quarantine`: lists, repairs and skips outbox rows that cannot be published.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_store::operator::Answered;
use judge_relay_store::quarantine as store;
use judge_relay_store::quarantine::{Quarantined, Repair, Skip, TOGETHER_MAX};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{done, id_in, typed};
use crate::Api;
use crate::answers::{ForOperators, ForViewers, WithBody};
use crate::auth::{Caller, Permission, caller};
use crate::body::read_json;
use crate::error::{ApiError, ProblemDetails};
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

/// A replacement payload.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RepairBody {
    /// The new payload. For a submission, it must agree with the row's tenant, submission, generation and sequence, and with the current verdict.
    #[schema(value_type = Object)]
    pub payload: Box<RawValue>,
    /// The reason, as free text.
    pub reason: Option<String>,
}

/// What a repair did.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RepairAnswer {
    /// The row.
    pub event_id: Uuid,
    /// Always `repaired`: the row is due again in its original order, and the rows that it blocked follow.
    pub outcome: &'static str,
}

/// Which rows.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SkipBody {
    /// These rows, at most 500.
    #[schema(max_items = 500)]
    pub ids: Vec<Uuid>,
    /// The reason, as free text.
    pub reason: String,
    /// Only show the outcome for each, without changing anything.
    pub dry_run: Option<bool>,
}

/// The outcome for the rows.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct SkipAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// How many were skipped, or would be.
    pub skipped: usize,
    /// Each row.
    pub items: Vec<SkippedRow>,
}

/// The outcome for one row.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct SkippedRow {
    /// The row.
    pub event_id: Uuid,
    /// `skipped` (in a dry run `found`), `refused`, `not_found`.
    #[schema(example = "skipped")]
    pub outcome: &'static str,
    /// Why it was refused.
    pub reason: Option<String>,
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
    request_body(content = RepairBody),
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
    let body = read_json(&request, body, api.body_limits.single).await?;
    let (payload, reason) = repair_body(&body).map_err(ApiError::Invalid)?;
    let (tenant, by, reason) = (&*caller.tenant, &*caller.name, reason.as_deref());
    let repair = Repair { tenant, by, event_id, payload, reason };
    let below = |problem| InvalidField::below("$.payload", problem);
    let problems = |found: Vec<_>| ApiError::Invalid(found.into_iter().map(below).collect());
    let repaired = api.store(store::repair(&api.pool, &repair)).await?;
    done(repaired.map_err(problems)?, "outbox row")?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(RepairAnswer { event_id, outcome: "repaired" }))
}

fn repair_body(raw: &RawValue) -> Result<(&str, Option<String>), Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["payload", "reason"]).map_err(|problem| vec![problem])?;
    let reason = fields.id("reason");
    let payload = fields.required_raw("payload").map(RawValue::get);
    let problems = fields.into_problems();
    match (problems.is_empty(), payload) {
        (true, Some(payload)) => Ok((payload, reason)),
        _ => Err(problems),
    }
}

/// Skips quarantined rows, which unblocks later events of their submissions. Consumers never see a skipped event.
#[utoipa::path(
    post, path = "/v1/admin/quarantine:skip", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = SkipBody),
    responses(
        (status = 200, description = "The outcome for each item", body = SkipAnswer),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn skip(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let (ids, reason, dry_run) = skip_body(&body).map_err(ApiError::Invalid)?;
    let asked = Skip { tenant: &caller.tenant, by: &caller.name, reason: &reason, dry_run };
    let answers = api.store(store::skip(&api.pool, &ids, &asked)).await?;
    let skipped = answers.iter().filter(|answer| **answer == Answered::Done(())).count();
    if skipped > 0 && !dry_run {
        (api.wake)();
    }
    let item = |(event_id, answer)| {
        let (outcome, reason) = match answer {
            Answered::Done(()) if dry_run => ("found", None),
            Answered::Done(()) => ("skipped", None),
            Answered::Refused(reason) => ("refused", Some(reason)),
            Answered::Missing => ("not_found", None),
        };
        SkippedRow { event_id, outcome, reason }
    };
    let items = ids.into_iter().zip(answers).map(item).collect();
    Ok(HttpResponse::Ok().json(SkipAnswer { dry_run, skipped, items }))
}

fn skip_body(raw: &RawValue) -> Result<(Vec<Uuid>, String, bool), Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["ids", "reason", "dry_run"]).map_err(|problem| vec![problem])?;
    let ids: Option<Vec<Uuid>> =
        fields.required_raw("ids").and_then(|_| typed(&mut fields, "ids", "must be a list of ids"));
    if ids.as_ref().is_some_and(|ids| !(1..=TOGETHER_MAX).contains(&ids.len())) {
        fields.report("ids", format!("must have 1 to {TOGETHER_MAX} items"));
    }
    let reason = fields.required_id("reason");
    let dry_run = typed(&mut fields, "dry_run", "must be true or false").unwrap_or(false);
    let problems = fields.into_problems();
    match (problems.is_empty(), ids, reason) {
        (true, Some(ids), Some(reason)) => Ok((ids, reason, dry_run)),
        _ => Err(problems),
    }
}
