//! Changes of a problem that need no files: new limits, the return to an earlier version, and deletion.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::problems::manage::{self, DeletedProblem, SetLimits};
use judge_relay_operations::problems::upload::UploadedProblem;

use super::problems::stored;
use crate::Api;
use crate::auth::{Permission, caller};
use crate::body::read_command;
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, WithBody};

/// Stores the current version with other limits as the next one.
#[utoipa::path(
    patch, path = "/v1/admin/problems/{problem_id}", tag = "operators", security(("bearer" = [])),
    params(("problem_id" = String, Path, description = "The id that submissions name")),
    request_body(content = SetLimits),
    responses(
        (status = 201, description = "A new version is current", body = UploadedProblem),
        (status = 200, description = "The current version has this content", body = UploadedProblem),
        (status = 404, description = "There is no such problem",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "The problem has changed meanwhile, or a replica of an older version runs",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed",
            body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn set_limits(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let input = read_command(&api, &request, body).await?;
    Ok(stored(&manage::set_limits(api.session(&caller), &id, input).await?))
}

/// Stores a copy of an earlier version as the next one.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/versions/{number}:restore", tag = "operators",
    security(("bearer" = [])),
    params(
        ("problem_id" = String, Path, description = "The id that submissions name"),
        ("number" = i32, Path, description = "The number of the earlier version"),
    ),
    responses(
        (status = 201, description = "A new version is current", body = UploadedProblem),
        (status = 200, description = "The current version has this content", body = UploadedProblem),
        (status = 404, description = "There is no such problem or version",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "The problem has changed meanwhile, or a replica of an older version runs",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The judge cannot judge that version",
            body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
    )
)]
pub async fn restore(
    api: web::Data<Api>,
    request: HttpRequest,
    path: web::Path<(String, String)>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let (id, number) = path.into_inner();
    let number = number.parse().map_err(|_| ApiError::NotFound("version of a problem"))?;
    Ok(stored(&manage::restore(api.session(&caller), &id, number).await?))
}

/// Deletes all versions of a problem. Its submissions keep their verdicts and scores, but cannot be rejudged.
#[utoipa::path(
    delete, path = "/v1/admin/problems/{problem_id}", tag = "operators", security(("bearer" = [])),
    params(("problem_id" = String, Path, description = "The id that submissions name")),
    responses(
        (status = 200, description = "The problem is deleted", body = DeletedProblem),
        (status = 404, description = "There is no such problem",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "Submissions are open or parked, or a rejudge batch is unfinished",
            body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
    )
)]
pub async fn delete(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    Ok(HttpResponse::Ok().json(manage::delete(api.session(&caller), &id).await?))
}
