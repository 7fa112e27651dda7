//! Says in one line why a program has earned nothing, so that the teacher sees a zero that may be unfair.

use judge_relay_protocol::job::result::is_error_line;

const CHARACTERS_MAX: usize = 120;

/// The parts of the judge's report that can tell the cause.
#[derive(Default)]
pub struct Failure<'a> {
    pub verdict: &'a str,
    pub case_verdicts: Vec<&'a str>,
    pub compile_message: &'a str,
    /// Of the first failed case.
    pub error_output: &'a str,
    /// The judge's message for the first case.
    pub case_message: Option<&'a str>,
}

impl Failure<'_> {
    pub fn cause(&self) -> String {
        let in_words = self.verdict.replace('_', " ");
        let (what, detail) = match self.verdict {
            "compile_error" => {
                let first = self.compile_message.lines().find(|line| !line.trim().is_empty());
                ("did not compile", error_line(self.compile_message).or(first))
            }
            "runtime_error" => {
                let cases = &self.case_verdicts;
                let is_always = !cases.is_empty() && cases.iter().all(|case| *case == self.verdict);
                let what = if is_always { "crashed in every case" } else { "crashed" };
                (what, error_line(self.error_output).or(self.case_message))
            }
            _ => (in_words.as_str(), None),
        };
        detail.map_or_else(|| what.to_owned(), |detail| format!("{what}: {}", shortened(detail.trim())))
    }
}

/// A compiler's first error, or a runtime's last exception. Both indent most lines that quote the source.
fn error_line(text: &str) -> Option<&str> {
    let names_exception =
        |line: &&str| !line.starts_with(char::is_whitespace) && (line.contains("Error") || line.contains("Exception"));
    text.lines().find(|line| is_error_line(line)).or_else(|| text.lines().rfind(names_exception))
}

fn shortened(line: &str) -> String {
    line.char_indices().nth(CHARACTERS_MAX).map_or_else(|| line.to_owned(), |(end, _)| format!("{}...", &line[..end]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_with_the_error_is_chosen() {
        let compiled = |compile_message| Failure { verdict: "compile_error", compile_message, ..Failure::default() };
        let crashed = |error_output, last_case| Failure {
            verdict: "runtime_error",
            case_verdicts: vec!["runtime_error", last_case],
            error_output,
            case_message: Some("SIGSEGV"),
            ..Failure::default()
        };
        for (failure, cause) in [
            (compiled("a.c: In main:\na.c:1: error: one\na.c:2: error: two"), "did not compile: a.c:1: error: one"),
            (compiled("\nno main\nat all"), "did not compile: no main"),
            (compiled(""), "did not compile"),
            (crashed("a.js:1\nError: x\n  at Error.f\nNode.js", "runtime_error"), "crashed in every case: Error: x"),
            (crashed("", "not_run"), "crashed: SIGSEGV"),
            (Failure { verdict: "time_limit_exceeded", ..Failure::default() }, "time limit exceeded"),
        ] {
            assert_eq!(failure.cause(), cause);
        }
    }

    #[test]
    fn a_long_line_is_cut() {
        let longest = "ä".repeat(CHARACTERS_MAX);
        assert_eq!(shortened(&longest), longest);
        assert_eq!(shortened(&format!("{longest}ä")), format!("{longest}..."));
    }
}
