//! What a back end calls while it has two pipelines: it cancels a key, and reports the old pipeline's verdicts.

use actix_web::{HttpResponse, web};
use judge_relay_operations::cutover::{self, AttachVerdicts, CancelKey};
use judge_relay_store::cutover::comparison::Attachment;
use judge_relay_store::cutover::keys::CancelledKey;
use serde::Serialize;
use utoipa::ToSchema;

use super::call::{Call, Reply, Submit};

/// Cancels an idempotency key and its open submission, even if the key hasn't arrived yet. Later requests with this key
/// are rejected with a 409.
#[utoipa::path(
    post, path = "/v1/keys:cancel", tag = "cutover",
    request_body(content = CancelKey),
    responses(
        (status = 200, description = "The key won't get a live verdict, so the old pipeline can judge the \
            submission", body = CancelledKey),
        (status = 409,
         description = "The key already has a live verdict, so the old pipeline must not judge the submission"),
    ),
)]
pub async fn cancel_key(call: Call<Submit>, body: web::Payload) -> Reply {
    let cancelled = cutover::cancel_key(call.session(), call.command(body).await?).await?;
    (call.api.wake)();
    Ok(HttpResponse::Ok().json(cancelled))
}

/// The outcome of attaching old verdicts.
#[derive(Debug, Serialize, ToSchema)]
pub struct OldVerdictsAnswer {
    /// One outcome for each item, in the same order as in the request.
    pub items: Vec<Attachment>,
}

/// Attaches the old pipeline's verdicts to shadow submissions. This request is safe to retry, and it never changes a
/// live submission.
#[utoipa::path(
    post, path = "/v1/old-verdicts", tag = "cutover",
    request_body(content = AttachVerdicts),
    responses((status = 200, description = "One outcome per item", body = OldVerdictsAnswer)),
)]
pub async fn attach(call: Call<Submit>, body: web::Payload) -> Reply {
    let items = cutover::attach(call.session(), call.command(body).await?).await?;
    Ok(HttpResponse::Ok().json(OldVerdictsAnswer { items }))
}
