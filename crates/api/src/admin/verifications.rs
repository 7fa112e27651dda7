//! Verifications of problems. VerificationRunner executes them. Their results quote secret cases and sources.

use actix_web::http::header::LOCATION;
use actix_web::{HttpResponse, web};
use judge_relay_operations::problems::upload::UploadedProblem;
use judge_relay_operations::problems::verify::{self, StartVerification, Verification};
use uuid::Uuid;

use super::problems::stored;
use crate::call::{Call, Operate, Reply};
use crate::error::ApiError;

/// Begins to judge the solutions that came with a problem's current version, or only to compile its checker.
#[utoipa::path(
    post, path = "/v1/admin/problems/{problem_id}/verifications", tag = "operators",
    params(("problem_id" = String, Path, description = "The id that submissions name")),
    request_body(content = Option<StartVerification>),
    responses(
        (status = 202, description = "It has begun; read it until it is `finished`", body = Verification, headers(
            ("Location" = String, description = "The URL of the verification"),
        )),
        (status = 404, description = "There is no such problem or lane"),
        (status = 409, description = "Five verifications of this version are unfinished"),
    ),
)]
pub async fn start_verification(call: Call<Operate>, problem_id: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.optional_command(body).await?;
    let verification = verify::start(call.session(), &problem_id, input).await?;
    let location = format!("/v1/admin/verifications/{}", verification.id);
    Ok(HttpResponse::Accepted().insert_header((LOCATION, location)).json(verification))
}

/// Reads the progress or the result of a verification.
#[utoipa::path(
    get, path = "/v1/admin/verifications/{id}", tag = "operators",
    params(("id" = Uuid, Path, description = "The verification's id")),
    responses(
        (status = 200, description = "The verification", body = Verification),
        (status = 404, description = "There is no such verification"),
    ),
)]
pub async fn read_verification(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(verify::read(call.session(), parsed(&id)?).await?))
}

/// Stops a verification, and frees its slots. One that has finished stays as it is.
#[utoipa::path(
    post, path = "/v1/admin/verifications/{id}:stop", tag = "operators",
    params(("id" = Uuid, Path, description = "The verification's id")),
    responses(
        (status = 200, description = "The verification, which has finished", body = Verification),
        (status = 404, description = "There is no such verification"),
    ),
)]
pub async fn stop_verification(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(verify::stop(call.session(), parsed(&id)?).await?))
}

/// Stores the verified version with the derived time limit as the next one.
#[utoipa::path(
    post, path = "/v1/admin/verifications/{id}:store-time-limit", tag = "operators",
    params(("id" = Uuid, Path, description = "The verification's id")),
    responses(
        (status = 200, description = "The current version has this content", body = UploadedProblem),
        (status = 201, description = "A new version is current", body = UploadedProblem),
        (status = 404, description = "There is no such verification"),
        (status = 409, description = "No limit was derived, or the problem has changed since"),
    ),
)]
pub async fn store_time_limit(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(stored(&verify::store_time_limit(call.session(), parsed(&id)?).await?))
}

fn parsed(id: &str) -> Result<Uuid, ApiError> {
    id.parse().map_err(|_| ApiError::NotFound("verification"))
}
