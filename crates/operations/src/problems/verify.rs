//! Judges the solutions that came with a problem, and compares each verdict with the solution's folder.

use std::time::{Duration, Instant};

use judge_relay_protocol::heng::result::{CasesDecision, parse_finish};
use judge_relay_protocol::problem::request::source_room;
use judge_relay_protocol::problem::stored::StoredRequest;
use judge_relay_protocol::problem::{Label, SkippedSolution, Solution};
use judge_relay_protocol::submission::State;
use judge_relay_protocol::{SubmissionId, Verdict};
use judge_relay_store::problems::{self, Version, files, trials};
use judge_relay_store::rejudge_batches::shadows::tenant_of_shadows;
use judge_relay_store::{cancel, reports, submissions};
use serde::Serialize;
use uuid::Uuid;

use crate::events::Details;
use crate::submissions::current_status::current_status;
use crate::{OperationError, Outcome, Session, lanes};

const POLL: Duration = Duration::from_millis(200);

/// Solutions that are being judged.
pub struct Verification {
    version: Version,
    submitted: Vec<(Solution, SubmissionId)>,
    skipped: Vec<SkippedSolution>,
}

#[derive(Debug, Serialize)]
pub struct Verified {
    pub problem_id: String,
    pub version: i32,
    pub solutions: Vec<Trial>,
    pub skipped: Vec<SkippedSolution>,
    /// Of the accepted solutions, the one that comes closest to its time limit.
    pub slowest_accepted: Option<Trial>,
}

/// What became of one solution.
#[derive(Clone, Debug, Serialize)]
pub struct Trial {
    pub path: String,
    pub expected: Label,
    /// That of the first failing case, whatever order of verdicts the tenant has. Null if the judge gave none.
    pub verdict: Option<Verdict>,
    pub agrees: bool,
    pub failing_case: Option<String>,
    /// The longest time of a case.
    pub time_ms: Option<i64>,
    /// For the solution's language.
    pub time_limit_ms: u32,
    /// The message of the compiler or of the failing case, or why there is no verdict.
    pub message: Option<String>,
    /// The shadow, for `submissions show`.
    pub submission_id: SubmissionId,
}

impl Verification {
    /// Submits the solutions of the problem's current version.
    pub async fn begin(session: Session<'_>, problem_id: &str, lane: &str) -> Outcome<Verification> {
        let Session { pool, tenant, .. } = session;
        lanes::require(session, &[lane]).await?;
        let current = async { problems::numbered(&mut *pool.get().await?, tenant, problem_id, None).await };
        let version = session.store(current).await?.ok_or(OperationError::NotFound("problem"))?;
        let (mut submitted, mut skipped) = (Vec::new(), version.definition.skipped_solutions.clone());
        let room = source_room(&version.definition);
        for solution in &version.definition.solutions {
            let program = &solution.program;
            let source = session.store(files::read(pool, tenant, &program.source.to_string())).await?;
            let request = StoredRequest {
                version: version.id,
                language: program.language.clone(),
                options: program.options.clone(),
                source: String::from_utf8_lossy(&source.ok_or(OperationError::NotFound("file"))?).into_owned(),
            };
            if request.source_bytes() > room {
                let reason = format!("a request for this problem has room for only {room} bytes of source");
                skipped.push(SkippedSolution { path: solution.path.clone(), reason });
            } else {
                submitted
                    .push((solution.clone(), session.store(trials::submit(pool, &version, lane, &request)).await?));
            }
        }
        Ok(Verification { version, submitted, skipped })
    }

    pub fn count(&self) -> usize {
        self.submitted.len()
    }

    /// Waits for the verdicts. Solutions without one are cancelled, so that they leave no dead letters.
    pub async fn finish(self, session: Session<'_>, timeout: Duration) -> Outcome<Verified> {
        let (ids, start): (Vec<Uuid>, _) = (self.submitted.iter().map(|(_, id)| id.0).collect(), Instant::now());
        while start.elapsed() < timeout {
            let states = session.store(submissions::states(session.pool, &ids)).await?;
            if !states.values().any(|(_, state)| matches!(state.known(), Some(State::Pending | State::Judging))) {
                break;
            }
            tokio::time::sleep(POLL).await;
        }
        let mut solutions = Vec::new();
        for (solution, id) in &self.submitted {
            solutions.push(self.trial(session, solution, *id).await?);
        }
        let Version { tenant, problem_id, number, .. } = self.version;
        let unjudged: Vec<_> =
            solutions.iter().filter(|one| one.verdict.is_none()).map(|one| one.submission_id).collect();
        let (shadows, target) = (tenant_of_shadows(&tenant), format!("solutions of problem {problem_id}"));
        for some in unjudged.chunks(cancel::TOGETHER_MAX) {
            session.store(cancel::cancel_many(session.pool, &shadows, some, session.by, &target)).await?;
        }
        let share = |one: &&Trial| one.time_ms.unwrap_or(0).saturating_mul(1_000_000) / i64::from(one.time_limit_ms);
        let accepted = solutions.iter().filter(|one| one.expected == Label::Accepted && one.agrees);
        let slowest_accepted = accepted.max_by_key(share).cloned();
        Ok(Verified { problem_id, version: number, solutions, skipped: self.skipped, slowest_accepted })
    }

    async fn trial(&self, session: Session<'_>, solution: &Solution, id: SubmissionId) -> Outcome<Trial> {
        let Session { pool, tenant, .. } = session;
        let journey = session.store(reports::journey(pool, tenant, id.0)).await?;
        let journey = journey.ok_or(OperationError::NotFound("submission"))?;
        let report = session.store(reports::report_text(pool, tenant, id.0)).await?.unwrap_or_default();
        let verdict = match (journey.submission.verdict.as_ref(), parse_finish(report.as_bytes()).decision) {
            (Some(_), CasesDecision::Failed(first)) => Some(first),
            (stored, _) => stored.and_then(|verdict| verdict.known()),
        };
        let Details { cases, compile_message } = Details::of(&serde_json::from_str(&report).unwrap_or_default());
        let mut named_cases = self.version.definition.cases.iter().zip(cases);
        let failing = named_cases.find(|(_, case)| case.kind.as_deref() != Some("Accepted"));
        let (failing_case, message) = match (verdict, failing) {
            (None, _) => (None, Some(format!("it was held by {}", current_status(&journey).holder))),
            (Some(verdict), _) if !verdict.is_eligible() => (None, compile_message),
            (Some(_), Some((name, case))) => (Some(name.clone()), case.extra_message),
            (Some(_), None) => (None, None),
        };
        Ok(Trial {
            path: solution.path.clone(),
            expected: solution.label,
            verdict,
            agrees: verdict.is_some_and(|verdict| solution.label.agrees_with(verdict)),
            failing_case,
            time_ms: journey.submission.time_max_ms,
            time_limit_ms: self.version.definition.time_ms(&solution.program.language),
            message: message.filter(|text| !text.trim().is_empty()),
            submission_id: id,
        })
    }
}
