//! Finds out whether a script has failed by a syntax error, and whether that is the submitter's or the problem's.

use std::path::Path;

use judge_relay_judging::job::result::CompilerResult;
use judge_relay_judging::problem::further_files::is_source;
use regex_lite::Regex;

use super::checker_failure::BrokenDriver;
use super::compiler::Executable;
use super::{Runner, StepError, compiler_message};
use crate::sandbox::{Command, Descriptor, End, File, Outcome, SandboxError};

/// The most further files of a submission that are checked. Each check starts an interpreter.
const FURTHER_CHECKS_MAX: usize = 10;

fn names_module(text: &str, path: &str) -> bool {
    let module = path.trim_end_matches("/__init__.py").trim_end_matches("/index.js");
    let name = Path::new(module).file_stem().and_then(|stem| stem.to_str());
    text.split(|letter: char| !letter.is_alphanumeric() && !"_-".contains(letter)).any(|word| Some(word) == name)
}

/// The further scripts that are worth a check. One that the error output does not name may never have been loaded.
fn suspects<'a, T>(language: &str, further: &'a [(String, T)], error_output: &str) -> Vec<&'a (String, T)> {
    let is_suspect = |path: &str| is_source(language, path) && error_output.contains(&format!("/{path}"));
    further.iter().filter(|(path, _)| is_suspect(path)).take(FURTHER_CHECKS_MAX).collect()
}

/// The report of a syntax error quotes a line of the script, and that line may be from a pasted stack trace.
fn is_in_stack_trace(frame: &Regex, path: &str, error_output: &str) -> bool {
    let mut paths = frame.captures_iter(error_output).filter_map(|groups| groups.get(1));
    !error_output.to_ascii_lowercase().contains("syntax") && paths.any(|found| found.as_str() == path)
}

impl Executable<'_> {
    /// The interpreter's message about the first of the submission's scripts that has a syntax error. The submitter may
    /// see it, because the check gets no secret file. A check that fails in itself costs only the message.
    pub async fn syntax_error(&self, runner: &Runner, run: &Outcome) -> Option<CompilerResult> {
        let recipe = &self.compiled.recipe;
        let further = suspects(&recipe.language.name, &self.compiled.further, &run.error_output.text);
        let scripts = further.into_iter().map(|(path, file)| (path, file));
        for (path, file) in [(&recipe.source, &self.compiled.file)].into_iter().chain(scripts) {
            if let Some(found) = self.check_syntax(runner, path, file, run).await.ok()? {
                return Some(found);
            }
        }
        None
    }

    /// Fails with [`BrokenDriver`] at a syntax error in the driver, or in an included module that both the driver
    /// and the error output of the run name. Any other file may be a template that nothing loads.
    pub async fn check_driver(&self, runner: &Runner, run: &Outcome) -> Result<(), StepError> {
        let recipe = &self.compiled.recipe;
        let error_output = &run.error_output.text;
        for (path, file) in &self.compiled.beside {
            let is_module = Path::new(path).extension() == Path::new(&recipe.source).extension();
            let is_drivers = is_module && names_module(&self.compiled.driver_text, path);
            let was_loaded = self.driver() == Some(path) || (is_drivers && error_output.contains(&format!("/{path}")));
            if was_loaded && let Some(found) = self.check_syntax(runner, path, file, run).await? {
                let broken = BrokenDriver::of_syntax(path, &recipe.language.name, found.message);
                return Err(StepError::Job(broken.into()));
            }
        }
        Ok(())
    }

    fn driver(&self) -> Option<&String> {
        self.program.spec.included.as_ref()?.driver.as_ref()
    }

    /// Whether the run shows that the interpreter has parsed this script. A check costs as much as a small program.
    fn has_parsed(&self, path: &str, run: &Outcome) -> bool {
        let recipe = &self.compiled.recipe;
        let Some(frame) = &recipe.language.stack_frame else { return false };
        let is_start = path == self.driver().unwrap_or(&recipe.source);
        (is_start && run.end == End::Exited(0)) || is_in_stack_trace(frame, path, &run.error_output.text)
    }

    async fn check_syntax(
        &self,
        runner: &Runner,
        path: &str,
        file: &File,
        run: &Outcome,
    ) -> Result<Option<CompilerResult>, SandboxError> {
        let recipe = &self.compiled.recipe;
        let Some(arguments) = recipe.syntax_check(path).filter(|_| !self.has_parsed(path, run)) else {
            return Ok(None);
        };
        let spec = &self.program.spec;
        let message = Descriptor::Message(compiler_message::BYTES_MAX);
        let run_files = self.compiled.run_files.iter().map(|(path, file)| (path.as_str(), &**file));
        let command = Command {
            environment: &recipe.environment,
            files: run_files.chain([(path, file)]).collect(),
            ..Command::new(arguments, vec![Descriptor::Empty, message, message], spec.compiler_limits.into())
        };
        let [outcome] = runner.run([command]).await?;
        let message = compiler_message::with_hints(&[], &outcome.messages.concat(), spec);
        Ok(matches!(outcome.end, End::Exited(1..)).then(|| CompilerResult { time: outcome.milliseconds(), message }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::languages::Languages;

    fn frame_of(changes: &str, language: &str) -> Option<Regex> {
        Languages::new(changes, None).unwrap().find(language).unwrap().stack_frame.clone()
    }

    #[test]
    fn only_a_frame_shows_that_a_script_has_run() {
        for (language, path, error_output, has_run) in [
            ("python", "a.py", "  File \"/w/a.py\", line 2, in <module>\nAssertionError", true),
            ("pypy", "b/a.py", "  File \"/tmp/x/w/b/a.py\", line 2, in f\nKeyError", true),
            ("python", "a.py", "  File \"/w/a.py\", line 2\nIndentationError", false),
            ("python", "a.py", "  File \"/w/b/w/a.py\", line 2, in f\nKeyError", false),
            ("python", "case.py", "  File \"/usr/lib/python3/unittest/case.py\", line 2, in run\nTabError", false),
            ("javascript", "a.js", "TypeError\n    at f (/w/a.js:1:7)\n", true),
            ("javascript", "a.js", "TypeError\n    at file:///w/a.js:1:7\n", true),
            ("javascript", "a.js", "/w/a.js:1\n    at f (/w/a.js:1:7)\n       ^\nSyntaxError", false),
        ] {
            let frame = frame_of("", language).unwrap();
            assert_eq!(is_in_stack_trace(&frame, path, error_output), has_run, "{error_output}");
        }
    }

    #[test]
    fn an_operators_own_check_always_runs() {
        for changes in ["python.syntax_check = ['lint']", "python.run = ['other']"] {
            assert!(frame_of(changes, "python").is_none(), "{changes}");
        }
    }

    #[test]
    fn only_a_few_named_scripts_are_checked() {
        let further: Vec<_> = (0..=FURTHER_CHECKS_MAX).map(|number| (format!("m{number}.py"), number)).collect();
        assert_eq!(suspects("python", &further, "File \"/w/m1.py\", line 1"), [&further[1]]);
        let all: String = further.iter().flat_map(|(path, _)| ["/", path.as_str()]).collect();
        assert_eq!(suspects("python", &further, &all).len(), FURTHER_CHECKS_MAX);
    }
}
