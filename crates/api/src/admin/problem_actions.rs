//! Changes of a problem that need no files: new limits, the return to an earlier version, and deletion.

use actix_web::{HttpResponse, web};
use judge_relay_operations::problems::manage::{self, DeletedProblem, DeletionPreview, SetLimits};
use judge_relay_operations::problems::upload::UploadedProblem;

use super::problems::stored;
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::error::ApiError;

/// Creates a new version of a problem by copying the current one with different limits.
#[utoipa::path(
    patch, path = "/v1/admin/problems/{problem_id}", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    request_body(content = SetLimits),
    responses(
        (status = 200, description = "The current version already has this content", body = UploadedProblem),
        (status = 201, description = "A new version was created and is now the current one", body = UploadedProblem),
        (status = 404, description = "The problem doesn't exist"),
        (status = 409, description = "The problem has changed in the meantime"),
    ),
)]
pub async fn set_limits(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    Ok(stored(&manage::set_limits(call.session(), &id, input).await?))
}

/// Creates a new version of a problem by copying an earlier one.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/versions/{number}:restore", tag = "operators",
    params(
        ("problem_id" = String, Path, description = "The problem's ID, as used in submissions"),
        ("number" = i32, Path, description = "The number of the earlier version"),
    ),
    responses(
        (status = 200, description = "The current version already has this content", body = UploadedProblem),
        (status = 201, description = "A new version was created and is now the current one", body = UploadedProblem),
        (status = 404, description = "The problem or version doesn't exist"),
        (status = 409, description = "The problem has changed in the meantime"),
        (status = 422, description = "The judge doesn't support that version"),
    ),
)]
pub async fn restore(call: Call<Operate>, path: web::Path<(String, String)>) -> Reply {
    let (id, number) = path.into_inner();
    let number = number.parse().map_err(|_| ApiError::NotFound("version of a problem"))?;
    Ok(stored(&manage::restore(call.session(), &id, number).await?))
}

/// Deletes all versions of a problem. Its submissions keep their verdicts and scores, but they can't be rejudged.
#[utoipa::path(
    delete, path = "/v1/admin/problems/{problem_id}", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The problem was deleted", body = DeletedProblem),
        (status = 404, description = "The problem doesn't exist"),
        (status = 409, description = "The problem has open or parked submissions, or an unfinished rejudge batch"),
    ),
)]
pub async fn delete(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(manage::delete(call.session(), &id).await?))
}

/// Shows what deleting a problem would affect, without changing anything.
#[utoipa::path(
    get, path = "/v1/admin/problems/{problem_id}/deletion", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The problem can be deleted", body = DeletionPreview),
        (status = 404, description = "The problem doesn't exist"),
        (status = 409, description = "The problem has open or parked submissions, or an unfinished rejudge batch"),
    ),
)]
pub async fn preview_deletion(call: Call<ReadStatus>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(manage::preview_deletion(call.session(), &id).await?))
}
