//! `GET /v1/submissions/{id}`: a submission with its verdict, current status and history.
//!
//! Sources and request texts are never part of these answers; operators read them at `admin::submission_texts`.

use actix_web::{HttpResponse, web};
use judge_relay_operations::reports::submissions::SubmissionAnswer;
use judge_relay_protocol::SubmissionId;
use judge_relay_store::reports::journey::{Journey, JourneyKey};
use uuid::Uuid;

use super::Api;
use super::auth::{Caller, Permission};
use super::call::{Call, Read, Reply};
use super::error::ApiError;
use super::limits::read_queue::unless_shutdown;
use super::live_status::wait_for_change;
use super::openapi_routes::WAIT_REFUSED;
use super::query::{QueryString, query};
use super::report::{self, Excerpt};
use super::shared::shared_reader::ReadFor;
use super::waits::SECONDS_MAX;

/// The URL of a submission.
pub(super) fn url_of(id: SubmissionId) -> String {
    format!("/v1/submissions/{id}")
}

/// What this caller may see of a submission.
pub fn answer(caller: &Caller, journey: &Journey, report: Excerpt) -> SubmissionAnswer {
    SubmissionAnswer { report_truncated: report.is_truncated, ..SubmissionAnswer::of(journey, report.shown_to(caller)) }
}

query! {
    /// How much to read, and when.
    pub struct ReadQuery {
        /// Set this to `full` to get the cases and messages of a large report without truncation
        #[param(value_type = Option<String>)]
        report: Option<()> = parsed("must be full, or be left out", |text| (text == "full").then_some(())),
        /// How many seconds to wait for the next change. Unless you also pass `version`, a judged or canceled
        /// submission is returned immediately
        #[param(maximum = 60)]
        wait: Option<u16> = number(0, SECONDS_MAX),
        /// The `version` from the previous response. The request waits only while the submission is still at that
        /// version
        version: Option<String> = text(),
    }
}

/// Returns a submission with its verdict, current status, next step and history.
#[utoipa::path(
    get, path = "/v1/submissions/{id}", tag = "submissions",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The submission", body = SubmissionAnswer),
        (status = 404, description = "The submission doesn't exist in this tenant"),
        (status = 503, description = WAIT_REFUSED),
    ),
)]
pub async fn read(mut call: Call<Read>, id: web::Path<String>, query: QueryString<ReadQuery>) -> Reply {
    let ReadQuery { report, wait, version } = query.read_lenient()?;
    let journey = match wait {
        Some(seconds @ 1..) => {
            wait_for_change(&call.api, &call.request, &call.caller, &id, version.as_deref(), seconds).await?;
            call.recheck().await?;
            unless_shutdown(&call.api, find(&call.api, &call.caller, &id, ReadFor::Wait)).await?
        }
        _ => journey(&call.api, &call.caller, &id).await?,
    };
    // Boxed, so that an open wait does not hold the memory for it.
    Box::pin(respond(&call.api, &call.caller, journey, report.is_some())).await
}

async fn respond(api: &Api, caller: &Caller, journey: Journey, is_full: bool) -> Reply {
    let report = if is_full { report::whole(api, &journey).await? } else { report::bounded(api, &journey).await? };
    Ok(HttpResponse::Ok().json(answer(caller, &journey, report)))
}

/// The submission of the caller's tenant with this id.
pub async fn journey(api: &Api, caller: &Caller, id: &str) -> Result<Journey, ApiError> {
    find(api, caller, id, ReadFor::Request).await
}

/// Clients do not find what a verification or a comparison has submitted: it can quote model solutions and drafts.
pub(super) async fn find(api: &Api, caller: &Caller, id: &str, purpose: ReadFor) -> Result<Journey, ApiError> {
    let missing = || ApiError::NotFound("submission");
    let key = JourneyKey { tenant: caller.tenant.clone(), id: Uuid::parse_str(id).map_err(|_| missing())? };
    let is_readable = |journey: &Journey| !journey.is_internal || caller.may(Permission::ReadStatus);
    Ok(caller.view(api.shared_reads.journey(key, purpose).await?.filter(is_readable).ok_or_else(missing)?))
}
