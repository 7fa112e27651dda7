//! Copies the output of a lasting store to our standard error, without the lines of an ordinary start and stop.
//!
//! No level of the stores' own logs does that: PostgreSQL ranks these lines above its errors.

use std::io::{self, BufRead, BufReader, PipeWriter, Write};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

/// What PostgreSQL and Redis 7.0 say when all is well. PostgreSQL's locale is C, so it speaks English.
const ROUTINE: [&str; 16] = [
    "LOG:  starting PostgreSQL ",
    "LOG:  listening on ",
    "LOG:  database system was shut down at ",
    "LOG:  database system is ready to accept connections",
    "LOG:  received fast shutdown request",
    "LOG:  aborting any active transactions",
    "\"logical replication launcher\" (PID ",
    "LOG:  shutting down",
    "LOG:  database system is shut down",
    "# oO0OoO0OoO0Oo ",
    "# Redis version=",
    "# Configuration loaded",
    "# Server initialized",
    "Received SIGTERM scheduling shutdown",
    "# User requested shutdown",
    "# Redis is now ready to exit",
];
/// How long the last lines of an ended server are awaited. A worker that outlives it keeps the pipe open.
const LAST_LINES_LIMIT: Duration = Duration::from_secs(1);

/// The thread that copies. It ends when all writers have closed the pipe.
pub(super) struct LastingLog {
    copying: Receiver<()>,
}

impl LastingLog {
    /// Also returns the pipe for the server's output.
    pub(super) fn start() -> io::Result<(LastingLog, PipeWriter)> {
        let (reader, writer) = io::pipe()?;
        let (until_done, copying) = mpsc::channel();
        thread::Builder::new().name("store log".to_owned()).spawn(move || {
            copy(BufReader::new(reader), io::stderr());
            drop(until_done);
        })?;
        Ok((LastingLog { copying }, writer))
    }

    /// Waits for the last lines of a server that has ended.
    pub(super) fn finish(self) {
        self.copying.recv_timeout(LAST_LINES_LIMIT).ok();
    }
}

fn copy(output: impl BufRead, mut log: impl Write) {
    for line in output.split(b'\n').map_while(Result::ok) {
        let line = String::from_utf8_lossy(&line);
        if ROUTINE.iter().any(|routine| line.contains(routine)) {
            log::debug!("{line}");
        } else {
            // The server must be able to write on, also if nobody reads our log.
            log.write_all(format!("{line}\n").as_bytes()).ok();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_routine_lines_are_left_out() {
        let routine = "[7] LOG:  starting PostgreSQL 15.1\n8:M # Server initialized\n";
        let others = "[9] LOG:  database system was interrupted\n8:M # WARNING Memory overcommit must be enabled!\n";
        let mut log = Vec::new();
        copy([routine.as_bytes(), b"ERROR:  \xff\n", others.as_bytes()].concat().as_slice(), &mut log);
        assert_eq!(String::from_utf8(log).unwrap(), format!("ERROR:  \u{fffd}\n{others}"));
    }
}
