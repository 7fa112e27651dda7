//! Reads how a command has ended from the watcher's report and the events of its cgroup.

use std::time::Duration;

use super::cgroup::MemoryKill;
use crate::sandbox::{End, ErrorOutput, Limits, Outcome, SIGKILL, SandboxError};

/// The end of a command with too many processes or files. Not SIGKILL, because that would blame the host.
const ABORTED: End = End::Signalled(libc::SIGABRT);

/// Follows the report if the watcher waits for another request. Otherwise the pipe ends.
const READY: &str = "\nready\n";

/// Whether the sandbox that has written this is as new, and will write no more.
pub fn is_ready(text: &[u8]) -> bool {
    text.ends_with(READY.as_bytes())
}

pub struct Report {
    /// Without files and messages. Its error output has only what the sandbox adds.
    pub outcome: Outcome,
    /// Whether the watcher has written [`KEPT_COPY`](super::launch::KEPT_COPY).
    pub has_copied: bool,
}

impl Report {
    /// Without a report, the text is an error of the watcher or of bubblewrap.
    pub fn read(bytes: &[u8], limits: Limits, kill: Option<MemoryKill>) -> Result<Report, SandboxError> {
        let text = String::from_utf8_lossy(bytes);
        let line = text.strip_suffix(READY).unwrap_or(&text).lines().last().unwrap_or("it was killed");
        if let Some(why) = line.strip_prefix("cannot-start ") {
            return Err(SandboxError::NotStarted(why.to_owned()));
        }
        if line == "no-room" {
            return Err(SandboxError::WorkDiskFull);
        }
        let failed = || SandboxError::Failed(format!("the sandbox failed: {line}"));
        let mut report = Report::parse(line, limits).ok_or_else(failed)?;
        match (kill, report.outcome.end) {
            (Some(MemoryKill::OwnLimit), End::Exited(_) | End::Signalled(_)) => {
                report.outcome.end = End::MemoryLimit;
                report.outcome.memory = report.outcome.memory.max(limits.memory);
            }
            (Some(MemoryKill::Shortage), End::Exited(_) | End::Signalled(_)) => {
                report.outcome.end = End::Signalled(SIGKILL);
            }
            _ => {}
        }
        Ok(report)
    }

    fn parse(line: &str, limits: Limits) -> Option<Report> {
        let words: Vec<&str> = line.split(' ').collect();
        let ["report", end, number, cpu, wall, memory, copied] = words[..] else { return None };
        let (end, note) = match end {
            "exit" => (End::Exited(number.parse().ok()?), ""),
            "signal" => (End::Signalled(number.parse().ok()?), ""),
            "output" => (End::OutputLimit, ""),
            "cpu" => (End::CpuLimit, ""),
            "wall" => (End::WallLimit, ""),
            "memory" => (End::MemoryLimit, ""),
            "tasks" => (ABORTED, "\nThe sandbox ended the program, because it had too many processes or threads.\n"),
            "files" => (ABORTED, "\nThe sandbox ended the program, because it made too many files.\n"),
            _ => return None,
        };
        let outcome = Outcome {
            end,
            cpu: Duration::from_micros(cpu.parse().ok()?),
            wall: Duration::from_millis(wall.parse().ok()?),
            memory: memory.parse().ok()?,
            limits,
            messages: Vec::new(),
            error_output: ErrorOutput { text: note.to_owned(), lacks_end: false },
            output: None,
            kept_file: None,
        };
        Some(Report { outcome, has_copied: copied == "1" })
    }
}
