//! `POST /v1/admin/submissions:redrive` and `:cancel`: bulk commands on a selection. Bulk rejudges take the same
//! selection; see `batches`.

use actix_web::{HttpResponse, web};
use judge_relay_operations::common::command::{Command, Input};
use judge_relay_operations::operator::submissions::bulk::{self, Bulk, ChangeMany};
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::audit::Answered;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::known_tenant;
use super::preview::PreviewAnswer;
use crate::call::{Call, Operate, Reply};

/// The outcome of a bulk command.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ManyAnswer {
    /// Always false.
    pub dry_run: bool,
    /// The number of submissions that were changed.
    pub done: usize,
    /// The submissions that were rejected, each with the reason.
    pub refused: Vec<Refused>,
    /// To continue, resend the request with this value as `after`. Null if there aren't any submissions left.
    pub next: Option<Uuid>,
}

/// A submission that was left unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Refused {
    /// The submission.
    pub id: Uuid,
    /// The reason.
    pub reason: String,
}

/// Reads a bulk command, runs its operation and responds.
pub(super) async fn execute<C: Command, T>(
    call: &Call<Operate>,
    body: web::Payload,
    operation: impl AsyncFnOnce(Session<'_>, Input<C>) -> Outcome<Bulk<T>>,
) -> Reply {
    let input = call.command(body).await?;
    known_tenant(call).await?;
    let answer = match operation(call.session(), input).await? {
        Bulk::DryRun(found) => ManyOrPreview::Preview(found.into()),
        Bulk::Page { answers, next } => {
            (call.api.wake)();
            let mut page = ManyAnswer { dry_run: false, done: 0, refused: Vec::new(), next };
            for (id, answer) in answers {
                match answer {
                    Answered::Done(_) => page.done += 1,
                    Answered::Refused(reason) => page.refused.push(Refused { id: id.0, reason }),
                    Answered::Missing => {}
                }
            }
            ManyOrPreview::Done(page)
        }
    };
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

/// The response, which is either an outcome or a preview.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub enum ManyOrPreview {
    /// It was done.
    Done(ManyAnswer),
    /// It was a dry run.
    Preview(PreviewAnswer),
}

verbs! {
    /// Redrives the parked submissions in a selection, 500 at a time, newest first.
    redrive "/v1/admin/submissions:redrive";
    /// Cancels the submissions in a selection that are still waiting for their verdict, 500 at a time, newest first.
    cancel "/v1/admin/submissions:cancel";
}
