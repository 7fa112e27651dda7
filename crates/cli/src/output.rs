//! Standard output and standard error of all commands. Unlike `println!`, this does not panic when the reader has gone (`| head`).

use std::fmt::Arguments;
use std::io::{ErrorKind, Write, stderr, stdout};
use std::process::ExitCode;
use std::sync::OnceLock;

use judge_relay_config::EXIT_CONFIGURATION;

static FAILURE: OnceLock<std::io::Error> = OnceLock::new();

/// Prints a line on standard output.
#[macro_export]
macro_rules! out {
    ($($argument:tt)+) => { $crate::output::to_stdout(format_args!($($argument)+)) };
}

/// Prints a line on standard error.
#[macro_export]
macro_rules! err {
    ($($argument:tt)+) => { $crate::output::to_stderr(format_args!($($argument)+)) };
}

pub fn to_stdout(line: Arguments<'_>) {
    if let Err(error) = writeln!(stdout(), "{line}")
        && error.kind() != ErrorKind::BrokenPipe
    {
        FAILURE.get_or_init(|| error);
    }
}

pub fn to_stderr(line: Arguments<'_>) {
    // There is no place left to report this failure.
    writeln!(stderr(), "{line}").unwrap_or_default();
}

/// The write error that lost output, such as a full disk. A closed pipe does not count.
pub fn failure() -> Option<&'static std::io::Error> {
    FAILURE.get()
}

/// Prints a document as JSON.
pub fn print(document: &impl serde::Serialize) -> ExitCode {
    match serde_json::to_string_pretty(document) {
        Ok(text) => {
            out!("{text}");
            ExitCode::SUCCESS
        }
        Err(error) => fail(&format!("the document cannot be printed: {error}")),
    }
}

/// Says on standard error why the command failed.
pub fn fail(why: &str) -> ExitCode {
    err!("judge-relay: {}", judge_relay_base::visible::lines(why));
    ExitCode::FAILURE
}

/// Prints all configuration problems, each with its variable.
pub fn refuse(problems: &[String]) -> ExitCode {
    err!("judge-relay: the configuration is invalid; `judge-relay serve --help` explains every variable");
    for problem in problems {
        err!("  - {problem}");
    }
    ExitCode::from(u8::try_from(EXIT_CONFIGURATION).unwrap_or(u8::MAX))
}
