//! Judges a job in one sandbox: get the data, compile, and run the cases.
//!
//! All that a job has achieved is in its [`Progress`]. So the future of [`judge`] may be dropped at any time, and the
//! job continues later, in any sandbox, with its first unfinished case.

mod cases;
mod comparison;
mod compiler;
mod confirmation;
mod dialogue;
mod explanation;
mod headers;
mod icpc;
mod idle_slots;
mod known_good;
mod parallel;
mod progress;
mod rulings;
mod runner;

use std::cell::RefCell;
use std::rc::Rc;

use anyhow::{Context, anyhow};
use cases::CaseRun;
use compiler::{Compiled, Executable};
use confirmation::{Doubt, Step};
use judge_relay_protocol::job::result::{CaseResult, Explanation, Finish, Kind};
pub use progress::{Progress, deciding_kind, system_error};
pub use runner::Runner;

use crate::content::Content;
use crate::job::{AdmittedJob, AdmittedProgram, Role};
use crate::sandbox::SandboxError;
use crate::test_data::{Archive, TestData, normalised};

/// Why a job leaves its slot without a result.
#[derive(Debug, thiserror::Error)]
pub enum Stop {
    /// The sandbox is at fault.
    #[error(transparent)]
    Sandbox(#[from] SandboxError),
    /// The known good program of a language fails in this sandbox.
    #[error("{language} has stopped working: {reason}")]
    Language { language: String, reason: String },
    /// A failure counts only if it happens again.
    #[error("a run must be repeated")]
    Repeat { prefers_other_sandbox: bool },
    /// The job or its files are at fault.
    #[error("{0:#}")]
    Job(anyhow::Error),
}

impl From<anyhow::Error> for Stop {
    /// An error of the judger's own disk is not the job's fault.
    fn from(error: anyhow::Error) -> Stop {
        match error.downcast_ref().and_then(SandboxError::of_work_folder) {
            Some(error) => Stop::Sandbox(error),
            None => Stop::Job(error),
        }
    }
}

/// One stay of a job in a slot.
pub struct Judging<'a> {
    pub job: &'a AdmittedJob,
    pub runner: &'a Runner,
    pub data: &'a TestData,
    pub progress: &'a RefCell<Progress>,
}

/// The result of one run of a case, in which no lasting fault of the sandbox had a part.
struct JudgedCase {
    result: CaseResult,
    explanation: Option<Explanation>,
    doubt: Option<Doubt>,
}

/// Awaits `compiled` before the cases. Lost files and full stores are repaired here, as far as that is possible.
pub async fn judge(judging: Judging<'_>, compiled: impl AsyncFn()) -> Result<Finish, Stop> {
    let Judging { runner, data, progress, .. } = judging;
    loop {
        let error = match judging.go_on(&compiled).await {
            Err(Stop::Sandbox(error)) => error,
            other => return other,
        };
        progress.borrow_mut().forget_programs();
        if matches!(error, SandboxError::WorkFileGone | SandboxError::WorkDiskFull) {
            data.forget_files();
        }
        let needs_room = match error {
            SandboxError::Failed(_) | SandboxError::NotStarted(_) => return Err(error.into()),
            SandboxError::TooLarge(_) => return Err(Stop::Job(error.into())),
            SandboxError::FileGone | SandboxError::WorkFileGone => false,
            SandboxError::NoRoom(_) | SandboxError::WorkDiskFull => true,
        };
        log::warn!("sandbox {}: {error}. The judger empties its cache and tries again", runner.name);
        if needs_room {
            runner.make_room().await?;
        } else {
            runner.forget_files();
        }
        if !progress.borrow_mut().may_try_again() {
            return Err(Stop::Job(error.into()));
        }
        if needs_room {
            progress.borrow_mut().doubts.runs_alone = true;
            progress.borrow_mut().doubts.runs_one_by_one = true;
            progress.borrow_mut().lacks_room_in = Some(runner.name.clone());
            return Err(Stop::Repeat { prefers_other_sandbox: true });
        }
    }
}

impl Judging<'_> {
    async fn go_on(&self, compiled: &impl AsyncFn()) -> Result<Finish, Stop> {
        let Judging { job, runner, data, progress } = *self;
        let archive = match &job.spec.data {
            Some(file) => Some(data.archive(file, &job.reader).await.context("data")?),
            None => None,
        };
        let mut executables = Vec::new();
        for program in job.programs() {
            match self.compile(program).await? {
                Ok(compiled) => executables.push(Executable::new(program, compiled)),
                Err(kind) => return Ok(progress.borrow().finish(&job.spec, kind, &runner.name)),
            }
        }
        compiled().await;
        self.judge_cases(&executables, archive.as_deref()).await?;
        Ok(progress.borrow().finish(&job.spec, Kind::Unjudged, &runner.name))
    }

    /// The inner error is the kind of all cases of a job whose program does not compile.
    async fn compile(&self, program: &AdmittedProgram) -> Result<Result<Rc<Compiled>, Kind>, Stop> {
        let Judging { job, runner, data, progress } = *self;
        if let Some(compiled) = progress.borrow().program(&runner.name, program.role) {
            return Ok(Ok(compiled));
        }
        let source = data.file(&program.spec.source, &job.reader).await;
        let source = source.with_context(|| format!("judge.{}.source", program.role.field()))?;
        let allowance = progress.borrow().doubts.allowance;
        let runs_alone = progress.borrow().doubts.runs_alone;
        let _turn = runner.turn(runs_alone).await;
        let compilation = runner.compile(program, &source, allowance).await?;
        self.rule_out_lasting_fault(Step::Compile(program.role), compilation.doubt).await?;
        self.confirm(Step::Compile(program.role), compilation.doubt).await?;

        let mut progress = progress.borrow_mut();
        progress.add_compilation(&runner.name, program.role, &compilation);
        match compilation.result {
            Ok(compiled) => Ok(Ok(compiled)),
            Err(_) if progress.cases_done() > 0 => Err(Stop::Job(anyhow!(
                "a program that has compiled before does not compile in {}; give all sandboxes the same compilers",
                runner.name
            ))),
            Err(end) if program.role == Role::User => Ok(Err(rulings::of_compiler(end))),
            Err(_) => Ok(Err(Kind::SystemCompileError)),
        }
    }

    /// Earlier cases may still run. Their results can make the doubt and the explanation needless, but never needed.
    async fn judge_case(
        &self,
        index: usize,
        executables: &[Executable<'_>],
        archive: Option<&Archive>,
    ) -> Result<JudgedCase, Stop> {
        let Judging { job, runner, progress, .. } = *self;
        let case = &job.spec.cases[index];
        let input = self.file(&case.input, archive).await?;
        let answer = match &case.answer {
            Some(name) => Some(self.file(name, archive).await?),
            None => None,
        };
        let with_role = |role| executables.iter().find(|executable| executable.program.role == role);
        let run = CaseRun {
            job,
            runner,
            user: &executables[0],
            interactor: with_role(Role::Interactor),
            checker: with_role(Role::Checker),
            input,
            answer,
            allowance: progress.borrow().doubts.allowance,
            needs_error_end: progress.borrow().is_explained(&job.spec, index, Kind::RuntimeError),
        };
        let runs_alone = progress.borrow().doubts.runs_alone;
        let _turn = runner.turn(runs_alone).await;
        let trial = run.run().await?;
        let doubt = trial.doubt.filter(|_| progress.borrow().can_change_result(&job.spec, index, trial.ruling.kind));
        self.rule_out_lasting_fault(Step::Case(index), doubt).await?;

        let is_explained = progress.borrow().is_explained(&job.spec, index, trial.ruling.kind);
        let explanation = if is_explained { Some(run.explain(index, &trial).await?) } else { None };
        Ok(JudgedCase { result: trial.result(), explanation, doubt })
    }

    async fn file(&self, name: &str, archive: Option<&Archive>) -> anyhow::Result<Content> {
        match self.job.spec.files.get(name) {
            Some(file) => self.data.file(file, &self.job.reader).await.with_context(|| format!("dynamic file {name}")),
            None => (archive.and_then(|archive| archive.get(&normalised(name)).cloned()))
                .with_context(|| format!("a case names the file {name}, which is neither in data nor in dynamicFiles")),
        }
    }
}

/// At most the first `bytes` of a text.
fn cut(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}
