//! The programs that a verification judges, and what became of each. It is stored as JSON.

use std::collections::BTreeMap;

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use judge_relay_judging::languages::BuiltInLanguage;
use judge_relay_judging::problem::stored::{LanguageOptions, StoredRequest};
use judge_relay_judging::problem::{Definition, Label, SkippedSolution, Solution, TimeRule};
use judge_relay_judging::site_languages::SiteLanguages;
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::controller::report::SystemStatus;
use judge_relay_protocol::heng::request::of_problem::source_room;
use judge_relay_store::delivery::controller;
use judge_relay_store::problems::verifications::VerificationRow;
use judge_relay_store::problems::{self, Version, languages};
use serde::{Deserialize, Serialize};

use super::trials::Ending;
use super::{StartVerification, checker, programs, time_limit};
use crate::delivery::languages::LanguageNames;
use crate::problems::sources;
use crate::problems::support::{self, Support};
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
    /// The uploader has asked not to try the problem's own programs. Only an upload that asks the same resumes this.
    #[serde(default)]
    pub skips_programs: bool,
    /// See [`Requester::Grading`].
    #[serde(default)]
    pub is_for_grading: bool,
    /// No case was found in which an empty output is obviously wrong.
    #[serde(default)]
    pub has_blank_answers: bool,
}

/// The programs of a stage are judged by the same rules, once the earlier stages have ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The interactor and the checker are compiled.
    Compile,
    /// Each driver gets a model solution or an empty submission, so that the judger checks its syntax.
    Driver,
    /// The accepted solutions get the longest time limit, so that one can be derived.
    Measure,
    Solutions,
    /// The checker gets the jury's answer of the first case.
    Answer,
    /// The checker gets an empty output for each case, up to the first whose answer is not empty.
    EmptyOutput,
}

impl Stage {
    pub const fn judges_solutions(self) -> bool {
        matches!(self, Stage::Measure | Stage::Solutions)
    }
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
    /// The version is a candidate. Its solutions must pass with the time limit that submissions will get.
    Upload {
        skips_trial: bool,
    },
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

    /// The solution that it submits. With one, no missing declaration can hide a syntax error in a compiled driver.
    pub fn solution<'a>(&self, definition: &'a Definition) -> Option<&'a Solution> {
        let is_model = |one: &&Solution| one.label == Label::Accepted && one.program.language == self.language;
        match self.stage {
            Stage::Measure | Stage::Solutions => definition.solutions.get(self.index),
            Stage::Driver if !checker::is_script(&self.language) => definition.solutions.iter().find(is_model),
            Stage::Compile | Stage::Driver | Stage::Answer | Stage::EmptyOutput => None,
        }
    }

    /// The program of the problem that it tries, for a message.
    pub fn subject(&self) -> String {
        match self.stage {
            Stage::Driver => format!("the driver for {}", self.language),
            Stage::Answer | Stage::EmptyOutput => "the checker".to_owned(),
            Stage::Compile | Stage::Measure | Stage::Solutions => format!("the {}", self.path),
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
        let skips_programs = requester == Requester::Upload { skips_trial: true };
        let mut plan = Plan { lane: lane.to_owned(), site, skips_programs, ..Plan::default() };
        let is_checker_only = command.checker_only == Some(true);
        if !is_checker_only {
            if !matches!(requester, Requester::Upload { .. }) {
                plan.time_rule = time_limit::rule(version, command.derive_time_limit == Some(true));
            }
            plan.add_solutions(session, version, command, requester).await?;
        }
        if !skips_programs && programs::has_programs(&version.definition) {
            plan.add_programs(session, version, is_checker_only, requester).await?;
        }
        plan.entries.sort_by_key(|entry| (entry.stage, entry.label != Label::Accepted));
        plan.skip_missing_languages(session).await?;
        Ok(plan)
    }

    async fn add_programs(
        &mut self,
        session: Session<'_>,
        version: &Version,
        is_checker_only: bool,
        requester: Requester,
    ) -> Outcome<()> {
        let obstacle = support::obstacle_to_trial(session).await?;
        // Any judge that runs the solutions can also give the checker an output.
        if !is_checker_only || obstacle.is_none() {
            checker::plan_answer(session, version, self).await?;
            checker::plan_empty_output(session, version, self).await?;
        }
        let is_tried = session.store(problems::is_tried(session.pool, version.id)).await?;
        match obstacle {
            _ if !is_checker_only && (is_tried || requester == Requester::Grading) => {}
            None => checker::plan_compilation(version, self),
            Some(warning) if is_checker_only || requester != Requester::Operator => self.warnings.push(warning),
            Some(_) => {}
        }
        Ok(())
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

    /// Drops the programs that have no verdict and can't get one, because the judge lacks their language.
    pub async fn skip_missing_languages(&mut self, session: Session<'_>) -> Outcome<()> {
        let report = session.store(controller::report(session.pool)).await?.unwrap_or_default();
        let is_hopeless = |entry: &mut Entry| {
            let has_verdict = entry.ending.as_ref().is_some_and(|ending| ending.trial.verdict.is_some());
            !has_verdict && entry.open_trial().is_none() && is_missing(&entry.language, &report, self.is_for_grading)
        };
        for entry in self.entries.extract_if(.., is_hopeless) {
            let reason = format!("no sandbox has the language {}", entry.language);
            let warning = format!("{} was not tried: {reason}", entry.subject());
            if entry.stage.judges_solutions() {
                self.skipped.push(SkippedSolution { path: entry.path, reason });
            } else if !self.warnings.contains(&warning) {
                self.warnings.push(warning);
            }
        }
        Ok(())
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
        self.is_for_grading = requester == Requester::Grading;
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
            if !self.site.is_taken(&version.definition, language) {
                self.skipped.push(SkippedSolution { path, reason: format!("the problem does not take {language}") });
            } else if bytes > room {
                let reason = format!("a request for this problem has room for only {room} bytes of source");
                self.skipped.push(SkippedSolution { path, reason });
            } else if self.is_for_grading && entry.label != Label::Accepted {
                self.skipped.push(SkippedSolution { path, reason: NOT_A_MODEL.to_owned() });
            } else {
                self.entries.push(entry);
            }
        }
        Ok(())
    }
}

/// A language that's still being tested isn't missing, unless a class is waiting.
fn is_missing(language: &str, report: &SystemStatus, is_for_grading: bool) -> bool {
    let sandboxes = report.sandboxes.as_deref().unwrap_or_default();
    if sandboxes.is_empty() {
        // Only a judger reports its languages.
        return BuiltInLanguage::named(language).is_some_and(|built_in| built_in.is_optional);
    }
    let works = sandboxes.iter().flat_map(|sandbox| &sandbox.languages).any(|name| name == language);
    let has_failed = sandboxes.iter().flat_map(|sandbox| &sandbox.failed_languages).any(|one| one.language == language);
    !works && (is_for_grading || has_failed || LanguageNames::of(report.clone()).flaw(language).is_some())
}
