//! Standard output and standard error of all commands. Unlike `println!`, this does not panic when the reader has gone (`| head`).

use std::fmt::Arguments;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write, stderr, stdout};
use std::path::Path;
use std::process::ExitCode;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use judge_relay_config::EXIT_CONFIGURATION;

static FAILURE: OnceLock<io::Error> = OnceLock::new();
/// Set by [`write_new`]. A later line on standard output would become part of that file.
static STDOUT_HAS_FILE: AtomicBool = AtomicBool::new(false);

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
    if STDOUT_HAS_FILE.load(Ordering::Relaxed) {
        to_stderr(line);
    } else if let Err(error) = writeln!(stdout(), "{line}")
        && error.kind() != ErrorKind::BrokenPipe
    {
        FAILURE.get_or_init(|| error);
    }
}

pub fn to_stderr(line: Arguments<'_>) {
    // There is no place left to report this failure.
    writeln!(stderr(), "{line}").unwrap_or_default();
}

/// Writes a file, and returns its size. It overwrites no file, and leaves no part of one.
///
/// The path `-` is standard output. The command's report then goes to standard error.
pub(crate) fn write_new(path: &Path, mut content: impl Read) -> io::Result<u64> {
    if path == Path::new("-") {
        STDOUT_HAS_FILE.store(true, Ordering::Relaxed);
        let written = io::copy(&mut content, &mut stdout()).and_then(|size| stdout().flush().map(|()| size));
        return written.or_else(|error| if error.kind() == ErrorKind::BrokenPipe { Ok(0) } else { Err(error) });
    }
    let mut file = File::create_new(path)?;
    io::copy(&mut content, &mut file).inspect_err(|_| drop(std::fs::remove_file(path)))
}

/// The write error that lost output, such as a full disk. A closed pipe does not count.
pub fn failure() -> Option<&'static io::Error> {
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
