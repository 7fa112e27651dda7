//! `POST /v1/admin/dead-letters:redrive` and `:dismiss`.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::dead_letters::{
    self, DeadLetterAnswer, DeadLetterPage, DismissDeadLetters, RedriveDeadLetters,
};
use serde::Serialize;
use utoipa::ToSchema;

use super::dead_letter_reads::whose;
use crate::Api;
use crate::auth::{Permission, caller};
use crate::body::read_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, WithBody};

/// The outcome for the dead letters.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = LettersAnswer)]
pub struct DeadLettersAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// How many dead letters of the cause there are; with `ids`: how many were named.
    pub matched: i64,
    /// How many submissions were redriven.
    pub redriven: usize,
    /// How many dead letters of the cause are left for another call.
    pub left: i64,
    /// Each dead letter.
    pub items: Vec<DeadLetterAnswer>,
}

/// Redrives the submissions of dead letters. Repeat it until `left` is 0.
#[utoipa::path(
    post, path = "/v1/admin/dead-letters:redrive", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = RedriveDeadLetters),
    responses(
        (status = 200, description = "The outcome for each item", body = DeadLettersAnswer),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn redrive_dead_letters(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let input = read_command(&api, &request, body).await?;
    let page = dead_letters::redrive(api.session(&caller), input).await?;
    (api.wake)();
    let (left, DeadLetterPage { dry_run, matched, done, items }) = (page.left(), page);
    Ok(HttpResponse::Ok().json(DeadLettersAnswer { dry_run, matched, redriven: done, left, items }))
}

/// The outcome for the dead letters.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DismissAnswer {
    /// True if this was a dry run.
    pub dry_run: bool,
    /// How many dead letters of the cause can be dismissed; with `ids`: how many were named.
    pub matched: i64,
    /// How many were dismissed, or would be.
    pub dismissed: usize,
    /// How many dead letters of the cause are left for another call.
    pub left: i64,
    /// Each dead letter: `dismissed` (in a dry run `found`), `refused`, `not_found`.
    pub items: Vec<DeadLetterAnswer>,
}

/// Dismisses dead letters. Those of parked submissions are refused: redrive, rejudge or cancel the submission instead.
#[utoipa::path(
    post, path = "/v1/admin/dead-letters:dismiss", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = DismissDeadLetters),
    responses(
        (status = 200, description = "The outcome for each item", body = DismissAnswer),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn dismiss(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let input = read_command(&api, &request, body).await?;
    let page = dead_letters::dismiss(api.session(&caller), whose(&caller), input).await?;
    let (left, DeadLetterPage { dry_run, matched, done, items }) = (page.left(), page);
    Ok(HttpResponse::Ok().json(DismissAnswer { dry_run, matched, dismissed: done, left, items }))
}
