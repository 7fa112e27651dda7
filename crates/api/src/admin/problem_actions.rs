//! Changes of a problem that need no files: new limits, the return to an earlier version, and deletion.

use actix_web::{HttpResponse, web};
use judge_relay_operations::problems::manage::{self, DeletedProblem, SetLimits};
use judge_relay_operations::problems::upload::UploadedProblem;

use super::problems::stored;
use crate::call::{Call, Operate, Reply};
use crate::error::ApiError;

/// Stores the current version with other limits as the next one.
#[utoipa::path(
    patch, path = "/v1/admin/problems/{problem_id}", tag = "operators",
    params(("problem_id" = String, Path, description = "The id that submissions name")),
    request_body(content = SetLimits),
    responses(
        (status = 200, description = "The current version has this content", body = UploadedProblem),
        (status = 201, description = "A new version is current", body = UploadedProblem),
        (status = 404, description = "There is no such problem"),
        (status = 409, description = "The problem has changed meanwhile"),
    ),
)]
pub async fn set_limits(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    Ok(stored(&manage::set_limits(call.session(), &id, input).await?))
}

/// Stores a copy of an earlier version as the next one.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/versions/{number}:restore", tag = "operators",
    params(
        ("problem_id" = String, Path, description = "The id that submissions name"),
        ("number" = i32, Path, description = "The number of the earlier version"),
    ),
    responses(
        (status = 200, description = "The current version has this content", body = UploadedProblem),
        (status = 201, description = "A new version is current", body = UploadedProblem),
        (status = 404, description = "There is no such problem or version"),
        (status = 409, description = "The problem has changed meanwhile"),
        (status = 422, description = "The judge cannot judge that version"),
    ),
)]
pub async fn restore(call: Call<Operate>, path: web::Path<(String, String)>) -> Reply {
    let (id, number) = path.into_inner();
    let number = number.parse().map_err(|_| ApiError::NotFound("version of a problem"))?;
    Ok(stored(&manage::restore(call.session(), &id, number).await?))
}

/// Deletes all versions of a problem. Its submissions keep their verdicts and scores, but cannot be rejudged.
#[utoipa::path(
    delete, path = "/v1/admin/problems/{problem_id}", tag = "operators",
    params(("problem_id" = String, Path, description = "The id that submissions name")),
    responses(
        (status = 200, description = "The problem is deleted", body = DeletedProblem),
        (status = 404, description = "There is no such problem"),
        (status = 409, description = "Submissions are open or parked, or a rejudge batch is unfinished"),
    ),
)]
pub async fn delete(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(manage::delete(call.session(), &id).await?))
}
