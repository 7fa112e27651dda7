//! `POST /v1/admin/users:erase`.

use actix_web::{HttpResponse, web};
use judge_relay_operations::upkeep::erasure::{self, EraseUser, Erasure};

use super::known_tenant;
use crate::call::{Call, ManageTokens, Reply};

/// Erases a user's submissions, results, counters and name. Each request does about 10 seconds of work, and the service
/// does the rest by itself. To wait until the erasure has finished, resend the request.
#[utoipa::path(
    post, path = "/v1/admin/users:erase", tag = "operators",
    request_body(content = EraseUser),
    responses((status = 200, description = "The progress of the erasure, or a preview of it", body = Erasure)),
)]
pub async fn erase(call: Call<ManageTokens>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    known_tenant(&call).await?;
    Ok(HttpResponse::Ok().json(erasure::erase(call.session(), input).await?))
}
