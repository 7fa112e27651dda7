//! `GET /v1/admin/submissions/{id}/judgings`: why a submission has the verdict that it has.

use actix_web::{HttpResponse, web};
use judge_relay_operations::reports::submissions::judgings::{self, Judging};
use serde::Serialize;
use utoipa::ToSchema;

use super::id_in;
use crate::call::{Call, ReadStatus, Reply};

/// The judgings of a submission.
#[derive(Serialize, ToSchema)]
pub struct JudgingList {
    /// The 100 most recent judgings, oldest first.
    pub items: Vec<Judging>,
}

/// Lists every judging of a submission, including its verdict, cases and limits, who requested it and why.
#[utoipa::path(
    get, path = "/v1/admin/submissions/{id}/judgings", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The first judging and the rejudges", body = JudgingList),
        (status = 404, description = "The submission doesn't exist in this tenant"),
    ),
)]
pub async fn list(call: Call<ReadStatus>, id: web::Path<String>) -> Reply {
    let items = judgings::list(call.session(), id_in(&id, "submission")?).await?;
    Ok(HttpResponse::Ok().json(JudgingList { items }))
}
