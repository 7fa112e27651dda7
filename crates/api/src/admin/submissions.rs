//! `POST /v1/admin/submissions/{id}:redrive`, `:rejudge`, `:cancel`, and `POST /v1/submissions/{id}:cancel` for the site's back end.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::rejudge::{self, Rejudge, Rejudged};
use judge_relay_operations::submissions::single;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::submission::State;
use judge_relay_store::cancel::Canceller;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::id_in;
use crate::auth::{Caller, Permission, caller};
use crate::body::optional_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, WithBody, WithToken};
use crate::idempotency::{REPLAYED, optional_key};
use crate::paging::Parameters;
use crate::query::Query;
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
    #[schema(value_type = String, example = "cancelled")]
    pub state: State,
    /// The URL of the submission.
    pub status_url: String,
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
    let outcome = single::redrive(api.session(&caller), id).await?.outcome().to_owned();
    (api.wake)();
    Ok(HttpResponse::Ok().json(RedriveAnswer { id: id.0, outcome, status_url: reads::url_of(id) }))
}

/// Rejudges a submission in a new generation. The current verdict and the counters stay until the new verdict arrives.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:rejudge", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("Idempotency-Key" = Option<String>, Header, description = "1 to 255 visible ASCII characters; the same key with the same submission and body is the same rejudge"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = Option<Rejudge>),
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
    let input = optional_command(&api, &request, body).await?;
    let Rejudged { generation, is_new } =
        rejudge::rejudge(api.session(&caller), id, input, optional_key(&request)).await?;
    (api.wake)();
    let mut response = HttpResponse::Accepted();
    if !is_new {
        response.insert_header((REPLAYED, "true"));
    }
    Ok(response.json(RejudgeAnswer { id: id.0, generation: generation.0, status_url: reads::url_of(id) }))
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
    let caller = caller(&api, &request, Permission::Operate).await?;
    withdraw(&api, &caller, &id, Canceller::Operator).await
}

/// Cancels a submission of the token's tenant before its verdict.
#[utoipa::path(
    post, path = "/v1/submissions/{id}:cancel", tag = "submissions", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("only_unjudged" = Option<bool>, Query,
            description = "Refuse if it has a verdict. Recommended: otherwise an operator's rejudge is cancelled too"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "It will not be judged", body = CancelAnswer),
        (status = 403, description = "The role may not submit", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is already judged or cancelled, or with `only_unjudged` has a verdict",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "A parameter is invalid",
            body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn cancel_own(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let query = Query::parse(request.query_string());
    let mut parameters = Parameters::lenient(&query);
    let only_unjudged = parameters.flag("only_unjudged");
    parameters.checked(()).map_err(ApiError::Invalid)?;
    withdraw(&api, &caller, &id, Canceller::Client { only_unjudged }).await
}

async fn withdraw(api: &Api, caller: &Caller, id: &str, canceller: Canceller) -> Result<HttpResponse, ApiError> {
    let id = SubmissionId(id_in(id, "submission")?);
    let withdrawn = single::cancel(api.session(caller), id, canceller).await?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(CancelAnswer {
        id: id.0,
        cancelled_generation: withdrawn.generation.0,
        state: withdrawn.left.state,
        status_url: reads::url_of(id),
    }))
}
