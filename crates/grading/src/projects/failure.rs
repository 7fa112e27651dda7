//! What the judge's report tells of a failed try. It can quote a secret case, so it is only for the teacher.

use judge_relay_judging::job::hints::ReportedHint;
use judge_relay_judging::job::result::is_error_line;
use regex::Regex;

use crate::download::paths::file_name;

const CHARACTERS_MAX: usize = 120;
/// With these words, a compiler says that a further source may help.
const MISSING_SOURCE: [&str; 4] = ["undefined reference", "No such file", "cannot find symbol", "does not exist"];
/// Captures the file or module that Python, Node.js, Java or C has not found.
const MISSING_FILE: &str = r"(?mx) No\ module\ named\ '([^'.]+)
    | Cannot\ find\ (?:module|package)\ '([./][^']+|[^'/]+)
    | [Nn]o\ such\ file\ or\ directory(?::|,\ \w+)\ '([^']+)'
    | (?:FileNotFound|NoSuchFile)Exception:\ (.+?) (?:\ \(|$)
    | ([^\s:]+):\ No\ such\ file";
/// Captures a package that javac has not found. A misspelt name such as `system.out` has neither dots nor an import.
const MISSING_PACKAGE: &str = r"package (\w+\.\S+) does not exist|package (\w+) does not exist\s+import\b";
/// Captures the name whose definition the linker or javac has not found.
const MISSING_SYMBOL: &str = r"undefined reference to `(?:[^(']*[: ])?(\w+)|symbol:\s+\w+ (\w+)";
/// Captures a panic of Rust, whose message is on the next line, or of Go.
const PANIC: &str =
    r"(?m)^thread '.*' (?:\(\d+\) )?(panicked at .*(?:\n.+)?|has overflowed its stack)|^((?:panic|fatal error): .*)";

#[derive(Clone, Default)]
pub struct Failure {
    pub compile_message: String,
    /// Of the first failed case.
    pub error_output: String,
    pub hints: Vec<ReportedHint>,
}

impl Failure {
    fn compile_error(&self) -> Option<&str> {
        error_line(&self.compile_message)
    }

    pub(super) fn lacks_source(&self) -> bool {
        names_missing_source(&self.compile_message)
    }

    /// Whether javac misses a package that is not Java's own.
    pub(super) fn lacks_package(&self) -> bool {
        self.compile_error().is_some_and(|line| line.ends_with(" does not exist"))
            && captured(MISSING_PACKAGE, &self.compile_message).is_some_and(|package| !package.starts_with("java."))
    }

    /// The name of a file or module, in lower case.
    pub(super) fn missing_name(&self) -> Option<String> {
        let path =
            captured(MISSING_FILE, &self.error_output).or_else(|| captured(MISSING_FILE, &self.compile_message))?;
        Some(file_name(path).to_lowercase())
    }

    pub(super) fn missing_symbol(&self) -> Option<&str> {
        captured(MISSING_SYMBOL, &self.compile_message)
    }
}

fn names_missing_source(compile_message: &str) -> bool {
    MISSING_SOURCE.iter().any(|words| compile_message.contains(words))
}

fn captured<'a>(pattern: &str, text: &'a str) -> Option<&'a str> {
    Some(Regex::new(pattern).ok()?.captures(text)?.iter().skip(1).flatten().next()?.as_str())
}

/// A compiler's first error, a panic, or a runtime's last exception. Most lines that quote the source are indented.
pub(super) fn error_line(text: &str) -> Option<&str> {
    let names_exception =
        |line: &&str| !line.starts_with(char::is_whitespace) && (line.contains("Error") || line.contains("Exception"));
    let may_have_panicked = ["panic", "fatal error", "overflowed"].iter().any(|word| text.contains(word));
    let panic = may_have_panicked.then(|| captured(PANIC, text)).flatten();
    panic.or_else(|| text.lines().find(|line| is_error_line(line))).or_else(|| text.lines().rfind(names_exception))
}

pub(super) fn first_sentence(text: &str) -> String {
    shortened(text.split(". ").next().unwrap_or_default().trim_end_matches('.'))
}

pub(super) fn shortened(line: &str) -> String {
    let line = line.trim().replace('\n', " ");
    line.char_indices().nth(CHARACTERS_MAX).map_or_else(|| line.clone(), |(end, _)| format!("{}...", &line[..end]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failure(compile_message: &str, error_output: &str) -> Failure {
        Failure {
            compile_message: compile_message.to_owned(),
            error_output: error_output.to_owned(),
            hints: Vec::new(),
        }
    }

    #[test]
    fn a_panic_is_named() {
        for (output, error) in [
            (
                "\nthread 'main' (7) panicked at a.rs:5:2:\nParseIntError\nnote: run",
                "panicked at a.rs:5:2: ParseIntError",
            ),
            ("thread 'main' has overflowed its stack\nfatal runtime error", "has overflowed its stack"),
            ("panic: runtime error: index out of range\n\ngoroutine 1", "panic: runtime error: index out of range"),
            ("don't panic: fine\nKeyError: 1", "KeyError: 1"),
        ] {
            assert_eq!(error_line(output).map(shortened).as_deref(), Some(error));
        }
    }

    #[test]
    fn a_missing_file_is_named() {
        for output in [
            "ModuleNotFoundError: No module named 'Lib.part'",
            "FileNotFoundError: [Errno 2] No such file or directory: 'data/lib'",
            "Error: ENOENT: no such file or directory, open 'lib'",
            "Error: Cannot find module './lib'",
            "Error: Cannot find module 'lib/part'",
            "java.io.FileNotFoundException: my data/lib (No such file or directory)",
            "a.c:1:10: fatal error: lib: No such file or directory",
        ] {
            assert_eq!(failure("", output).missing_name().as_deref(), Some("lib"), "{output}");
        }
    }
}
