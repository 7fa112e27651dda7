//! `POST /v1/admin/submissions:redrive` and `:cancel`: bulk commands on a selection. Bulk rejudges take the same
//! selection; see `batches`.

use actix_web::{HttpResponse, web};
use judge_relay_operations::common::command::{Command, Input};
use judge_relay_operations::operator::submissions::bulk::{self, ChangeMany, ManyOrPreview};
use judge_relay_operations::{Outcome, Session};

use super::known_tenant;
use crate::call::{Call, Operate, Reply};

/// Reads a bulk command, runs its operation and responds.
pub(super) async fn execute<C: Command>(
    call: &Call<Operate>,
    body: web::Payload,
    operation: impl AsyncFnOnce(Session<'_>, Input<C>) -> Outcome<ManyOrPreview>,
) -> Reply {
    let input = call.command(body).await?;
    known_tenant(call).await?;
    let answer = operation(call.session(), input).await?;
    if let ManyOrPreview::Done(_) = answer {
        (call.api.wake)();
    }
    Ok(HttpResponse::Ok().json(answer))
}

/// Defines the handler of one bulk command.
macro_rules! verbs {
    ($($(#[doc = $help:literal])+ $name:ident $path:literal;)+) => {$(
        $(#[doc = $help])+
        #[utoipa::path(
            post, path = $path, tag = "operators",
            request_body(content = ChangeMany),
            responses((status = 200, description = "The outcome, or a preview for a dry run", body = ManyOrPreview)),
        )]
        pub async fn $name(call: Call<Operate>, body: web::Payload) -> Reply {
            execute(&call, body, async |session, input| bulk::$name(session, input).await).await
        }
    )+};
}

verbs! {
    /// Redrives the parked submissions in a selection, 500 at a time, newest first.
    redrive "/v1/admin/submissions:redrive";
    /// Cancels the submissions in a selection that are still waiting for their verdict, 500 at a time, newest first.
    cancel "/v1/admin/submissions:cancel";
}
