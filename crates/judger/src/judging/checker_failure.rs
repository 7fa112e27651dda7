//! Collects what an operator needs to mend a checker, interactor or driver that has failed.
//!
//! Its texts can quote secret cases. So they are no part of the case's message, which reaches clients and events.

use std::time::Duration;

use judge_relay_judging::job::result::{
    CheckerFailure, EXCERPT_BYTES, Excerpt, FAILURE_EXCERPT_BYTES, FailedCheck, Kind, ProblemProgram,
};
use judge_relay_judging::problem::Convention;

use super::cases::{CaseOutcome, CaseRun};
use super::explanation::{LOOKAHEAD, end_of, readable};
use super::icpc;
use super::modes::dialogue::Dialogue;
use super::rulings::MESSAGE_BYTES;
use crate::job::{AdmittedProgram, CaseMode, Role};
use crate::sandbox::Descriptor::{Discard, Log, Peer};
use crate::sandbox::{Command, End, File, Outcome, SandboxError};

/// The file that gets a copy of a program's side of a dialogue.
const COPY: &str = "judge-relay-copy";

/// A fault of the included files, which would fail every submission.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct BrokenDriver {
    /// It does not quote the files, which may be secret.
    pub message: String,
    /// It may quote them.
    pub compiler_message: String,
}

impl BrokenDriver {
    pub fn of_syntax(path: &str, language: &str, compiler_message: String) -> BrokenDriver {
        let message = format!(
            "the problem's file {path} has a syntax error in {language}; correct it, and upload the problem again"
        );
        BrokenDriver { message, compiler_message }
    }

    pub fn for_operators(&self) -> CheckerFailure {
        CheckerFailure::of_source(ProblemProgram::Driver, self.message.clone(), self.compiler_message.clone())
    }
}

/// What a checker or interactor has written before it failed.
pub struct FailedJury {
    role: Role,
    end: End,
    output: Excerpt,
    error_output: Excerpt,
    /// Whether the sandbox has kept only the beginning of the error output.
    lacks_end: bool,
}

impl FailedJury {
    pub fn of(program: &AdmittedProgram, outcome: &Outcome) -> FailedJury {
        let text = |number: usize| outcome.messages.get(number).map_or("", String::as_str);
        let is_icpc = program.convention == Convention::Icpc;
        let (output, errors) = match program.role {
            _ if is_icpc => (text(1), text(0)),
            Role::Interactor => ("", text(0)),
            _ => (text(0), text(1)),
        };
        FailedJury {
            role: program.role,
            end: outcome.end,
            // A text that fills all that the sandbox keeps may have been cut.
            output: readable(output.as_bytes(), MESSAGE_BYTES - 1),
            error_output: end_of(errors, FAILURE_EXCERPT_BYTES),
            lacks_end: is_icpc && errors.len() >= icpc::ERROR_BYTES,
        }
    }
}

pub fn program_of(role: Role) -> ProblemProgram {
    match role {
        Role::User | Role::Checker => ProblemProgram::Checker,
        Role::Interactor => ProblemProgram::Interactor,
        Role::Manager => ProblemProgram::Manager,
        Role::Grader => ProblemProgram::Grader,
    }
}

impl CaseRun<'_> {
    /// `None` if no checker or interactor has failed, or if an earlier case already shows such a failure.
    pub async fn checker_failure(
        &self,
        index: usize,
        outcome: &CaseOutcome,
    ) -> Result<Option<CheckerFailure>, SandboxError> {
        let ruling = &outcome.ruling;
        let Some(first) = ruling.failed_jury.as_deref().filter(|_| !self.context.has_occurred(ruling.kind)) else {
            return Ok(None);
        };
        // A further run only finds the cause. It changes no result, and counts only if it ends in the same way.
        let repeated = match (first.role, &self.job.mode) {
            (Role::Checker, CaseMode::Alone | CaseMode::Dialogue(_)) if first.lacks_end => {
                Box::pin(self.repeat_check(outcome)).await
            }
            (Role::Interactor, CaseMode::Dialogue(interactor))
                if first.lacks_end || ruling.kind == Kind::SystemRuntimeError =>
            {
                Box::pin(self.repeat_dialogue(interactor)).await
            }
            (_, CaseMode::Alone | CaseMode::Dialogue(_) | CaseMode::Managed { .. } | CaseMode::Passes { .. }) => None,
        };
        let repeated = repeated.filter(|repeated| repeated.jury.end == first.end);
        let jury = repeated.as_ref().map_or(first, |repeated| &repeated.jury);
        let copy = repeated.as_ref().and_then(|repeated| repeated.copy.as_ref());
        let mut case = FailedCheck {
            number: index + 1,
            name: self.job.spec.cases[index].name.clone(),
            input: readable(&self.input.beginning(EXCERPT_BYTES + LOOKAHEAD)?, EXCERPT_BYTES),
            expected: self.expected()?,
            output: None,
            checker_output: jury.output.clone(),
            lacks_ruling: ruling.is_missing,
        };
        if let Some(output) = copy.or(outcome.output.as_ref()) {
            let beginning = self.runner.sandbox.get(output, (FAILURE_EXCERPT_BYTES + LOOKAHEAD) as u64).await?;
            case.output = Some(readable(&beginning.bytes, FAILURE_EXCERPT_BYTES));
        }
        Ok(Some(CheckerFailure {
            program: program_of(jury.role),
            message: ruling.message.clone(),
            error_output: jury.error_output.clone(),
            case: Some(case),
        }))
    }

    /// A dialogue is not recorded, because that would slow every exchange.
    async fn repeat_dialogue(&self, interactor: &AdmittedProgram) -> Option<RepeatedRun> {
        let dialogue = Dialogue::prepare(self, interactor).await.ok()?;
        let user = self.user.command(vec![Peer, Peer, Discard], self.conditions.extra_time);
        let user = Command { kept_file: Some(COPY), ..user.inside_script(&format!(r#""$@" | tee {COPY}"#)) };
        let command = with_whole_log(dialogue.interactor_command());
        let [run, jury] = dialogue.talk_with(user, command, Duration::MAX).await.ok()?;
        Some(RepeatedRun { jury: FailedJury::of(interactor, &jury), copy: run.kept_file })
    }

    async fn repeat_check(&self, outcome: &CaseOutcome) -> Option<RepeatedRun> {
        let checker = self.executable(self.job.output_check.checker()?);
        let output = outcome.output.as_ref()?;
        let input = self.runner.upload(&self.input).await.ok()?;
        let answer = self.upload_answer().await.ok()?;
        let command = with_whole_log(self.checker_command(&checker, &input, output, &answer));
        let [jury] = self.runner.run([command]).await.ok()?;
        Some(RepeatedRun { jury: FailedJury::of(checker.program, &jury), copy: None })
    }
}

struct RepeatedRun {
    jury: FailedJury,
    /// What the user's program has said to the interactor.
    copy: Option<File>,
}

/// An ICPC validator normally has no log, because a long one costs a further run in go-judge.
fn with_whole_log(mut jury: Command<'_>) -> Command<'_> {
    jury.descriptors[2] = Log;
    jury
}
