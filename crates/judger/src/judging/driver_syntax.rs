//! Finds out whether a compile error in C, C++ or Java is a syntax error in the problem's own sources.
//!
//! A submission can cause almost any error there, for example with a misnamed method, a macro or an open brace. So the
//! problem is only blamed if the same error also occurs with an empty submission, whichever flags are tried.

use std::sync::LazyLock;

use judge_relay_judging::job::Program;
use judge_relay_judging::job::result::is_error_line;
use judge_relay_judging::problem::stored::LanguageOptions;
use regex_lite::Regex;

use super::checker_failure::BrokenDriver;
use super::compile_time::CompileTime;
use super::compiler::{Compilation, Sources, recipe_for};
use super::confirmation::ExtraTime;
use super::{Runner, StepError};
use crate::job::AdmittedProgram;

/// The errors of gcc and javac that don't depend on what's declared. A missing type or macro causes other "expected"
/// errors, such as "expected primary-expression" or "expected ')' before 'PRId64'".
const SYNTAX_ERRORS: [&str; 10] = [
    "expected (.,. or )?.;. (after|before .([^A-Z]|[A-Z][a-z]))",
    r"expected .[)\]}]. before .[;{})\]]. token",
    "expected .* at end of input",
    "missing terminating ",
    "stray ",
    "unterminated ",
    r"('.+'|<identifier>|class, .*) expected$",
    "illegal (start|character)",
    "reached end of file while parsing",
    "unclosed ",
];

static ERROR_LINE: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(&format!(r"^(?:\./)?([^:]+)(?::\d+)+: error: (?:{})", SYNTAX_ERRORS.join("|"))).ok());

/// The file and the line of the first error, if that is a syntax error. Later errors often follow from the first.
fn first_syntax_error(message: &str) -> Option<(&str, &str)> {
    let line = message.lines().find(|line| is_error_line(line))?;
    Some((ERROR_LINE.as_ref()?.captures(line)?.get(1)?.as_str(), line))
}

fn errors_of(compilation: &Compilation) -> &str {
    compilation.report.as_ref().filter(|_| compilation.result.is_err()).map_or("", |report| &report.message)
}

impl Runner {
    /// Fails with [`BrokenDriver`] if the submission has no part in this failed compilation.
    pub(super) async fn check_driver_syntax(
        &self,
        program: &AdmittedProgram,
        sources: &Sources,
        compilation: &Compilation,
        extra_time: ExtraTime,
    ) -> Result<(), StepError> {
        let is_included = |path: &str| sources.included.iter().any(|(included, _)| included == path);
        let Some((path, error)) = first_syntax_error(errors_of(compilation)).filter(|(path, _)| is_included(path))
        else {
            return Ok(());
        };
        let spec = Program { further_files: None, options: LanguageOptions::new(), ..program.spec.clone() };
        let alone = AdmittedProgram { spec, recipe: program.recipe.clone(), arguments: Vec::new(), ..*program };
        let empty = Sources { included: sources.included.clone(), ..Sources::from("\n".to_owned()) };
        let mut recipe = recipe_for(&alone, &empty).await?;
        recipe.warnings.clear();
        let time = CompileTime::new(extra_time);
        let mut retries = std::mem::take(&mut recipe.retries).into_iter();
        while errors_of(&self.compile_once(&alone, &recipe, &empty, None, &time).await?).contains(error) {
            let Some(retry) = retries.next() else {
                let broken = BrokenDriver::of_syntax(path, &recipe.language.name, errors_of(compilation).to_owned());
                return Err(StepError::Job(broken.into()));
            };
            recipe.compile = retry.compile;
            recipe.further_files.extend(retry.files);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_syntax_error_counts() {
        for (message, expected) in [
            ("main.c: In function 'main':\nmain.c:5:20: error: expected ';' before 'printf'", Some("main.c")),
            ("./lib/a.h:2:1: error: expected ‘,’ or ‘;’ before ‘int’", Some("lib/a.h")),
            ("main.c:5:20: error: expected ')' before ';' token", Some("main.c")),
            ("main.cpp:9:2: error: expected '}' at end of input", Some("main.cpp")),
            ("main.c:1:9: error: missing terminating \" character", Some("main.c")),
            ("Main.java:3: error: ';' expected", Some("Main.java")),
            ("Main.java:3: error: reached end of file while parsing", Some("Main.java")),
            ("main.c:5:14: error: expected ')' before 'PRId64'", None),
            ("main.c:1:20: error: expected ',' or ';' before 'VERSION'", None),
            ("main.cpp:3:23: error: expected class-name before '{' token", None),
            ("main.cpp:4:3: error: 'Stack' was not declared\nmain.cpp:4:9: error: expected ';' before 's'", None),
            ("main.c:1:10: fatal error: stack.h: No such file or directory", None),
            ("main.c:(.text+0x5): undefined reference to `twice'", None),
            ("Main.java:3: error: cannot find symbol", None),
            ("Main.java:3: error: interface expected here", None),
        ] {
            assert_eq!(first_syntax_error(message).map(|(path, _)| path), expected, "{message}");
        }
    }
}
