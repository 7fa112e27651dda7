//! What a submitter sees of a compiler's message.

use judge_relay_protocol::job::Program;

use super::cut;

pub const BYTES_MAX: usize = 10 << 10;

/// Puts a note before the message, and cuts both to the length that the job allows.
pub fn with_note(note: &str, message: &str, program: &Program) -> String {
    cut(&format!("{note}{message}"), program.message_bytes.min(BYTES_MAX)).to_owned()
}

/// Keeps the warnings about one file, because those about a driver quote its lines, which may be secret. A warning
/// begins with the path of its file, and its further lines are indented.
pub fn only_about(file: &str, message: &str) -> String {
    let mut kept = String::new();
    let mut is_about_file = false;
    // A long message may lack its middle, and so the beginning of a warning.
    for line in cut(message, BYTES_MAX).split_inclusive('\n') {
        if !line.starts_with(char::is_whitespace) {
            is_about_file = line.split_once(':').is_some_and(|(path, _)| path.trim_start_matches("./") == file);
        }
        if is_about_file {
            kept += line;
        }
    }
    kept
}
