//! A submission with its verdict, current status and history.

use chrono::{DateTime, Utc};
use judge_relay_judging::job::result::{CheckerFailure, Explanation};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::request::Warning;
use judge_relay_store::db::hidden_tenant::HiddenTenant;
use judge_relay_store::delivery::live_status::{CaseProgress, LiveStatus};
use judge_relay_store::delivery::submissions::Mode;
use judge_relay_store::operator::rejudge;
use judge_relay_store::reports::journey::{self, Journey};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::SubmissionSummary;
use super::current_status::{CurrentStatus, current_status, live_attempt};
use super::details::{Details, ReportedCase};
use super::history::{TimelineEvent, timeline};
use crate::{OperationError, Outcome, Session};

/// A submission with its details.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// The test cases of the current verdict. Viewers don't see the judge's messages.
    pub cases: Vec<ReportedCase>,
    /// What the program did in up to ten failing cases. Operators see all of them, clients see only the `public` ones,
    /// and viewers don't see any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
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
    /// The journey and the details must contain only what the reader may see.
    pub fn of(journey: &Journey, mut details: Details) -> Self {
        let row = &journey.submission;
        let status = LiveStatus {
            id: row.id,
            state: row.state,
            generation: row.generation,
            verdict: row.verdict,
            score: row.score.map(f64::from),
            max_score: row.max_score.map(f64::from),
            excluded: row.excluded_at.is_some(),
            progress: live_attempt(journey).and_then(|attempt| attempt.cases),
        };
        if let Some(version) = &journey.problem {
            details.name_cases(&version.cases);
        }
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
            report_truncated: false,
            attempts_used: journey.submission.attempts_used,
            summary: journey.submission.clone().into(),
            place: current_status(journey),
            timeline: timeline(journey),
        }
    }

    /// Everything that an operator may see.
    pub async fn read(session: Session<'_>, id: Uuid) -> Outcome<SubmissionAnswer> {
        let found = session.store(journey::journey(session.pool, session.tenant, id)).await?;
        let journey = found.ok_or(OperationError::NotFound("submission"))?;
        let report = match &journey.report {
            Some(stored) => session.store(journey::report(session.pool, stored.id)).await?,
            None => None,
        };
        Ok(SubmissionAnswer::of(&journey, Details::for_operators(&report.unwrap_or_default())))
    }

    pub fn details(&self) -> Details {
        Details {
            cases: self.cases.clone(),
            compile_message: self.compile_message.clone(),
            explanations: self.explanations.clone(),
            sandbox: self.sandbox.clone(),
            ..Details::default()
        }
    }
}

/// The current generation's request, also of a shadow submission. It contains the program.
pub async fn stored_request(session: Session<'_>, id: Uuid) -> Outcome<Option<String>> {
    for tenant in [session.tenant, &HiddenTenant::Shadows.of(session.tenant)] {
        if let Some((_, text)) = session.store(rejudge::request(session.pool, tenant, SubmissionId(id))).await? {
            return Ok(text);
        }
    }
    Ok(None)
}
