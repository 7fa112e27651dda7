//! A verification as every front end shows it.

use chrono::{DateTime, Utc};
use judge_relay_judging::problem::{Label, SkippedSolution};
use judge_relay_protocol::Verdict;
use judge_relay_store::problems::Version;
use judge_relay_store::problems::verifications::VerificationRow;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::plan::{Entry, Plan, Stage};
use super::programs::{self, CompileFailure};
use super::trials::Trial;
use super::{checker, time_limit};

const NO_SECOND_PASS: &str = "the verification fails, because no accepted solution reached a second pass. The \
                              validator never wrote nextpass.in, so wrong programs could pass; check whether it needs \
                              a macro such as DOMJUDGE";

/// The progress and result of verifying one version of a problem.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[cfg_attr(test, derive(Default))]
pub struct Verification {
    pub id: Uuid,
    pub problem_id: String,
    pub version: i32,
    pub checker_only: bool,
    pub started_at: DateTime<Utc>,
    /// Whether the verification has finished. Until it has, the other fields can change.
    pub finished: bool,
    /// The solutions that have been judged or that won't get a verdict.
    pub solutions: Vec<Trial>,
    /// The solutions that are still waiting to be judged, or that were waiting when the verification was stopped.
    pub waiting: Vec<WaitingSolution>,
    pub skipped: Vec<SkippedSolution>,
    /// The problem's own programs that don't compile.
    pub compile_failures: Vec<CompileFailure>,
    /// The accepted solution that comes closest to its time limit.
    pub slowest_accepted: Option<Trial>,
    /// The time limit derived from the accepted solutions. The other solutions are judged with this limit.
    pub derived_time_limit_ms: Option<u32>,
    pub warnings: Vec<String>,
    /// True if the verification has finished, there's at least one solution, and `agrees` is true for all of them. The
    /// problem's own programs must not fail their trial, and in a multi-pass problem, an accepted solution must have
    /// reached a second pass. With `checker_only`, it's true if all of those programs have passed their trial.
    pub passed: bool,
    /// Whether it tries to derive a time limit.
    pub derives_time_limit: bool,
    #[serde(skip)]
    pub(super) is_time_limit_guessed: bool,
    /// Why the problem's own programs would leave submissions without a verdict.
    #[serde(skip)]
    pub(super) faults: Vec<String>,
    /// Why some of its programs had no chance to be judged, such as because it was stopped.
    pub failure: Option<String>,
    /// Why none of its programs is being judged.
    #[serde(skip)]
    pub(super) reason_for_wait: Option<String>,
}

/// The verifications that were stopped.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct StoppedVerifications {
    pub items: Vec<Verification>,
}

/// A solution that doesn't have a result yet.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WaitingSolution {
    pub path: String,
    pub language: String,
    pub expected: Label,
}

impl WaitingSolution {
    pub(super) fn of(entry: &Entry) -> WaitingSolution {
        WaitingSolution { path: entry.path.clone(), language: entry.language.clone(), expected: entry.label }
    }
}

impl Verification {
    pub(super) fn of(row: &VerificationRow, plan: &Plan, version: &Version) -> Verification {
        let mut report = Verification {
            id: row.id,
            problem_id: version.problem_id.clone(),
            version: version.number,
            checker_only: row.is_checker_only,
            started_at: row.started_at,
            finished: row.is_finished,
            solutions: Vec::new(),
            waiting: Vec::new(),
            skipped: plan.skipped.clone(),
            compile_failures: programs::compile_failures(version, plan),
            slowest_accepted: None,
            derived_time_limit_ms: None,
            warnings: Vec::new(),
            passed: false,
            derives_time_limit: plan.time_rule.is_some(),
            is_time_limit_guessed: version.details.is_time_limit_guessed,
            faults: programs::faults(version, plan),
            failure: row.failure.clone().or_else(|| interruption(row, plan).map(str::to_owned)),
            reason_for_wait: None,
        };
        report.add_entries(plan, version);
        report.add_time_limit(plan, version);
        report.add_accepted();
        report.warnings.extend(warning_of_python_2(plan));
        report.warnings.extend(plan.warnings.iter().cloned());
        report.warnings.extend(row.failure.iter().map(|why| format!("the verification ended early: {why}")));
        let lacks_second_pass = row.is_finished && lacks_second_pass(plan);
        report.warnings.extend(lacks_second_pass.then(|| NO_SECOND_PASS.to_owned()));
        let is_right = if row.is_checker_only {
            programs::have_passed(version, plan)
        } else {
            let all_agree = !report.solutions.is_empty() && report.solutions.iter().all(|trial| trial.agrees);
            all_agree && !lacks_second_pass && report.faults.is_empty()
        };
        report.passed = is_right && row.is_finished && row.failure.is_none();
        report
    }

    fn add_entries(&mut self, plan: &Plan, version: &Version) {
        for entry in &plan.entries {
            match (entry.stage, &entry.ending) {
                (Stage::Measure | Stage::Solutions, Some(ending)) => self.solutions.push(ending.trial.clone()),
                (Stage::Measure | Stage::Solutions, None) => self.waiting.push(WaitingSolution::of(entry)),
                (_, None) => {}
                (_, Some(ending)) if ending.uncompiled.is_some() => {}
                (_, Some(_)) if let Some(fault) = checker::fault(entry) => self.warnings.push(fault),
                (Stage::Compile | Stage::Driver, Some(ending)) => {
                    self.warnings.extend(checker::warning_of_compilation(&version.definition, entry, &ending.trial));
                }
                (Stage::Answer, Some(ending)) => self.warnings.extend(checker::warning_of_answer(ending)),
                (Stage::EmptyOutput, Some(ending)) => {
                    self.warnings.extend(checker::warning_of_empty_output(&version.definition, plan, &ending.trial));
                }
            }
        }
    }

    fn add_time_limit(&mut self, plan: &Plan, version: &Version) {
        match time_limit::derived(plan, &version.definition) {
            Some(Ok(time_ms)) => {
                self.derived_time_limit_ms = Some(time_ms);
                let definition = time_limit::applied(&version.definition, time_ms);
                for trial in &mut self.solutions {
                    trial.time_limit_ms = plan.site.time_ms(&definition, &trial.language);
                }
            }
            Some(Err(why)) => self.warnings.insert(0, format!("no time limit can be derived: {why}")),
            None => {}
        }
    }

    fn add_accepted(&mut self) {
        let share = |one: &&Trial| one.time_ms.unwrap_or(0).saturating_mul(1_000_000) / i64::from(one.time_limit_ms);
        let accepted = self.solutions.iter().filter(|one| one.expected == Label::Accepted && one.agrees);
        for Trial { path, .. } in
            accepted.clone().filter(|one| one.verdict != Some(Verdict::Accepted) && one.score < one.max_score)
        {
            self.warnings.push(format!(
                "the validator accepts {path} with only a part of the points; check it, unless nobody can earn all"
            ));
        }
        self.slowest_accepted = accepted.max_by_key(share).cloned();
    }
}

fn interruption(row: &VerificationRow, plan: &Plan) -> Option<&'static str> {
    let has_cancelled = plan.entries.iter().filter_map(|entry| entry.ending.as_ref()).any(|ending| ending.is_cancelled);
    if row.is_overdue { Some("it timed out") } else { has_cancelled.then_some("one of its jobs was canceled") }
}

fn warning_of_python_2(plan: &Plan) -> Option<String> {
    let endings = plan.entries.iter().filter_map(|entry| entry.ending.as_ref());
    let paths =
        Vec::from_iter(endings.filter(|one| one.fails_as_python_2).map(|one| one.trial.path.as_str())).join(", ");
    (!paths.is_empty()).then(|| {
        format!(
            "these solutions fail because they're written in Python 2, which we don't run: {paths}. Port them, or \
             rename them to end in .py2 so that they're skipped"
        )
    })
}

/// Whether the accepted solutions of a multi-pass problem passed every case in a single pass.
fn lacks_second_pass(plan: &Plan) -> bool {
    let solutions = plan.in_stage(Stage::Measure).chain(plan.in_stage(Stage::Solutions));
    let accepted = solutions.filter(|entry| entry.label == Label::Accepted).filter_map(|entry| entry.ending.as_ref());
    accepted.filter(|ending| ending.trial.agrees).filter_map(|ending| ending.most_passes).max() == Some(1)
}
