//! What a submitter sees of a compiler's message.

use judge_relay_judging::job::Program;
use judge_relay_judging::job::hints::ReportedHint;
use judge_relay_judging::job::result::is_error_line;

use super::cut;
use crate::sandbox::LOG_PART_BYTES;

pub const BYTES_MAX: usize = 10 << 10;

/// Puts the hints before the message, and cuts both to the length that the job allows.
pub fn with_hints(hints: &[ReportedHint], message: &str, program: &Program) -> String {
    let lines: String = hints.iter().map(ReportedHint::line).collect();
    cut(&(lines + message), program.message_bytes.min(BYTES_MAX)).to_owned()
}

/// gcc and clang end a warning with its flag, also if it has become an error.
pub fn has_warning(message: &str) -> bool {
    message.contains(" [-W")
}

/// Leaves out the warnings before the first error if they take more than half of a message that must be cut.
pub fn with_error_in_view(message: &str, program: &Program) -> String {
    let room = program.message_bytes.min(BYTES_MAX);
    let start: usize = message.split_inclusive('\n').take_while(|line| !is_error_line(line)).map(str::len).sum();
    let (before, errors) = message.split_at(start);
    if message.len() > room && start > room / 2 && has_warning(before) && !errors.is_empty() {
        format!("Note: the warnings before the first error are left out.\n{errors}")
    } else {
        message.to_owned()
    }
}

/// Keeps the warnings about the submitter's files, because those about a driver quote its lines, which may be secret. A warning
/// begins with the path of its file, and its further lines are indented.
pub fn only_about(is_own: impl Fn(&str) -> bool, message: &str) -> String {
    let mut kept = String::new();
    let mut is_about_file = false;
    // A long message may lack its middle, and so the beginning of a warning.
    for line in cut(message, LOG_PART_BYTES).split_inclusive('\n') {
        if !line.starts_with(char::is_whitespace) {
            is_about_file = line.split_once(':').is_some_and(|(path, _)| is_own(path.trim_start_matches("./")));
        }
        if is_about_file {
            kept += line;
        }
    }
    kept
}
