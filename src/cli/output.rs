//! Standard output and standard error of all commands. Unlike `println!`, this does not panic when the reader has gone (`| head`).

use std::fmt::Arguments;
use std::io::{ErrorKind, Write, stderr, stdout};
use std::sync::OnceLock;

static FAILURE: OnceLock<std::io::Error> = OnceLock::new();

/// Prints a line on standard output.
macro_rules! out {
    ($($argument:tt)+) => { $crate::cli::output::to_stdout(format_args!($($argument)+)) };
}

/// Prints a line on standard error.
macro_rules! err {
    ($($argument:tt)+) => { $crate::cli::output::to_stderr(format_args!($($argument)+)) };
}

pub(super) fn to_stdout(line: Arguments<'_>) {
    if let Err(error) = writeln!(stdout(), "{line}")
        && error.kind() != ErrorKind::BrokenPipe
    {
        FAILURE.get_or_init(|| error);
    }
}

pub(super) fn to_stderr(line: Arguments<'_>) {
    // There is no place left to report this failure.
    writeln!(stderr(), "{line}").unwrap_or_default();
}

/// The write error that lost output, such as a full disk. A closed pipe does not count.
pub(super) fn failure() -> Option<&'static std::io::Error> {
    FAILURE.get()
}
