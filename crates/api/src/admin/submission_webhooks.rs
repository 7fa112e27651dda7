//! `GET /v1/admin/submissions/{id}/webhooks`: whether a submission's events have reached the endpoints.

use actix_web::{HttpResponse, web};
use judge_relay_store::events::webhooks::deliveries::{self, SubmissionWebhook};
use serde::Serialize;
use utoipa::ToSchema;

use crate::auth::Permission;
use crate::call::{Call, ReadStatus, Reply};
use crate::reads;

/// The webhooks of a submission.
#[derive(Serialize, ToSchema)]
pub struct SubmissionWebhookList {
    /// One item for each endpoint that has a delivery for the submission.
    pub items: Vec<SubmissionWebhook>,
}

/// Shows what happened to a submission's events at each webhook endpoint.
#[utoipa::path(
    get, path = "/v1/admin/submissions/{id}/webhooks", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The state of the deliveries", body = SubmissionWebhookList),
        (status = 404, description = "The submission doesn't exist in this tenant"),
    ),
)]
pub async fn list_submission_webhooks(call: Call<ReadStatus>, id: web::Path<String>) -> Reply {
    let id = reads::journey(&call.api, &call.caller, &id).await?.submission.id;
    let mut items = call.caller.view(call.store(deliveries::of_submission(call.pool(), call.tenant(), id)).await?);
    if !call.caller.may(Permission::ManageTokens) {
        items.iter_mut().for_each(|webhook| webhook.last_request = None);
    }
    Ok(HttpResponse::Ok().json(SubmissionWebhookList { items }))
}
