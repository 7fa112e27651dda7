//! Runs one step of a job in a sandbox. A step changes nothing in its job, so its future may be dropped at any time.
//!
//! The rarer parts are boxed, because every case would otherwise copy a future as large as the largest of them.
//!
//! JobScheduler aborts a step when the job is canceled, when the sandbox dies or when another job needs the slot.

use std::collections::BTreeSet;
use std::rc::Rc;

use anyhow::{Context, anyhow};
use judge_relay_judging::job::result::{CaseResult, CheckerFailure, CompilerResult, Explanation, Kind};
use judge_relay_judging::problem::COMPILE_MS;
use judge_relay_judging::problem::graders::{Grade, Question};

use super::Runner;
use super::cases::{CaseRun, ERROR_OUTPUT_BYTES, NeedsDrainedPipes};
use super::compiler::{Compilation, Compiled, Executable, Sources};
use super::confirmation::{Check, Conditions, Decision, Evidence, PassedCheck, Run, Symptom, decide};
use super::grader::GraderFailure;
use super::progress::CaseContext;
use super::shared_folders;
use crate::content::Content;
use crate::job::{AdmittedJob, AdmittedProgram, Role};
use crate::metrics::Counter;
use crate::sandbox::Descriptor::{Discard, Empty};
use crate::sandbox::local::IdleSandboxes;
use crate::sandbox::{End, SandboxError};
use crate::test_data::{Archive, TestData, normalised};

/// The room that a store must have left after a run. It exceeds the messages, which the sandbox has deleted by then.
const ROOM_AFTER_RUN: usize = 2 * ERROR_OUTPUT_BYTES;
/// The same after a compiler, which deletes a program that it could not write.
const ROOM_AFTER_COMPILER: usize = 4 << 20;
const NOT_EXECUTABLE: &str = "the compiler made a file that cannot be executed; the source must be a main program";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// Empties the cache of a sandbox that had no room for the job.
    MakeRoom,
    Download,
    Compile(Role),
    Case(usize),
    /// Runs the problem's grader for one folder, after so many earlier ones.
    Grade(usize),
}

/// A step, with all that it needs to know of its job.
pub struct Task {
    pub(super) step: Step,
    pub(super) job: Rc<AdmittedJob>,
    pub(super) runner: Rc<Runner>,
    pub(super) conditions: Conditions,
    /// The job's runs that did not count.
    pub(super) repeated: Vec<Run>,
    pub(super) archive: Option<Rc<Archive>>,
    /// In the order of [`AdmittedJob::programs`].
    pub(super) programs: Vec<Rc<Compiled>>,
    pub(super) context: CaseContext,
    /// For [`Step::Grade`].
    pub(super) question: Option<Question>,
    pub(super) idle_sandboxes: Rc<IdleSandboxes>,
}

/// What a step has produced. It may not count yet.
pub enum Output {
    RoomMade,
    Downloaded(Rc<Archive>),
    Compiled { role: Role, compilation: Compilation, run: Run },
    Judged { index: usize, case: Box<JudgedCase> },
    Graded { grade: Result<Grade, Box<GraderFailure>>, run: Run },
}

pub struct JudgedCase {
    pub(super) result: CaseResult,
    pub(super) explanation: Option<Explanation>,
    pub(super) checker_failure: Option<CheckerFailure>,
    pub(super) syntax_error: Option<CompilerResult>,
    pub(super) run: Run,
    /// How the user's program ended, if it started.
    end: Option<End>,
}

impl JudgedCase {
    fn unexplained(result: CaseResult, run: Run, end: Option<End>) -> JudgedCase {
        JudgedCase { result, explanation: None, checker_failure: None, syntax_error: None, run, end }
    }
}

impl Output {
    pub fn evidence_mut(&mut self) -> Option<&mut Evidence> {
        match self {
            Output::RoomMade | Output::Downloaded(_) => None,
            Output::Compiled { run, .. } | Output::Graded { run, .. } => Some(&mut run.evidence),
            Output::Judged { case, .. } => Some(&mut case.run.evidence),
        }
    }

    /// Whether the step has used up its time, has compiled for unusually long, has left a manager waiting, or will need
    /// a whole sandbox.
    pub fn is_slow(&self) -> bool {
        let (end, run) = match self {
            Output::RoomMade | Output::Downloaded(_) | Output::Graded { .. } => return false,
            Output::Compiled { role: Role::User, compilation, .. } if compilation.cpu_ms > u64::from(COMPILE_MS) => {
                return true;
            }
            Output::Compiled { compilation, run, .. } => (compilation.result.as_ref().err().copied(), run),
            Output::Judged { case, .. } => (case.end, &case.run),
        };
        let is_costly = matches!(run.symptom, Some(Symptom::Killed { .. } | Symptom::MemoryShare | Symptom::EarlyExit));
        run.is_time_out || is_costly || matches!(end, Some(End::CpuLimit | End::WallLimit))
    }
}

/// Why a step has no output.
#[derive(Debug, thiserror::Error)]
pub enum StepError {
    #[error(transparent)]
    Sandbox(SandboxError),
    /// The known good program of a language fails in this sandbox.
    #[error("{language} has stopped working: {reason}")]
    Language { language: String, reason: String },
    /// The job or its files are at fault.
    #[error("{0:#}")]
    Job(anyhow::Error),
}

impl From<SandboxError> for StepError {
    fn from(error: SandboxError) -> StepError {
        match error {
            SandboxError::Unfit(_) => StepError::Job(error.into()),
            error => StepError::Sandbox(error),
        }
    }
}

impl From<anyhow::Error> for StepError {
    /// An error of the judger's own disk is not the job's fault.
    fn from(error: anyhow::Error) -> StepError {
        match error.downcast_ref().and_then(SandboxError::of_work_folder) {
            Some(error) => StepError::Sandbox(error),
            None => StepError::Job(error),
        }
    }
}

impl Task {
    pub async fn run(self, data: &TestData) -> Result<Output, StepError> {
        match self.step {
            Step::MakeRoom => {
                // If the store is full even now, no job is to blame.
                Box::pin(self.runner.make_room()).await.map_err(|error| SandboxError::Failed(error.to_string()))?;
                Ok(Output::RoomMade)
            }
            Step::Download => {
                let file = self.job.spec.data.as_ref().context("the job has no data")?;
                Ok(Output::Downloaded(Box::pin(data.archive(file, &self.job.reader)).await.context("data")?))
            }
            Step::Compile(role) => Box::pin(self.compile(role, data)).await,
            Step::Case(index) => Ok(Output::Judged { index, case: Box::new(self.judge_case(index, data).await?) }),
            Step::Grade(_) => Box::pin(self.grade()).await,
        }
    }

    async fn grade(&self) -> Result<Output, StepError> {
        let (program, compiled) =
            self.job.grader.as_deref().zip(self.programs.last()).context("the job has no grader")?;
        let question = self.question.as_ref().context("the grader has nothing to grade")?;
        let grader = Executable::new(program, Rc::clone(compiled));
        let (grade, symptom) = grader.grade(&self.runner, question, self.conditions.extra_time).await?;
        let is_out_of_memory = grade.as_ref().is_err_and(|failure| failure.kind == Kind::SystemMemoryLimitExceed);
        Ok(Output::Graded { grade, run: Run { is_out_of_memory, ..self.with_evidence(symptom).await? } })
    }

    async fn compile(&self, role: Role, data: &TestData) -> Result<Output, StepError> {
        let program = self.job.programs().find(|program| program.role == role).context("the job lacks a program")?;
        let source = data.file(&program.spec.source, &self.job.reader).await;
        let source = source.with_context(|| format!("judge.{}.source", role.field()))?;
        let may_be_kept = role == Role::User && self.runner.sandbox.protects_files();
        let tenant = may_be_kept.then(|| self.job.spec.origin.tenant.clone());
        let named_files = self.job.spec.named_files.clone();
        let mut sources =
            Sources { own: source, included: Vec::new(), named_files, tenant, rejudged_at: self.job.rejudged_at };
        for (path, file) in program.spec.included.iter().flat_map(|included| &included.files) {
            let content = data.file(file, &self.job.reader).await.with_context(|| format!("included file {path}"))?;
            sources.included.push((path.clone(), content));
        }
        let compilation = self.runner.compile(program, &sources, self.conditions.extra_time).await?;
        let is_out_of_memory = matches!(compilation.result, Err(End::MemoryLimit));
        let run = Run { is_out_of_memory, ..self.with_evidence(compilation.symptom).await? };
        if matches!(compilation.result, Err(End::Exited(_))) && decide(&run, &self.repeated) == Decision::Count {
            self.runner.check_driver_syntax(program, &sources, &compilation, self.conditions.extra_time).await?;
            self.runner.check_libraries(program, &sources).await?;
        }
        Ok(Output::Compiled { role, compilation, run })
    }

    async fn judge_case(&self, index: usize, data: &TestData) -> Result<JudgedCase, StepError> {
        let case = &self.job.spec.cases[index];
        let input = self.file(&case.input, data).await?;
        let answer = match &case.answer {
            Some(name) => Some(self.file(name, data).await?),
            None => None,
        };
        let case_run = CaseRun {
            job: &self.job,
            spec: case,
            runner: &self.runner,
            user: Executable::new(&self.job.user, Rc::clone(&self.programs[0])),
            programs: &self.programs,
            input,
            answer,
            conditions: self.conditions,
            repeated: &self.repeated,
            context: &self.context,
            idle_sandboxes: Some(&self.idle_sandboxes),
            later_pass: None,
        };
        let outcome = match case_run.run().await {
            Err(error) if is_not_executable(&error) => {
                return Box::pin(self.judge_not_executable(&case_run.user)).await;
            }
            outcome => outcome?,
        };
        let mut outcome = match outcome {
            Ok(outcome) => outcome,
            Err(NeedsDrainedPipes { end }) => {
                let run = Run { needs_drained_pipes: true, ..self.with_evidence(None).await? };
                let result = CaseResult { kind: Kind::Unjudged, ..CaseResult::default() };
                return Ok(JudgedCase::unexplained(result, run, Some(end)));
            }
        };
        if let Some(ruling) = shared_folders::ruling(&case_run, &outcome).await? {
            outcome.ruling = ruling;
        }
        let kind = outcome.ruling.kind;
        // The output still exists during the check, so a store that it has filled is still full.
        let mut run = self.with_evidence(outcome.symptom.filter(|_| self.context.can_change_result(kind))).await?;
        run.is_time_out = matches!(kind, Kind::TimeLimitExceeded | Kind::SystemTimeLimitExceed);
        run.is_out_of_memory = matches!(kind, Kind::MemoryLimitExceeded | Kind::SystemMemoryLimitExceed);
        if outcome.run.end == End::Exited(0) && outcome.symptom.is_none() {
            self.runner.recent_programs.borrow_mut().confirm(&case_run.user.compiled.file);
        }
        let explanation = if self.context.is_explained(kind) {
            Some(Box::pin(case_run.explain(index, &outcome)).await?)
        } else {
            None
        };
        let checker_failure = case_run.checker_failure(index, &outcome).await?;
        // A syntax error already fails the first case, and only a problem's driver can catch it.
        let may_be_syntax = match outcome.run.end {
            End::Exited(0) => kind != Kind::Accepted && case_run.user.program.spec.included.is_some(),
            end => matches!(end, End::Exited(_)),
        };
        let checks_syntax = index == 0 && may_be_syntax && decide(&run, &self.repeated) == Decision::Count;
        let mut syntax_error = None;
        if checks_syntax {
            if let Err(error) = Box::pin(case_run.user.check_driver(&self.runner, &outcome.run)).await {
                // A broken interpreter refuses every driver.
                Box::pin(self.runner.check_languages(self.job.programs(), false)).await?;
                return Err(error);
            }
            syntax_error = Box::pin(case_run.user.syntax_error(&self.runner, &outcome.run)).await;
        }
        let end = Some(outcome.run.end);
        Ok(JudgedCase { result: outcome.result(), explanation, checker_failure, syntax_error, run, end })
    }

    /// The sandbox does not say which of the case's programs it could not execute, so the user's is started by itself.
    async fn judge_not_executable(&self, user: &Executable<'_>) -> Result<JudgedCase, StepError> {
        let kind = Kind::RuntimeError;
        let run = self.with_evidence(self.context.can_change_result(kind).then_some(Symptom::Error)).await?;
        match self.runner.run([user.command(vec![Empty, Discard, Discard], self.conditions.extra_time)]).await {
            Err(error) if is_not_executable(&error) => {
                let result = CaseResult { kind, message: NOT_EXECUTABLE.to_owned(), ..CaseResult::default() };
                Ok(JudgedCase::unexplained(result, run, None))
            }
            Err(error) => Err(error.into()),
            Ok(_) => Err(StepError::Job(anyhow!("for the checker or interactor, {NOT_EXECUTABLE}"))),
        }
    }

    async fn file(&self, name: &str, data: &TestData) -> anyhow::Result<Content> {
        match self.job.spec.files.get(name) {
            Some(file) => {
                Box::pin(data.file(file, &self.job.reader)).await.with_context(|| format!("dynamic file {name}"))
            }
            None => (self.archive.as_ref().and_then(|archive| archive.get(&normalised(name)).cloned()))
                .with_context(|| format!("a case names the file {name}, which is neither in data nor in dynamicFiles")),
        }
    }

    /// Describes the run that has just ended, after the check of the sandbox that its symptom calls for.
    async fn with_evidence(&self, symptom: Option<Symptom>) -> Result<Run, StepError> {
        let mut run = Run {
            step: self.step,
            sandbox: self.runner.name.clone(),
            conditions: self.conditions,
            symptom,
            is_time_out: false,
            is_out_of_memory: false,
            needs_drained_pipes: false,
            evidence: Evidence::default(),
        };
        if let Decision::Check(check) = decide(&run, &self.repeated) {
            let checked = Box::pin(self.check_sandbox(check)).await;
            run.evidence.check = Some(checked.inspect_err(|_| Counter::UnconfirmedFailures.count(&run.sandbox))?);
        }
        Ok(run)
    }

    async fn check_sandbox(&self, check: Check) -> Result<PassedCheck, StepError> {
        let is_compiler = matches!(self.step, Step::Compile(_));
        // This upload takes no turn on the network, because a fault that ends before the check goes unnoticed.
        self.runner.check_room(if is_compiler { ROOM_AFTER_COMPILER } else { ROOM_AFTER_RUN }).await?;
        let mut passed = PassedCheck::default();
        match check {
            Check::Room => return Ok(passed),
            Check::Languages => {}
            Check::Speed => passed.slowdown = self.runner.measure_slowdown().await?,
            Check::Memory(bytes) => self.runner.check_memory(bytes).await?,
        }
        let involved = self.job.programs().filter(|program| !is_compiler || self.step == Step::Compile(program.role));
        self.runner.check_languages(involved, is_compiler).await?;
        Ok(passed)
    }
}

impl Runner {
    /// Runs the known good program once in each language of these programs.
    async fn check_languages(
        &self,
        programs: impl Iterator<Item = &AdmittedProgram>,
        compiles_anew: bool,
    ) -> Result<(), StepError> {
        let mut checked = BTreeSet::new();
        for language in programs.map(|program| &program.recipe.language) {
            if checked.insert(&language.name)
                && let Err(reason) = self.run_known_good(language, compiles_anew).await?
            {
                return Err(StepError::Language { language: language.name.clone(), reason });
            }
        }
        Ok(())
    }
}

/// Only `ENOEXEC` is about the file's content. A host can cause all other errors of a start.
fn is_not_executable(error: &SandboxError) -> bool {
    matches!(error, SandboxError::NotStarted(reason) if reason.to_lowercase().contains("exec format error"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_of(step: Step, symptom: Option<Symptom>) -> Run {
        Run {
            step,
            sandbox: String::new(),
            conditions: Conditions::default(),
            symptom,
            is_time_out: false,
            is_out_of_memory: false,
            needs_drained_pipes: false,
            evidence: Evidence::default(),
        }
    }

    #[test]
    fn leaving_a_manager_waiting_makes_the_user_slow() {
        for (symptom, is_slow) in [(None, false), (Some(Symptom::EarlyExit), true)] {
            let case = JudgedCase::unexplained(CaseResult::default(), run_of(Step::Case(0), symptom), None);
            assert_eq!(Output::Judged { index: 0, case: Box::new(case) }.is_slow(), is_slow);
        }
    }

    #[test]
    fn a_long_compilation_makes_its_user_slow() {
        for (role, cpu_ms, is_slow) in
            [(Role::User, 30_000, false), (Role::User, 30_001, true), (Role::Checker, 30_001, false)]
        {
            let result = Err(End::Exited(1));
            let compilation =
                Compilation { result, report: None, symptom: None, hints: Vec::new(), own_files: Vec::new(), cpu_ms };
            let run = run_of(Step::Compile(role), None);
            assert_eq!(Output::Compiled { role, compilation, run }.is_slow(), is_slow);
        }
    }
}
