//! The rules that turn the end of a command into the kind of a case.

use judge_relay_judging::job::Defaults;
use judge_relay_judging::job::result::{Difference, Kind};
use judge_relay_judging::problem::Convention;
use judge_relay_judging::problem::credit::{Credit, Reported, Scale};

use super::checker_failure::FailedJury;
use super::confirmation::Symptom;
use super::modes::passes::NextPass;
use super::testlib::{self, OK, WRONG_ANSWER, WRONG_FORMAT};
use super::{cms, cut, heng, icpc};
use crate::job::{AdmittedProgram, Role};
use crate::sandbox::{End, Outcome};

/// How much of each output of a checker or interactor is its message.
pub const MESSAGE_BYTES: usize = 1024;
/// How the message of a failure begins.
const JURY: &str = "the checker or interactor";
const UNCAUGHT_EXCEPTION: &str = "had an uncaught exception. If a malformed output can cause that, catch the exception \
    and reject the output.";
/// What Python's `input()` raises in an interactor if the program has ended without replying.
const MISSING_REPLY: &str = "\nEOFError: EOF when reading a line";

pub struct Ruling {
    pub kind: Kind,
    pub message: String,
    /// What an ICPC validator wrote for the submitter.
    pub team_message: String,
    /// Where a comparison has failed.
    pub difference: Option<Difference>,
    /// What the case earns although it is not accepted.
    pub part: Credit,
    /// What the validator has given an accepted case, for a grader.
    pub number: Option<f64>,
    /// Set if the validator accepts this pass, and asks for another.
    pub next_pass: Option<NextPass>,
    /// How many passes led to this ruling, in a multi-pass problem.
    pub passes: Option<u32>,
    /// Set if a checker or interactor has failed.
    pub failed_jury: Option<Box<FailedJury>>,
    /// The checker or interactor has exited with 0, but without a ruling.
    pub is_missing: bool,
}

impl Ruling {
    pub fn new(kind: Kind, message: impl Into<String>) -> Ruling {
        let message = message.into();
        Ruling {
            kind,
            message,
            team_message: String::new(),
            difference: None,
            part: Credit::Nothing,
            number: None,
            next_pass: None,
            passes: None,
            failed_jury: None,
            is_missing: false,
        }
    }
}

/// Whether the judger, the checker or the interactor failed.
pub fn is_judge_failure(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::SystemError
            | Kind::SystemUnsupported
            | Kind::SystemTimeLimitExceed
            | Kind::SystemMemoryLimitExceed
            | Kind::SystemOutpuLimitExceeded
            | Kind::SystemRuntimeError
            | Kind::SystemCompileError
    )
}

/// For a compiler that made no program.
pub fn of_compiler(end: End) -> Kind {
    match end {
        End::OutputLimit => Kind::CompileFileLimitExceed,
        End::CpuLimit | End::WallLimit => Kind::CompileTimeLimitExceeded,
        End::MemoryLimit => Kind::CompileMemoryLimitExceed,
        End::Exited(_) | End::Signalled(_) => Kind::CompileError,
    }
}

/// `None` if the user's program ended well. The message reaches clients, so it never quotes the program's output.
pub fn of_user(program: &AdmittedProgram, run: &Outcome) -> Option<Ruling> {
    let language = &program.recipe.language;
    // The long form goes by measured memory, but .NET aborts at the limit of its heap before that shows an excess.
    let reads_errors = program.spec.defaults != Defaults::Heng || is_dotnet_abort(program, run.end);
    let is_out_of_memory = || reads_errors && language.is_out_of_memory(&run.error_output.text);
    Some(match run.end {
        End::Exited(0) => return None,
        End::OutputLimit => Ruling::new(Kind::OutpuLimitExceeded, ""),
        End::CpuLimit => Ruling::new(Kind::TimeLimitExceeded, ""),
        End::WallLimit => {
            Ruling::new(Kind::TimeLimitExceeded, "the program exceeded its wall time; it may sleep or wait for input")
        }
        End::MemoryLimit => Ruling::new(Kind::MemoryLimitExceeded, ""),
        _ if is_out_of_memory() => Ruling::new(Kind::MemoryLimitExceeded, "the program ran out of memory"),
        end => Ruling::new(Kind::RuntimeError, crash_message(end)),
    })
}

/// Adds the meaning and the usual causes of a common signal.
fn crash_message(end: End) -> String {
    let meaning = match end {
        End::Signalled(libc::SIGSEGV | libc::SIGBUS) => {
            "invalid memory access; check array indexes, pointers and the depth of recursion"
        }
        End::Signalled(libc::SIGFPE) => "arithmetic error; check for a division or remainder by zero",
        End::Signalled(libc::SIGABRT) => {
            "aborted; check for a failed assertion, an uncaught exception, a wrong free or a write outside an array"
        }
        End::Signalled(libc::SIGILL | libc::SIGTRAP) => {
            "illegal instruction; check for a missing return, a null pointer or a division by zero"
        }
        End::Signalled(libc::SIGKILL) => "killed; check how much memory it uses",
        End::Signalled(libc::SIGPIPE) => "it wrote to a pipe that was closed",
        _ => return format!("the program {end}"),
    };
    format!("the program {end}: {meaning}")
}

/// For a checker or interactor. The message of a failure quotes nothing that it has written.
pub fn of_jury(program: &AdmittedProgram, outcome: &Outcome, scale: Scale) -> Ruling {
    let ruling = by_convention(program, outcome, scale);
    if !is_judge_failure(ruling.kind) {
        return ruling;
    }
    let message = match program.role {
        Role::Manager => ruling.message.replacen(JURY, "the manager", 1),
        Role::User | Role::Checker | Role::Interactor | Role::Grader => ruling.message,
    };
    Ruling { message, failed_jury: Some(Box::new(FailedJury::of(program, outcome))), ..ruling }
}

fn by_convention(program: &AdmittedProgram, outcome: &Outcome, scale: Scale) -> Ruling {
    if cannot_start(program, outcome) {
        return Ruling::new(Kind::SystemRuntimeError, format!("{JURY} cannot start"));
    }
    let message: String = outcome.messages.iter().map(|message| cut(message, MESSAGE_BYTES).trim()).collect();
    let end = outcome.end;
    let is_uploaded = program.spec.defaults != Defaults::Heng;
    match program.convention {
        Convention::Heng | Convention::Testlib if cms::is_from_its_testlib(end, outcome) => {
            of_failed_jury(end, cms::WRONG_CONVENTION)
        }
        Convention::Heng | Convention::Testlib if is_uploaded && has_thrown(program, outcome) => {
            Ruling::new(Kind::SystemRuntimeError, format!("{JURY} {UNCAUGHT_EXCEPTION}"))
        }
        Convention::Heng if is_uploaded && end == End::Exited(OK) && message.is_empty() => {
            of_failed_jury(end, heng::SILENT_EXIT)
        }
        Convention::Heng if program.whole_words => heng::by_first_word(end, &outcome.messages, message),
        Convention::Heng => heng::by_first_letters(end, message),
        Convention::Testlib => testlib::ruling(end, error_output(outcome), message, scale),
        Convention::Icpc => icpc::ruling(program, outcome, scale),
        Convention::Cms => {
            let output = outcome.messages.first().map_or("", String::as_str);
            cms::ruling(end, output, error_output(outcome), scale)
        }
    }
}

/// A shell reports a signal as 128 plus its number.
fn is_dotnet_abort(program: &AdmittedProgram, end: End) -> bool {
    let aborts = [End::Signalled(libc::SIGABRT), End::Exited(128 + libc::SIGABRT)];
    program.recipe.language.name == "csharp" && aborts.contains(&end)
}

/// Whether an exception has given a checker or interactor an exit code that looks like a ruling. That code is 1 in most
/// languages, 2 in Go, and 0 if the exception only ended a thread.
fn has_thrown(program: &AdmittedProgram, outcome: &Outcome) -> bool {
    let errors = error_output(outcome);
    let lacks_reply = program.role == Role::Interactor && errors.contains(MISSING_REPLY);
    matches!(outcome.end, End::Exited(OK..=WRONG_FORMAT)) && program.recipe.language.has_thrown(errors) && !lacks_reply
}

/// An interpreter that cannot load a checker exits with 1, which would otherwise mean a wrong answer.
pub fn cannot_start(program: &AdmittedProgram, outcome: &Outcome) -> bool {
    outcome.end == End::Exited(WRONG_ANSWER) && program.recipe.language.cannot_start(error_output(outcome))
}

/// How the installation could have made a checker or interactor reject, or fail.
pub fn symptom_of_jury(program: &AdmittedProgram, outcome: &Outcome) -> Option<Symptom> {
    let is_silent = outcome.messages.iter().all(String::is_empty);
    match (program.convention, outcome.end) {
        // These conventions accept only with a message.
        (Convention::Heng | Convention::Cms, End::Exited(OK)) if is_silent => Some(Symptom::CutOutput),
        (Convention::Icpc, icpc::ACCEPTED | icpc::REJECTED) => None,
        _ => Symptom::of_end(outcome),
    }
}

pub fn error_output(outcome: &Outcome) -> &str {
    outcome.messages.last().map_or("", String::as_str)
}

/// For a checker or interactor that has reported a number.
pub fn of_number(reported: Reported, scale: Scale, message: &str) -> Ruling {
    let after = |start: String| format!("{start}. {message}").trim_end().to_owned();
    let partly = |part, amount| Ruling { part, ..Ruling::new(Kind::WrongAnswer, after(amount)) };
    match scale.credit(reported) {
        Ok(Credit::Whole) => Ruling::new(Kind::Accepted, message),
        Ok(Credit::Nothing) => Ruling::new(Kind::WrongAnswer, message),
        Ok(part @ Credit::Fraction(fraction)) => partly(part, format!("{} % of the points", (fraction * 100.0) as f32)),
        Ok(part @ Credit::Points(points)) => partly(part, format!("{points} of {} points", scale.worth)),
        Err(fault) => Ruling::new(Kind::SystemRuntimeError, format!("{JURY} {fault}")),
    }
}

/// For a checker or interactor that has not ruled. `rule` says what it must do, and may be empty.
pub fn of_failed_jury(end: End, rule: &'static str) -> Ruling {
    let ruling = Ruling::new(kind_of_failure(end), format!("{JURY} {end}. {rule}").trim_end());
    Ruling { is_missing: end == End::Exited(OK), ..ruling }
}

/// For a checker or interactor that says that it has failed. Those of Hydro and the IOI still exit with 0.
pub fn of_reported_failure(end: End) -> Ruling {
    Ruling { is_missing: false, ..of_failed_jury(end, "It reports a failure of its own.") }
}

/// For a program of the problem that has ended so, without a result.
pub fn kind_of_failure(end: End) -> Kind {
    match end {
        End::OutputLimit => Kind::SystemOutpuLimitExceeded,
        End::CpuLimit | End::WallLimit => Kind::SystemTimeLimitExceed,
        End::MemoryLimit => Kind::SystemMemoryLimitExceed,
        End::Exited(_) | End::Signalled(_) => Kind::SystemRuntimeError,
    }
}
