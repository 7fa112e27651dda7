//! Verifications of problems. VerificationRunner executes them. Their results quote secret cases and sources.

use actix_web::http::header::LOCATION;
use actix_web::{HttpResponse, web};
use judge_relay_operations::problems::upload::UploadedProblem;
use judge_relay_operations::problems::verify::{self, StartVerification, StoppedVerifications, Verification};
use uuid::Uuid;

use super::problems::stored;
use crate::call::{Call, Operate, Reply};
use crate::error::ApiError;

/// Starts a verification, which either judges the solutions that came with a problem's current version or only tries its
/// own programs.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/verifications", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    request_body(content = Option<StartVerification>),
    responses(
        (status = 202,
         description = "The verification has started. Poll it until `finished` is true", body = Verification, headers(
            ("Location" = String, description = "The URL of the verification"),
        )),
        (status = 404, description = "The problem or lane doesn't exist"),
        (status = 409, description = "This version already has five unfinished verifications"),
    ),
)]
pub async fn start_verification(call: Call<Operate>, problem_id: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.optional_command(body).await?;
    let verification = verify::start(call.session(), &problem_id, input).await?;
    let location = format!("/v1/admin/verifications/{}", verification.id);
    Ok(HttpResponse::Accepted().insert_header((LOCATION, location)).json(verification))
}

/// Returns the progress or the result of a verification.
#[utoipa::path(
    get, path = "/v1/admin/verifications/{id}", tag = "operators",
    params(("id" = Uuid, Path, description = "The verification's ID")),
    responses(
        (status = 200, description = "The verification", body = Verification),
        (status = 404, description = "The verification doesn't exist"),
    ),
)]
pub async fn read_verification(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(verify::read(call.session(), parsed(&id)?).await?))
}

/// Stops a verification and frees its slots. If it has already finished, nothing changes.
#[utoipa::path(
    post, path = "/v1/admin/verifications/{id}:stop", tag = "operators",
    params(("id" = Uuid, Path, description = "The verification's ID")),
    responses(
        (status = 200, description = "The finished verification", body = Verification),
        (status = 404, description = "The verification doesn't exist"),
    ),
)]
pub async fn stop_verification(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(verify::stop(call.session(), parsed(&id)?).await?))
}

/// Stops the unfinished verifications of all versions of a problem.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/verifications:stop", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The verifications that were stopped", body = StoppedVerifications),
        (status = 404, description = "The problem doesn't exist"),
    ),
)]
pub async fn stop_verifications(call: Call<Operate>, problem_id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(verify::stop_all(call.session(), &problem_id).await?))
}

/// Creates a new version of the problem by copying the verified one with the derived time limit.
#[utoipa::path(
    post, path = "/v1/admin/verifications/{id}:store-time-limit", tag = "operators",
    params(("id" = Uuid, Path, description = "The verification's ID")),
    responses(
        (status = 200, description = "The current version already has this content", body = UploadedProblem),
        (status = 201, description = "A new version was created and is now the current one", body = UploadedProblem),
        (status = 404, description = "The verification doesn't exist"),
        (status = 409,
         description = "The verification didn't derive a time limit, or the problem has changed since then"),
    ),
)]
pub async fn store_time_limit(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(stored(&verify::store_time_limit(call.session(), parsed(&id)?).await?))
}

fn parsed(id: &str) -> Result<Uuid, ApiError> {
    id.parse().map_err(|_| ApiError::NotFound("verification"))
}
