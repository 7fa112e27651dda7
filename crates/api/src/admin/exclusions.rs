//! `:exclude` and `:include`, for one submission and for a selection.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::submissions::bulk::{self, SetManyExcluded};
use judge_relay_operations::submissions::single::{self, SetExcluded};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::exclusions::ExclusionChange;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::bulk::{ManyOrPreview, execute};
use super::id_in;
use crate::auth::{Permission, caller};
use crate::body::optional_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, WithBody};
use crate::{Api, reads};

/// A submission after its exclusion or inclusion.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ExclusionAnswer {
    /// The submission.
    pub id: Uuid,
    /// Is it excluded now?
    pub excluded: bool,
    /// The URL of the submission.
    pub status_url: String,
}

/// Takes a judged submission out of the counters and of first to solve. Its verdict and history stay.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:exclude", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = Option<SetExcluded>),
    responses(
        (status = 200, description = "It is excluded", body = ExclusionAnswer),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not judged, or it is excluded already", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn exclude_submission(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    one(&api, &request, &id, body, ExclusionChange::Exclude).await
}

/// Excludes the judged submissions of a selection, 500 at a time, newest first.
#[utoipa::path(
    post, path = "/v1/admin/submissions:exclude", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = SetManyExcluded),
    responses(
        (status = 200, description = "The outcome, or the preview of a dry run", body = ManyOrPreview),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn exclude_submissions(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    many(&api, &request, body, ExclusionChange::Exclude).await
}

/// Counts an excluded submission again.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:include", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = Option<SetExcluded>),
    responses(
        (status = 200, description = "It is included", body = ExclusionAnswer),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not excluded, or it is being rejudged", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn include_submission(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    one(&api, &request, &id, body, ExclusionChange::Include).await
}

/// Counts the excluded submissions of a selection again, 500 at a time, newest first.
#[utoipa::path(
    post, path = "/v1/admin/submissions:include", tag = "operators", security(("bearer" = [])),
    params(("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token")),
    request_body(content = SetManyExcluded),
    responses(
        (status = 200, description = "The outcome, or the preview of a dry run", body = ManyOrPreview),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn include_submissions(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    many(&api, &request, body, ExclusionChange::Include).await
}

async fn one(
    api: &Api,
    request: &HttpRequest,
    id: &str,
    body: web::Payload,
    change: ExclusionChange,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(api, request, Permission::Operate).await?;
    let id = SubmissionId(id_in(id, "submission")?);
    let input = optional_command(api, request, body).await?;
    single::set_excluded(api.session(&caller), id, change, input).await?;
    (api.wake)();
    Ok(HttpResponse::Ok().json(ExclusionAnswer {
        id: id.0,
        excluded: change == ExclusionChange::Exclude,
        status_url: reads::url_of(id),
    }))
}

async fn many(
    api: &Api,
    request: &HttpRequest,
    body: web::Payload,
    change: ExclusionChange,
) -> Result<HttpResponse, ApiError> {
    execute(api, request, body, async |session, input| bulk::set_excluded(session, change, input).await).await
}
