//! The programs that a verification judges, and what became of each. It is stored as JSON.

use std::collections::BTreeMap;

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::languages::BuiltInLanguage;
use judge_relay_judging::problem::stored::{LanguageOptions, StoredRequest};
use judge_relay_judging::problem::{Label, SkippedSolution, TimeRule};
use judge_relay_judging::site_languages::SiteLanguages;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::heng::request::of_problem::source_room;
use judge_relay_store::delivery::controller;
use judge_relay_store::problems::verifications::VerificationRow;
use judge_relay_store::problems::{Version, languages};
use serde::{Deserialize, Serialize};

use super::trials::Ending;
use super::{StartVerification, checker, time_limit};
use crate::problems::sources;
use crate::problems::support::Support;
use crate::{OperationError, Outcome, Session};

const NOT_A_MODEL: &str = "a grading only runs the model solutions; verify the problem yourself to judge this one";

#[derive(Default, Serialize, Deserialize)]
pub struct Plan {
    pub lane: String,
    /// By this rule, a time limit is derived.
    pub time_rule: Option<TimeRule>,
    /// The names and time factors of the languages when the verification began.
    #[serde(default)]
    pub site: SiteLanguages,
    /// In the order of their stages.
    pub entries: Vec<Entry>,
    pub skipped: Vec<SkippedSolution>,
    pub warnings: Vec<String>,
    /// For each stage that has begun, the id of the version with its rules.
    #[serde(default)]
    pub judged_by: BTreeMap<Stage, uuid::Uuid>,
}

/// The programs of a stage are judged by the same rules, once the earlier stages have ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The interactor and the checker are compiled.
    Compile,
    /// The accepted solutions get the longest time limit, so that one can be derived.
    Measure,
    Solutions,
    /// The checker gets the jury's answer of the first case.
    Answer,
    /// The checker gets an empty output for each case, up to the first whose answer is not empty.
    EmptyOutput,
}

/// A program to judge.
#[derive(Serialize, Deserialize)]
pub struct Entry {
    pub stage: Stage,
    /// Its place among the version's solutions, or its interactor and checker. For an empty output, the last case.
    pub index: usize,
    pub path: String,
    pub label: Label,
    pub language: String,
    pub options: LanguageOptions,
    /// `None` until it gets a slot.
    pub submission: Option<SubmissionId>,
    pub ending: Option<Ending>,
}

/// Who has asked for a verification.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Requester {
    Operator,
    /// A class is waiting, so it only runs the model solutions. A wrong one can use up the time limit on every case.
    Grading,
}

impl Entry {
    pub fn new(stage: Stage, index: usize, path: &str, language: &str) -> Entry {
        Entry {
            stage,
            index,
            path: path.to_owned(),
            label: Label::Accepted,
            language: language.to_owned(),
            options: LanguageOptions::new(),
            submission: None,
            ending: None,
        }
    }

    /// Its trial, while the verification waits for that.
    pub fn open_trial(&self) -> Option<uuid::Uuid> {
        self.submission.filter(|_| self.ending.is_none()).map(|id| id.0)
    }

    pub fn request(&self, version: uuid::Uuid, source: String) -> StoredRequest {
        StoredRequest {
            version,
            language: self.language.clone(),
            options: self.options.clone(),
            source,
            further_files: None,
        }
    }
}

impl Plan {
    pub async fn make(
        session: Session<'_>,
        version: &Version,
        lane: &str,
        command: &StartVerification,
        requester: Requester,
    ) -> Outcome<Plan> {
        let site = session.store(languages::of_site(session.pool)).await?;
        let mut plan = Plan { lane: lane.to_owned(), site, ..Plan::default() };
        if command.checker_only == Some(true) {
            checker::plan_compilation(session, version, &mut plan).await?;
            return Ok(plan);
        }
        plan.time_rule = time_limit::rule(version, command.derive_time_limit == Some(true));
        plan.add_solutions(session, version, command, requester).await?;
        checker::plan_answer(session, version, &mut plan).await?;
        checker::plan_empty_output(session, version, &mut plan).await?;
        plan.entries.sort_by_key(|entry| (entry.stage, entry.label != Label::Accepted));
        Ok(plan)
    }

    pub fn of(row: &VerificationRow) -> Outcome<Plan> {
        Plan::deserialize(&row.plan).map_err(|_| {
            OperationError::NotNow(
                "another release of judge-relay has stored this verification; verify again".to_owned(),
            )
        })
    }

    pub fn in_stage(&self, stage: Stage) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |entry| entry.stage == stage)
    }

    pub async fn add_solutions(
        &mut self,
        session: Session<'_>,
        version: &Version,
        command: &StartVerification,
        requester: Requester,
    ) -> Outcome<()> {
        let is_judger = Support::read(session).await?.is_judger();
        let report = session.store(controller::report(session.pool)).await?;
        let sandboxes = report.and_then(|report| report.sandboxes).unwrap_or_default();
        let works =
            |language: &str| sandboxes.iter().flat_map(|sandbox| &sandbox.languages).any(|name| name == language);
        let room = if is_judger { SOURCE_BYTES_MAX } else { source_room(&version.definition) };
        self.skipped.clone_from(&version.definition.skipped_solutions);
        for (index, solution) in version.definition.solutions.iter().enumerate() {
            let program = &solution.program;
            let source = sources::text(session, program).await?;
            let names_pypy = source.lines().next().is_some_and(|line| line.starts_with("#!") && line.contains("pypy"));
            let language = match program.language.as_str() {
                "python" if command.pypy == Some(true) || (names_pypy && works("pypy")) => "pypy",
                other => other,
            };
            let is_measured = self.time_rule.is_some() && solution.bounds_time_limit();
            let stage = if is_measured { Stage::Measure } else { Stage::Solutions };
            // The judger finds standard and class itself, as for a contestant's source.
            let options = if is_judger { LanguageOptions::new() } else { program.options.clone() };
            let entry = Entry { label: solution.label, options, ..Entry::new(stage, index, &solution.path, language) };
            let request = entry.request(version.id, source);
            let bytes = if is_judger { request.source.len() } else { request.source_bytes() };
            let path = solution.path.clone();
            let is_optional = BuiltInLanguage::named(language).is_some_and(|built_in| built_in.is_optional);
            let is_for_grading = requester == Requester::Grading;
            // A trial in any other language would wait until the operator has installed it.
            let must_work = is_optional || (is_for_grading && !sandboxes.is_empty());
            if !self.site.is_taken(&version.definition, language) {
                self.skipped.push(SkippedSolution { path, reason: format!("the problem does not take {language}") });
            } else if bytes > room {
                let reason = format!("a request for this problem has room for only {room} bytes of source");
                self.skipped.push(SkippedSolution { path, reason });
            } else if must_work && !works(language) {
                self.skipped.push(SkippedSolution { path, reason: format!("no sandbox has the language {language}") });
            } else if is_for_grading && entry.label != Label::Accepted {
                self.skipped.push(SkippedSolution { path, reason: NOT_A_MODEL.to_owned() });
            } else {
                self.entries.push(entry);
            }
        }
        Ok(())
    }
}
