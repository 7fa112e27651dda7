//! The controller's names for the result of a case.
//!
//! Some are misspelt on the wire. The correct spelling is taken too, in case a judger or a later version uses it.

use super::super::super::Verdict;

/// The meaning of a case's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Accepted,
    /// The user's program or source is at fault.
    User(Verdict),
    /// The judge failed, did not run the case, or said something we do not know.
    System,
}

/// The names are case-sensitive.
pub(super) fn kind_of(word: &str) -> Kind {
    let verdict = match word {
        "Accepted" => return Kind::Accepted,
        "WrongAnswer" => Verdict::WrongAnswer,
        "PresentationError" => Verdict::PresentationError,
        "TimeLimitExceeded" => Verdict::TimeLimitExceeded,
        "MemoryLimitExceeded" => Verdict::MemoryLimitExceeded,
        "OutpuLimitExceeded" | "OutputLimitExceeded" => Verdict::OutputLimitExceeded,
        "RuntimeError" => Verdict::RuntimeError,
        "CompileError" => Verdict::CompileError,
        "CompileTimeLimitExceeded" => Verdict::CompileTimeLimitExceeded,
        "CompileMemoryLimitExceed" | "CompileMemoryLimitExceeded" => Verdict::CompileMemoryLimitExceeded,
        "CompileFileLimitExceed" | "CompileFileLimitExceeded" => Verdict::CompileFileLimitExceeded,
        // The SystemError variants, Unjudged, and any future value.
        _ => return Kind::System,
    };
    Kind::User(verdict)
}

/// Did the problem's checker or interactor fail? A failure of the judger itself is a plain `SystemError`.
pub(super) fn is_of_checker(word: &str) -> bool {
    word.starts_with("System") && word != "SystemError" && !is_unsupported(word)
}

/// Does the program need something that the sandbox can't give it? Only our own judger reports this.
pub(super) fn is_unsupported(word: &str) -> bool {
    word == "SystemUnsupported"
}

/// The verdict of a case with this result; `None` if it was not run or the judge failed.
pub fn case_verdict(word: &str) -> Option<Verdict> {
    match kind_of(word) {
        Kind::Accepted => Some(Verdict::Accepted),
        Kind::User(verdict) => Some(verdict),
        Kind::System => None,
    }
}
