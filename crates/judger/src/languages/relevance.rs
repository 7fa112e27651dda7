//! Decides whether following a hint could have changed a result. The source only shows that a mistake is possible.

use judge_relay_judging::job::result::{CaseResult, Explanation, Kind};

use super::Hint;

const PROMPT_ENDS: [char; 5] = [':', '?', '>', '：', '？'];
/// With these words, GCC and Clang say that an `#include` has found nothing.
const MISSING_HEADER: [&str; 2] = ["No such file or directory", "file not found"];

/// What a job has shown of a program.
pub struct Observed<'a> {
    pub cases: &'a [CaseResult],
    /// Only a few cases have one, and a job may have none.
    pub explanations: &'a [Explanation],
    pub compile_message: &'a str,
    /// The program's output then isn't in the explanations.
    pub is_interactive: bool,
}

impl Hint {
    pub fn may_help(&self, observed: &Observed<'_>) -> bool {
        match self {
            Hint::Prompt => observed.may_be_prompts_fault(),
            // The type of `main` only affects the exit code.
            Hint::MainWithoutInt => observed.has_case(is_crash, |case| case.signal.is_none()),
            Hint::MissingReader(name) => {
                observed.has_case(is_crash, |case| case.error_output.text.contains(&format!("{name} is not defined")))
            }
            Hint::Toolchain { is_about_output: true, .. } => observed.has(is_wrong_output),
            Hint::Toolchain { .. } => observed.has(|kind| is_failed_run(kind) || is_failed_compilation(kind)),
            // A single word leaves nothing to lose, although a second reader can still crash at the end of the input.
            Hint::SeveralReaders => {
                observed.has(|kind| is_failed_run(kind) && !is_wrong_output(kind))
                    || observed.has_case(is_wrong_output, |case| observed.may_have_several(case, char::is_whitespace))
            }
            Hint::LostLines => observed.has_case(is_failed_run, |case| observed.may_have_several(case, |c| c == '\n')),
            Hint::Include(_) => {
                observed.has(|kind| kind == Kind::CompileError)
                    && MISSING_HEADER.iter().any(|words| observed.compile_message.contains(words))
            }
            Hint::Path(_) | Hint::WorkingFolder(_) => observed.has(is_failed_run),
            // The problem's tests may have passed only because they called the submission's class.
            Hint::HiddenClass { .. } => true,
            // These say what the judger did, which matters for any result.
            Hint::FilesLeftOut(_)
            | Hint::MainRenamed
            | Hint::PackageIgnored
            | Hint::MacroUndefined
            | Hint::CompilerTimeout { .. } => true,
        }
    }
}

impl Observed<'_> {
    fn has(&self, is_kind: impl Fn(Kind) -> bool) -> bool {
        self.cases.iter().any(|case| is_kind(case.kind))
    }

    fn explained(&self, is_kind: fn(Kind) -> bool) -> Vec<&Explanation> {
        self.explanations.iter().filter(|one| is_kind(self.cases[one.case - 1].kind)).collect()
    }

    /// Whether a case of this kind fits. One without an explanation might.
    fn has_case(&self, is_kind: fn(Kind) -> bool, fits: impl Fn(&Explanation) -> bool) -> bool {
        let explained = self.explained(is_kind);
        explained.len() < self.cases.iter().filter(|case| is_kind(case.kind)).count() || explained.into_iter().any(fits)
    }

    /// Whether the program's input may have several parts with this separator.
    fn may_have_several(&self, Explanation { input, .. }: &Explanation, is_separator: fn(char) -> bool) -> bool {
        let text = input.text.strip_suffix('\n').unwrap_or(&input.text).trim_end_matches('\r');
        self.is_interactive || input.truncated || text.contains(is_separator)
    }

    /// An unwanted prompt spoils every case, so a few explained ones stand for all.
    fn may_be_prompts_fault(&self) -> bool {
        if self.has(|kind| kind == Kind::Accepted) || !self.has(is_wrong_output) {
            return false;
        }
        let explained = self.explained(is_wrong_output);
        let outputs = Vec::from_iter(explained.iter().filter_map(|case| Some((*case, &case.output.as_ref()?.text))));
        if self.is_interactive || outputs.is_empty() {
            return true;
        }
        // The hint's absence confirms a whole prompt, so a program mustn't single out a case by crashing in the others.
        if matches!(outputs[..], [(only, _)] if only.case > 1) {
            return false;
        }
        let is_demanded = first_prompt(outputs[0].1).is_some_and(|prompt| {
            outputs
                .iter()
                .all(|(case, _)| case.expected.as_ref().and_then(|one| first_prompt(&one.text)) == Some(prompt))
        });
        let has_words = |output: &str| output.contains(|c: char| !is_in_number(c) && !c.is_whitespace());
        let is_printed =
            self.has(|kind| kind == Kind::PresentationError) || outputs.iter().any(|(_, output)| has_words(output));
        is_printed && !is_demanded
    }
}

/// Looks at the texts between the numbers, the line ends and the ends of prompts.
fn first_prompt(output: &str) -> Option<&str> {
    let texts = output.split(|c: char| is_in_number(c) || c == '\n');
    let mut phrases = texts.flat_map(|text| text.split_inclusive(PROMPT_ENDS)).map(str::trim);
    phrases.find(|phrase| phrase.ends_with(PROMPT_ENDS) || phrase.to_lowercase().contains("enter "))
}

fn is_in_number(character: char) -> bool {
    character.is_ascii_digit() || matches!(character, '-' | '.')
}

fn is_wrong_output(kind: Kind) -> bool {
    matches!(kind, Kind::WrongAnswer | Kind::PresentationError)
}

fn is_crash(kind: Kind) -> bool {
    kind == Kind::RuntimeError
}

fn is_failed_run(kind: Kind) -> bool {
    let is_over_limit = matches!(kind, Kind::TimeLimitExceeded | Kind::MemoryLimitExceeded | Kind::OutpuLimitExceeded);
    is_wrong_output(kind) || is_crash(kind) || is_over_limit
}

fn is_failed_compilation(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::CompileError
            | Kind::CompileTimeLimitExceeded
            | Kind::CompileMemoryLimitExceed
            | Kind::CompileFileLimitExceed
    )
}

#[cfg(test)]
mod tests {
    use judge_relay_judging::job::result::Excerpt;

    use super::Kind::{Accepted, CompileError, PresentationError, RuntimeError, SystemError, Unjudged, WrongAnswer};
    use super::*;

    fn excerpt(text: &str) -> Excerpt {
        Excerpt { text: text.to_owned(), truncated: false }
    }

    /// The explanations belong to the first cases.
    fn helps_with(hint: &Hint, kinds: &[Kind], explained: &[Explanation], message: &str, is_interactive: bool) -> bool {
        let cases = &Vec::from_iter(kinds.iter().map(|kind| CaseResult { kind: *kind, ..CaseResult::default() }));
        let numbered = explained.iter().zip(1..).map(|(one, case)| Explanation { case, ..one.clone() });
        let explanations = &Vec::from_iter(numbered);
        hint.may_help(&Observed { cases, explanations, compile_message: message, is_interactive })
    }

    fn helps(hint: &Hint, kinds: &[Kind], explained: &[Explanation]) -> bool {
        helps_with(hint, kinds, explained, "", false)
    }

    fn printed(output: &str, expected: &str) -> Explanation {
        Explanation { output: Some(excerpt(output)), expected: Some(excerpt(expected)), ..Explanation::default() }
    }

    #[test]
    fn a_prompt_must_be_printed_and_unwanted() {
        for (output, expected, may_help) in [
            ("Number: 42", "42", true),
            ("Number 42", "42", true),
            ("Number: Sum: 42", "Sum: 42", true),
            ("Year: leap", "Year? leap", true),
            ("Hello\nEnter a number\n42", "Hello\n42", true),
            ("Number: 63", "Number: 42", false),
            ("Hi!\nYear? leap", "Hi!\nYear? common", false),
            ("Enter a number\n-1", "Enter a number\r\n1", false),
            ("-6.3\n", "42", false),
        ] {
            assert_eq!(helps(&Hint::Prompt, &[WrongAnswer], &[printed(output, expected)]), may_help, "{output}");
        }
        assert!(helps(&Hint::Prompt, &[PresentationError], &[printed(" 42", "42")]));
        assert!(helps_with(&Hint::Prompt, &[WrongAnswer], &[printed("", "")], "", true));
    }

    #[test]
    fn a_passed_case_clears_the_prompt() {
        assert!(helps(&Hint::Prompt, &[WrongAnswer, Unjudged], &[]));
        assert!(!helps(&Hint::Prompt, &[WrongAnswer, Accepted], &[]));
        assert!(!helps(&Hint::Prompt, &[RuntimeError], &[]));
    }

    #[test]
    fn a_prompt_confirms_no_guess_at_a_secret_case() {
        for guess in ["e:", "Alice:", "Carol:"] {
            let cases = [printed(guess, "Alice: 1"), printed(guess, "Bob: 2")];
            assert!(helps(&Hint::Prompt, &[WrongAnswer; 2], &cases), "{guess}");
        }
        assert!(helps(&Hint::Prompt, &[WrongAnswer], &[printed("e:", "Alice: 1")]));
    }

    #[test]
    fn a_crash_must_be_the_one_that_the_hint_explains() {
        let exited = Explanation { exit_code: Some(2), ..Explanation::default() };
        let killed = [Explanation { signal: Some("SIGSEGV".to_owned()), ..Explanation::default() }];
        assert!(helps(&Hint::MainWithoutInt, &[RuntimeError], &[exited]));
        assert!(!helps(&Hint::MainWithoutInt, &[RuntimeError], &killed));
        assert!(helps(&Hint::MainWithoutInt, &[RuntimeError; 2], &killed), "the second crash is unexplained");
        for (error, may_help) in [("ReferenceError: prompt is not defined", true), ("TypeError: x is null", false)] {
            let crash = Explanation { error_output: excerpt(error), ..Explanation::default() };
            assert_eq!(helps(&Hint::MissingReader("prompt"), &[RuntimeError], &[crash]), may_help, "{error}");
        }
    }

    #[test]
    fn lost_input_needs_something_to_lose() {
        for (hint, kind, input, may_help) in [
            (Hint::LostLines, WrongAnswer, "1\n2\n", true),
            (Hint::LostLines, WrongAnswer, "1 2\r\n", false),
            (Hint::SeveralReaders, WrongAnswer, "1 2\n", true),
            (Hint::SeveralReaders, WrongAnswer, "1\r\n", false),
            (Hint::SeveralReaders, RuntimeError, "1\n", true),
        ] {
            let case = [Explanation { input: excerpt(input), ..Explanation::default() }];
            assert_eq!(helps(&hint, &[kind], &case), may_help, "{hint:?} {input}");
            assert!(helps_with(&hint, &[kind], &case, "", true));
        }
    }

    #[test]
    fn an_include_must_have_failed() {
        let helps = |message| helps_with(&Hint::Include(String::new()), &[CompileError], &[], message, false);
        assert!(helps("a.c:1:10: fatal error: List.h: No such file or directory"));
        assert!(!helps("a.c:9:1: error: expected ';'"));
    }

    #[test]
    fn a_hint_needs_a_failure_of_its_kind() {
        let toolchain = |is_about_output| Hint::Toolchain { text: String::new(), is_about_output };
        for (hint, fitting, other) in [
            (toolchain(true), PresentationError, CompileError),
            (toolchain(false), CompileError, Accepted),
            (Hint::Path(String::new()), RuntimeError, Kind::CompileTimeLimitExceeded),
        ] {
            assert!(helps(&hint, &[fitting], &[]), "{hint:?}");
            assert!(!helps(&hint, &[other, SystemError, Unjudged], &[]), "{hint:?}");
        }
    }
}
