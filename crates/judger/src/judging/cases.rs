//! One run of a case, with what all [modes](super::modes) share.

use std::rc::Rc;

use judge_relay_judging::job::Case;
use judge_relay_judging::job::result::{CaseResult, ExceededLimit, Kind};
use judge_relay_judging::problem::Convention;

use super::Runner;
use super::compiler::{Compiled, Executable};
use super::confirmation::{Conditions, Run, Symptom};
use super::modes::dialogue::Dialogue;
use super::modes::passes::{self, LaterPass};
use super::modes::{alone, managed};
use super::progress::CaseContext;
use super::rulings::{self, Ruling};
use crate::content::Content;
use crate::job::{AdmittedJob, AdmittedProgram, CaseMode};
use crate::sandbox::local::IdleSandboxes;
use crate::sandbox::{End, File, Outcome, SandboxError};

/// The names of the files that a checker or interactor gets as arguments.
pub const INPUT: &str = "case.input";
pub const ANSWER: &str = "case.answer";
/// How much of the program's error output is collected. It has room for the 1,024 frames below Java's
/// `StackOverflowError`, and for the 256 KiB that the local sandbox keeps from both ends of a longer output.
pub const ERROR_OUTPUT_BYTES: usize = 257 << 10;
/// A store with this much more room than a checker's log took has not cut that log.
const ROOM_BEYOND_LOG: usize = 16 << 10;

/// Everything that one run of a case needs.
#[derive(Clone)]
pub struct CaseRun<'a> {
    pub job: &'a AdmittedJob,
    pub spec: &'a Case,
    pub runner: &'a Runner,
    pub user: Executable<'a>,
    /// In the order of [`AdmittedJob::programs`].
    pub programs: &'a [Rc<Compiled>],
    pub input: Content,
    pub answer: Option<Content>,
    pub conditions: Conditions,
    /// The job's runs that did not count.
    pub repeated: &'a [Run],
    pub context: &'a CaseContext,
    /// Only for the user's program.
    pub idle_sandboxes: Option<&'a IdleSandboxes>,
    /// `None` in the first pass.
    pub later_pass: Option<LaterPass>,
}

/// The result of one run of a case, before it is confirmed.
pub struct CaseOutcome {
    /// Of the user's program.
    pub run: Outcome,
    /// The program's output, or the file that its interactor has written.
    pub output: Option<File>,
    pub ruling: Ruling,
    pub symptom: Option<Symptom>,
}

/// A dialogue over direct pipes that has not ended well.
pub struct NeedsDrainedPipes {
    /// Of the user's program.
    pub end: End,
}

impl CaseOutcome {
    /// Forgets what the program has written, if that may quote a secret and the submitter would see it.
    pub fn hide_output(&mut self, case: &Case) {
        if case.is_public {
            self.output = None;
            self.run.error_output = Default::default();
        }
    }

    pub fn result(&self) -> CaseResult {
        let limit = match self.ruling.kind {
            Kind::TimeLimitExceeded if self.run.end == End::WallLimit => Some(ExceededLimit::WallTime),
            Kind::TimeLimitExceeded => Some(ExceededLimit::CpuTime),
            Kind::MemoryLimitExceeded => Some(ExceededLimit::Memory),
            Kind::OutpuLimitExceeded => Some(ExceededLimit::Output),
            _ => None,
        };
        CaseResult {
            kind: self.ruling.kind,
            time: self.run.milliseconds(),
            wall_time: self.run.wall.as_micros().div_ceil(1000) as u64,
            memory: self.run.memory,
            limit,
            message: self.ruling.message.clone(),
            part: self.ruling.part,
            number: self.ruling.number,
            passes: self.ruling.passes,
            team_message: self.ruling.team_message.clone(),
            ..CaseResult::default()
        }
    }
}

impl<'a> CaseRun<'a> {
    pub async fn run(&self) -> Result<Result<CaseOutcome, NeedsDrainedPipes>, SandboxError> {
        match &self.job.mode {
            CaseMode::Alone => alone::run(self).await.map(Ok),
            CaseMode::Dialogue(interactor) => {
                Box::pin(async { Dialogue::prepare(self, interactor).await?.run().await }).await
            }
            CaseMode::Managed { manager, processes } => Box::pin(managed::run(self, manager, *processes)).await.map(Ok),
            CaseMode::Passes { interactor, most } => Box::pin(passes::run(self, interactor.as_deref(), *most)).await,
        }
    }

    /// One of the job's programs, as it is compiled in this sandbox.
    pub fn executable(&self, program: &'a AdmittedProgram) -> Executable<'a> {
        let place = self.job.programs().take_while(|other| other.role != program.role).count();
        Executable::new(program, Rc::clone(&self.programs[place]))
    }

    /// The input of the present pass.
    pub async fn upload_input(&self) -> Result<Rc<File>, SandboxError> {
        match &self.later_pass {
            Some(pass) => Ok(Rc::clone(&pass.input)),
            None => self.runner.upload(&self.input).await,
        }
    }

    /// An empty file stands for a missing answer.
    pub async fn upload_answer(&self) -> Result<Rc<File>, SandboxError> {
        self.runner.upload(self.answer.as_ref().unwrap_or(&String::new().into())).await
    }

    /// The ruling of a checker or interactor.
    pub async fn ruling_of(&self, jury: &Executable<'_>, outcome: &mut Outcome) -> Result<Ruling, SandboxError> {
        let mut ruling = rulings::of_jury(jury.program, outcome, self.context.scale);
        if let Some(next) = &mut ruling.next_pass {
            next.feedback = outcome.kept_file.take();
        }
        // Only the message tells testlib's `_pc(0)` from an acceptance, and a full store loses it without an error.
        let log_bytes = rulings::error_output(outcome).len();
        let may_be_cut = Symptom::of_size(log_bytes as u64).is_some();
        if jury.program.convention == Convention::Testlib && ruling.kind == Kind::Accepted && may_be_cut {
            self.runner.check_room(log_bytes + ROOM_BEYOND_LOG).await?;
        }
        Ok(ruling)
    }
}
