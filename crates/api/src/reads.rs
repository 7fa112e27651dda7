//! `GET /v1/submissions/{id}`: a submission with its verdict, current status and history.
//!
//! Sources and request texts are never part of these answers; operators read them at `admin::submission_texts`.

use actix_web::{HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_judging::job::result::{CheckerFailure, Explanation};
use judge_relay_operations::reports::submissions::SubmissionSummary;
use judge_relay_operations::reports::submissions::current_status::{CurrentStatus, current_status, live_attempt};
use judge_relay_operations::reports::submissions::history::{TimelineEvent, timeline};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::request::Warning;
use judge_relay_store::delivery::live_status::{CaseProgress, LiveStatus};
use judge_relay_store::delivery::submissions::Mode;
use judge_relay_store::reports::journey::{Journey, JourneyKey};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::Api;
use super::auth::{Caller, Permission};
use super::call::{Call, Read, Reply};
use super::error::ApiError;
use super::limits::read_queue::unless_shutdown;
use super::live_status::wait_for_change;
use super::openapi_routes::WAIT_REFUSED;
use super::query::{QueryString, query};
use super::report::{self, Excerpt, ReportedCase};
use super::shared::shared_reader::ReadFor;
use super::waits::SECONDS_MAX;

/// The URL of a submission.
pub(super) fn url_of(id: SubmissionId) -> String {
    format!("/v1/submissions/{id}")
}

/// A submission with its details.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct SubmissionAnswer {
    /// The submission.
    #[serde(flatten)]
    pub summary: SubmissionSummary,
    /// An opaque value. Pass it as the `version` parameter along with `wait` so that you don't miss a change between
    /// two requests.
    pub version: String,
    /// The progress of the running job. It's left out during the job's first second, and when the judge is
    /// heng-controller.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub progress: Option<CaseProgress>,
    /// Whether the submission's verdict counts.
    pub mode: Mode,
    /// The order of verdicts, highest first, that determined which failing case decided the verdict. Null if the first
    /// failing case decided it.
    pub verdict_order: Option<Vec<String>>,
    /// The number of attempts in the current generation that count against its retry budget.
    pub attempts_used: i32,
    /// When the submission was imported, or null if it was submitted to this service. An imported verdict doesn't
    /// include any cases.
    pub imported_at: Option<DateTime<Utc>>,
    /// False if the submission was imported without source code.
    pub can_be_rejudged: bool,
    /// For an uploaded problem, the number of the version that produced the verdict. If there isn't a verdict yet, it's
    /// the version that will be used.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub problem_version: Option<i32>,
    /// The number of the problem's current version, if the problem has changed since `problem_version`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub newer_problem_version: Option<i32>,
    /// The reasons why the submission's current request can't work as intended. Left out if there aren't any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// The test cases of the current verdict. Viewers don't see the judge's messages.
    pub cases: Vec<ReportedCase>,
    /// What the program did in up to ten failing cases. Operators see all of them, clients see only the `public` ones,
    /// and viewers don't see any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub explanations: Vec<Explanation>,
    /// Why the problem's checker, interactor or driver failed in the last attempt or, otherwise, in one of the current
    /// verdict's cases. Only operators can see this.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub checker_failure: Option<CheckerFailure>,
    /// The sandbox that produced the current verdict. Only operators can see this.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sandbox: Option<String>,
    /// The compiler's output for the current verdict. It's null for viewers because it quotes the program. Only
    /// operators can see the source lines of the problem's files in it.
    pub compile_message: Option<String>,
    /// Whether `cases` or any messages were truncated because the report is larger than 256 KiB. To get everything, use
    /// `report=full`.
    pub report_truncated: bool,
    /// The submission's current status and what happens next.
    #[serde(rename = "where")]
    pub place: CurrentStatus,
    /// The submission's history, oldest first.
    pub timeline: Vec<TimelineEvent>,
}

impl SubmissionAnswer {
    /// Builds the response for a caller.
    pub fn of(caller: &Caller, journey: &Journey, report: Excerpt) -> Self {
        let row = &journey.submission;
        let status = LiveStatus {
            id: row.id,
            state: row.state.clone(),
            generation: row.generation,
            verdict: row.verdict.clone(),
            score: row.score.map(f64::from),
            max_score: row.max_score.map(f64::from),
            excluded: row.excluded_at.is_some(),
            progress: live_attempt(journey).and_then(|attempt| attempt.cases),
        };
        let report_truncated = report.is_truncated;
        let mut details = report.shown_to(caller);
        details.name_cases(journey);
        SubmissionAnswer {
            version: status.version(),
            progress: status.progress,
            mode: if journey.is_shadow { Mode::Shadow } else { Mode::Live },
            verdict_order: journey.report.as_ref().and_then(|report| report.verdict_order.clone()),
            imported_at: journey.imported_at,
            can_be_rejudged: journey.has_request,
            problem_version: journey.problem.as_ref().map(|version| version.number),
            newer_problem_version: journey.problem.as_ref().and_then(|version| version.newer_number),
            warnings: journey.warnings.clone(),
            cases: details.cases,
            explanations: details.explanations,
            checker_failure: journey.checker_failure().or(details.checker_failure),
            sandbox: details.sandbox,
            compile_message: details.compile_message,
            report_truncated,
            attempts_used: journey.submission.attempts_used,
            summary: journey.submission.clone().into(),
            place: current_status(journey),
            timeline: timeline(journey),
        }
    }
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
    Ok(HttpResponse::Ok().json(SubmissionAnswer::of(caller, &journey, report)))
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
