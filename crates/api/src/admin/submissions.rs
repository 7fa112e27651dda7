//! `POST /v1/admin/submissions/{id}:redrive`, `:rejudge`, `:cancel`, and `POST /v1/submissions/{id}:cancel` for the judge's back end.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_operations::submissions::body::unknown_lane;
use judge_relay_protocol::heng::request::Patch;
use judge_relay_protocol::{Generation, SubmissionId};
use judge_relay_store::cancel as store_cancel;
use judge_relay_store::operator::{Answered, Creation};
use judge_relay_store::redrive::{self, Redriven};
use judge_relay_store::rejudge::{self, Priority, RejudgeItem};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::replays::both;
use super::{done, id_in, optional_json, typed};
use crate::answers::{ForOperators, WithBody, WithToken};
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::idempotency::{REPLAYED, optional_key};
use crate::{Api, reads};

/// What a redrive did.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RedriveAnswer {
    /// The submission.
    pub id: Uuid,
    /// `redriven`: pending again with a fresh budget. `released`: it was not parked, but its quarantined rows are due again.
    #[schema(example = "redriven")]
    pub outcome: String,
    /// The URL of the submission.
    pub status_url: String,
}

/// What a rejudge did.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RejudgeAnswer {
    /// The submission.
    pub id: Uuid,
    /// The new generation. The previous verdict stays until the new one arrives.
    pub generation: i32,
    /// The URL of the submission.
    pub status_url: String,
}

/// What a cancel did.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct CancelAnswer {
    /// The submission.
    pub id: Uuid,
    /// The generation that will not be judged.
    pub cancelled_generation: i32,
    /// `cancelled`, or `judged` if a rejudge was cancelled and the previous verdict remains.
    #[schema(example = "cancelled")]
    pub state: String,
    /// The URL of the submission.
    pub status_url: String,
}

/// The options of a rejudge. All are optional.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RejudgeBody {
    /// The priority; `low` if neither this nor `lane` is given. It is never lowered for submissions that wait for their first verdict.
    pub priority: Option<Priority>,
    /// The lane to wait in, instead of a priority.
    pub lane: Option<String>,
    /// Fields of the request to be replaced: `data`, `dynamicFiles`, `test` as wholes, and `limits` with the limits of `user`,
    /// `spj` or `interactor`. The patched request is checked as at intake.
    #[schema(value_type = Option<crate::openapi::RequestPatch>)]
    pub patch: Option<Box<RawValue>>,
}

/// Sends a parked submission again: same generation, fresh budget. Rows in quarantine are due again.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:redrive", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "It is queued again", body = RedriveAnswer),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not parked", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
    )
)]
pub async fn redrive(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let id = SubmissionId(id_in(&id, "submission")?);
    let target = id.to_string();
    let command =
        redrive::Command { tenant: &caller.tenant, by: &caller.name, action: "submission.redrive", target: &target };
    let answered = api.store(redrive::redrive(&api.pool, &[id], &command)).await?.pop().unwrap_or(Answered::Missing);
    let redriven = done(answered, "submission")?;
    (api.wake)();
    let outcome = outcome_name(redriven).to_owned();
    Ok(HttpResponse::Ok().json(RedriveAnswer { id: id.0, outcome, status_url: reads::url_of(id) }))
}

/// The API's name for the outcome of a redrive.
pub(super) fn outcome_name(redriven: Redriven) -> &'static str {
    match redriven {
        Redriven::Again => "redriven",
        Redriven::Released => "released",
    }
}

/// Rejudges a submission in a new generation. The current verdict and the counters stay until the new verdict arrives.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:rejudge", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("Idempotency-Key" = Option<String>, Header, description = "1 to 255 visible ASCII characters; the same key with the same submission and body is the same rejudge"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = Option<RejudgeBody>),
    responses(
        (status = 202, description = "The generation is committed with its intent", body = RejudgeAnswer, headers(
            ("Idempotency-Replayed" = bool, description = "Present when an earlier request started it"),
        )),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "No request is stored, a concurrent rejudge came first, or the key belongs to another rejudge", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body or the patched request is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn rejudge(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let id = SubmissionId(id_in(&id, "submission")?);
    let body = optional_json(&request, body, api.body_limits.single).await?;
    let lanes = api.lane_names().await?;
    let asked = match &body {
        Some(raw) => checked(raw, &lanes),
        None => Ok((rejudge::LANE.to_owned(), None)),
    };
    let ((lane, patch), key) = both(asked, optional_key(&request)).map_err(ApiError::Invalid)?;
    let found = api.store(rejudge::request(&api.pool, &caller.tenant, id)).await?;
    let (from, text) = found.ok_or(ApiError::NotFound("submission"))?;
    let text = text.ok_or_else(|| ApiError::NotNow(rejudge::NO_REQUEST.to_owned()))?;
    let patched = patch.as_ref().map(|patch| patch.apply(&text)).transpose();
    let patched = patched.map_err(|problems| ApiError::Invalid(below_patch(problems)))?;
    let command = rejudge::Command { tenant: &caller.tenant, lane: &lane, by: &caller.name };
    let item = RejudgeItem { submission: id, from, request: patched };
    let (made, answered) = match &key {
        Some(key) => api.store(rejudge::rejudge_once(&api.pool, item, &command, key, patch.as_ref())).await?,
        None => (Creation::New, api.store(rejudge::rejudge(&api.pool, item, &command)).await?),
    };
    let mut response = HttpResponse::Accepted();
    match made {
        Creation::New => {}
        Creation::Known(_) => _ = response.insert_header((REPLAYED, "true")),
        Creation::KeyTaken(id) => return Err(ApiError::CommandKeyTaken("A rejudge of submission", id)),
    }
    let Generation(generation) = done(answered, "submission")?;
    (api.wake)();
    Ok(response.json(RejudgeAnswer { id: id.0, generation, status_url: reads::url_of(id) }))
}

fn checked(raw: &RawValue, lanes: &[String]) -> Result<(String, Option<Patch>), Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", &["priority", "lane", "patch"]).map_err(|problem| vec![problem])?;
    let (lane, patch) = (lane_of(&mut fields, lanes), patch_of(&mut fields));
    let problems = fields.into_problems();
    if problems.is_empty() { Ok((lane, patch)) } else { Err(problems) }
}

/// The lane that a rejudge waits in.
pub(super) fn lane_of(fields: &mut Fields<'_>, lanes: &[String]) -> String {
    let priority: Option<Priority> = typed(fields, "priority", "must be low, normal or high");
    let lane = fields.text("lane").unwrap_or_else(|| priority.map_or(rejudge::LANE, Priority::lane).to_owned());
    if let Some(other) = priority.map(Priority::lane).filter(|other| *other != lane) {
        fields.report("priority", format!("stands for lane {other}: give either priority or lane"));
    }
    if !lanes.contains(&lane) {
        fields.report("lane", unknown_lane(lanes));
    }
    lane
}

/// The patch, if there is one and it is well-formed.
pub(super) fn patch_of(fields: &mut Fields<'_>) -> Option<Patch> {
    let raw = fields.raw("patch")?;
    match Patch::parse(raw.get().as_bytes()) {
        Ok(patch) => Some(patch),
        Err(problems) => {
            fields.report_all(below_patch(problems));
            None
        }
    }
}

pub(super) fn below_patch(problems: Vec<judge_relay_protocol::heng::json::Problem>) -> Vec<InvalidField> {
    problems.into_iter().map(|problem| InvalidField::below("$.patch", problem)).collect()
}

/// Cancels a submission or its rejudge before the verdict. The counters and any previous verdict stay unchanged.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:cancel", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "It will not be judged", body = CancelAnswer),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is already judged or cancelled", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
    )
)]
pub async fn cancel(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    withdraw(&api, &request, &id, Permission::Operate).await
}

/// Cancels a submission of the token's tenant before its verdict.
#[utoipa::path(
    post, path = "/v1/submissions/{id}:cancel", tag = "submissions", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "It will not be judged", body = CancelAnswer),
        (status = 403, description = "The role may not submit", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is already judged or cancelled", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn cancel_own(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    withdraw(&api, &request, &id, Permission::Submit).await
}

async fn withdraw(
    api: &Api,
    request: &HttpRequest,
    id: &str,
    permission: Permission,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(api, request, permission).await?;
    let id = SubmissionId(id_in(id, "submission")?);
    let answered = api.store(store_cancel::cancel(&api.pool, &caller.tenant, id, &caller.name)).await?;
    let withdrawn = done(answered, "submission")?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(CancelAnswer {
        id: id.0,
        cancelled_generation: withdrawn.generation.0,
        state: withdrawn.left.state.as_str().to_owned(),
        status_url: reads::url_of(id),
    }))
}
