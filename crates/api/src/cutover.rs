//! What a back end calls while it has two pipelines: it cancels a key, and reports the old pipeline's verdicts.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::cutover::{self, AttachVerdicts, CancelKey};
use judge_relay_store::cutover::comparison::Attachment;
use judge_relay_store::cutover::keys::CancelledKey;
use serde::Serialize;
use utoipa::ToSchema;

use super::Api;
use super::auth::{Permission, caller};
use super::body::read_command;
use super::error::{ApiError, ProblemDetails};
use super::error_responses::{WithBody, WithToken};

/// Cancels an idempotency key and its open submission, even if the key has not arrived. Later requests with it get 409.
#[utoipa::path(
    post, path = "/v1/keys:cancel", tag = "cutover", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = CancelKey),
    responses(
        (status = 200, description = "It gets no live verdict; the old pipeline may judge it", body = CancelledKey),
        (status = 403, description = "The role may not submit", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It has a live verdict; the old pipeline must not judge it", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken, WithBody,
    )
)]
pub async fn cancel_key(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let cancelled = cutover::cancel_key(api.session(&caller), read_command(&api, &request, body).await?).await?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(cancelled))
}

/// What became of old verdicts.
#[derive(Debug, Serialize, ToSchema)]
pub struct OldVerdictsAnswer {
    /// In the order of the request.
    pub items: Vec<Attachment>,
}

/// Attaches the old pipeline's verdicts to shadow submissions. It can be repeated, and never changes a live submission.
#[utoipa::path(
    post, path = "/v1/old-verdicts", tag = "cutover", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = AttachVerdicts),
    responses(
        (status = 200, description = "One outcome per item", body = OldVerdictsAnswer),
        (status = 403, description = "The role may not submit", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        WithToken, WithBody,
    )
)]
pub async fn attach(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let items = cutover::attach(api.session(&caller), read_command(&api, &request, body).await?).await?;
    Ok(HttpResponse::Ok().json(OldVerdictsAnswer { items }))
}
