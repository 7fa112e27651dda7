//! The rules that turn the end of a command, or an output, into the kind of a case.

use judge_relay_protocol::problem::icpc::Comparison;

use crate::report::{Kind, cut};
use crate::sandbox::{End, Outcome};

/// How much of each output of a checker or interactor is its message.
pub const MESSAGE_BYTES: usize = 1024;
/// testlib's exit code for an error of the jury.
const FAIL: i32 = 3;

/// A kind with its message.
pub type Ruling = (Kind, String);

/// For a compiler that made no program.
pub fn of_compiler(end: End) -> Kind {
    match end {
        End::OutputLimit => Kind::CompileFileLimitExceed,
        End::TimeLimit => Kind::CompileTimeLimitExceeded,
        End::MemoryLimit => Kind::CompileMemoryLimitExceed,
        End::Exited(_) | End::Signalled(_) => Kind::CompileError,
    }
}

/// `None` if the user's program ended well.
pub fn of_user(end: End) -> Option<Ruling> {
    let kind = match end {
        End::Exited(0) => return None,
        End::OutputLimit => Kind::OutpuLimitExceeded,
        End::TimeLimit => Kind::TimeLimitExceeded,
        End::MemoryLimit => Kind::MemoryLimitExceeded,
        End::Exited(_) | End::Signalled(_) => return Some((Kind::RuntimeError, format!("the program {end}"))),
    };
    Some((kind, String::new()))
}

/// For a checker or interactor.
pub fn of_checker(outcome: &Outcome) -> Ruling {
    let message: String = outcome.messages.iter().map(|message| cut(message, MESSAGE_BYTES).trim()).collect();
    let begins = |word: &str| message.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
    match outcome.end {
        End::Exited(0) if begins("ok") || begins("ac") => (Kind::Accepted, message),
        End::Exited(2) if begins("pe") => (Kind::PresentationError, message),
        End::Exited(code @ 0..=8) if code != FAIL => (Kind::WrongAnswer, message),
        end => of_failed_checker(end, &message),
    }
}

/// For a checker or interactor that has not ruled.
pub fn of_failed_checker(end: End, message: &str) -> Ruling {
    let failure = match end {
        End::OutputLimit => Kind::SystemOutpuLimitExceeded,
        End::TimeLimit => Kind::SystemTimeLimitExceed,
        End::MemoryLimit => Kind::SystemMemoryLimitExceed,
        End::Exited(_) | End::Signalled(_) => Kind::SystemRuntimeError,
    };
    (failure, format!("the checker or interactor {end}. {message}").trim_end().to_owned())
}

/// Blanks at the end of a line and empty lines at the end do not count. Other blanks make a presentation error.
pub fn by_comparison(output: &[u8], expected: &[u8]) -> Ruling {
    // Trims blanks and line feeds: a vertical tab is no ASCII whitespace to Rust.
    let (output, expected) = (output.trim_ascii_end(), expected.trim_ascii_end());
    let (kind, message) = if output == expected || lines(output).eq(lines(expected)) {
        (Kind::Accepted, "AC")
    } else if without_blanks(output).eq(without_blanks(expected)) {
        (Kind::PresentationError, "PE")
    } else {
        (Kind::WrongAnswer, "WA")
    };
    (kind, message.to_owned())
}

pub fn by_icpc_comparison(comparison: Comparison, output: &[u8], expected: &[u8]) -> Ruling {
    let (kind, message) =
        if comparison.accepts(output, expected) { (Kind::Accepted, "AC") } else { (Kind::WrongAnswer, "WA") };
    (kind, message.to_owned())
}

fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end)
}

fn without_blanks(text: &[u8]) -> impl Iterator<Item = &u8> {
    text.iter().filter(|byte| **byte == b'\n' || !byte.is_ascii_whitespace())
}
