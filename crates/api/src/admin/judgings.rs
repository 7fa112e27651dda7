//! `GET /v1/admin/submissions/{id}/judgings`: why a submission has the verdict that it has.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::submissions::judgings::{self, Judging};
use serde::Serialize;
use utoipa::ToSchema;

use super::id_in;
use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::ForViewers;

/// The judgings of a submission.
#[derive(Serialize, ToSchema)]
pub struct JudgingList {
    /// The newest 100, oldest first.
    pub items: Vec<Judging>,
}

/// Lists every judging of a submission with its verdict, cases and limits, and who ordered it and why.
#[utoipa::path(
    get, path = "/v1/admin/submissions/{id}/judgings", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The submission's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The first judging and the rejudges", body = JudgingList),
        (status = 404, description = "The tenant has no such submission", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest, id: web::Path<String>) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let items = judgings::list(api.session(&caller), id_in(&id, "submission")?).await?;
    Ok(HttpResponse::Ok().json(JudgingList { items }))
}
