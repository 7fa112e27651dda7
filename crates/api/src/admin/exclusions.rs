//! `:exclude` and `:include`, for one submission and for a selection.

use actix_web::{HttpResponse, web};
use judge_relay_operations::operator::submissions::bulk::{self, ManyOrPreview, SetManyExcluded};
use judge_relay_operations::operator::submissions::single::{self, SetExcluded};
use judge_relay_protocol::SubmissionId;
use judge_relay_store::operator::exclusions::ExclusionChange;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::bulk::execute;
use super::id_in;
use crate::call::{Call, Operate, Reply};
use crate::reads;

/// A submission that has just been excluded or included.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ExclusionAnswer {
    /// The submission.
    pub id: Uuid,
    /// Whether the submission is now excluded.
    pub excluded: bool,
    /// The URL of the submission.
    pub status_url: String,
}

/// Excludes a submission in any state, so that it doesn't affect the counters or who was first to solve the problem.
/// Its verdict and history are kept.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:exclude", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    request_body(content = Option<SetExcluded>),
    responses(
        (status = 200, description = "The submission is now excluded", body = ExclusionAnswer),
        (status = 404, description = "The submission doesn't exist in this tenant"),
        (status = 409, description = "The submission is already excluded"),
    ),
)]
pub async fn exclude_submission(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    one(&call, &id, body, ExclusionChange::Exclude).await
}

/// Excludes the submissions in a selection, 500 at a time, newest first.
#[utoipa::path(
    post, path = "/v1/admin/submissions:exclude", tag = "operators",
    request_body(content = SetManyExcluded),
    responses((status = 200, description = "The outcome, or a preview for a dry run", body = ManyOrPreview)),
)]
pub async fn exclude_submissions(call: Call<Operate>, body: web::Payload) -> Reply {
    many(&call, body, ExclusionChange::Exclude).await
}

/// Makes an excluded submission count again.
#[utoipa::path(
    post, path = "/v1/admin/submissions/{id}:include", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    request_body(content = Option<SetExcluded>),
    responses(
        (status = 200, description = "The submission is now included", body = ExclusionAnswer),
        (status = 404, description = "The submission doesn't exist in this tenant"),
        (status = 409, description = "The submission isn't excluded, or its user is disqualified"),
    ),
)]
pub async fn include_submission(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    one(&call, &id, body, ExclusionChange::Include).await
}

/// Makes the excluded submissions in a selection count again, 500 at a time, newest first.
#[utoipa::path(
    post, path = "/v1/admin/submissions:include", tag = "operators",
    request_body(content = SetManyExcluded),
    responses((status = 200, description = "The outcome, or a preview for a dry run", body = ManyOrPreview)),
)]
pub async fn include_submissions(call: Call<Operate>, body: web::Payload) -> Reply {
    many(&call, body, ExclusionChange::Include).await
}

async fn one(call: &Call<Operate>, id: &str, body: web::Payload, change: ExclusionChange) -> Reply {
    let id = SubmissionId(id_in(id, "submission")?);
    let input = call.optional_command(body).await?;
    single::set_excluded(call.session(), id, change, input).await?;
    (call.api.wake)();
    Ok(HttpResponse::Ok().json(ExclusionAnswer {
        id: id.0,
        excluded: change == ExclusionChange::Exclude,
        status_url: reads::url_of(id),
    }))
}

async fn many(call: &Call<Operate>, body: web::Payload, change: ExclusionChange) -> Reply {
    execute(call, body, async |session, input| bulk::set_excluded(session, change, input).await).await
}
