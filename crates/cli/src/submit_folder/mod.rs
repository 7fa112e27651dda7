//! `submissions submit FOLDER` or `ZIP`: submits each user's program, waits for the verdicts, and prints the results.

pub(super) mod files;
mod mismatches;
pub(super) mod policy;
pub(super) mod report;

use std::cell::Cell;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use judge_relay_base::visible;
use judge_relay_grading_operations::{self as grading, Answers, GradebookFile, Input, Limits, Options, Progress};
use judge_relay_operations::{OperationError, Outcome, Session};

use super::operation::{CommandOutput, refused};
use super::submit::Arguments;

/// The time between two lines about the hand-ins that are being submitted.
const SUBMITTING_INTERVAL: Duration = Duration::from_secs(2);

pub(super) async fn submit(session: Session<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    if arguments.file.is_dir() {
        return grade(session, arguments).await;
    }
    // Ending the process at once would leave the unpacked hand-ins behind.
    tokio::select! {
        biased;
        () = crate::asked_to_stop() => Ok(refused("stopped; the same command continues the grading".to_owned())),
        output = grade(session, arguments) => output,
    }
}

async fn grade(session: Session<'_>, arguments: &Arguments) -> Outcome<CommandOutput> {
    err!("reading {}", visible::line(&arguments.file.to_string_lossy()));
    let options = Options {
        template: arguments.template(),
        origin: arguments.origin(),
        pattern: arguments.pattern.clone(),
        encoding: arguments.encoding,
        gradebook: arguments.gradebook.as_deref().map(read_gradebook).transpose()?,
        column: arguments.column.clone(),
        policy: arguments.policy.policy(),
        answers: Answers {
            outer_folder: arguments.outer_folder,
            same_students: arguments.same_students,
            replaces_hand_ins: arguments.replace_hand_ins,
            ignores_unread_files: arguments.ignore_unread_files,
        },
        confirms: arguments.write_zeros,
        rejudges: arguments.rejudge,
        with_feedback: arguments.feedback.is_some(),
        limits: Limits::COMMAND,
    };
    let next_line_at = Cell::new(Instant::now());
    let hand_ins = Input::Local(arguments.file.clone());
    match grading::grade(session, hand_ins, &options, &|progress| print(progress, &next_line_at)).await {
        Ok(Some(report)) => Ok(report::output(report, session.tenant, arguments)),
        Ok(None) => Ok(no_program(arguments)),
        Err(OperationError::Invalid(fields)) => Ok(arguments.refusal(&fields)),
        Err(other) => Err(other),
    }
}

pub(super) fn read_gradebook(file: &Path) -> Outcome<GradebookFile> {
    let unreadable = |error| OperationError::NotNow(format!("--gradebook {} cannot be read: {error}", file.display()));
    Ok(GradebookFile { name: file.to_owned(), content: fs::read(file).map_err(unreadable)? })
}

pub(super) fn print(progress: Progress<'_>, next_line_at: &Cell<Instant>) {
    match progress {
        Progress::Submitting { number, total } if next_line_at.get() <= Instant::now() => {
            err!("submitting hand-in {number} of {total}");
            next_line_at.set(Instant::now() + SUBMITTING_INTERVAL);
        }
        Progress::Waiting(id) => {
            err!("Submission {id} has no verdict yet. `judge-relay status` shows whether judging is held up.");
        }
        Progress::Judged { done, total, result } => {
            let outcome = result.verdict.clone().unwrap_or_else(|| format!("{} as {}", result.state, result.id));
            let note = if result.is_unchanged { " (unchanged)" } else { "" };
            let choice = result.choice.as_ref().map(|choice| format!("; {choice}")).unwrap_or_default();
            err!("[{done}/{total}] {}", visible::line(&format!("{}: {outcome}{note}{choice}", result.program.user)));
        }
        Progress::Verifying => err!("waiting for the verification of the problem's solutions"),
        Progress::Hint(hint) => err!("hint: {hint}"),
        Progress::Note(line) | Progress::Warning(line) => err!("{}", visible::line(&line)),
        Progress::Submitting { .. } => {}
    }
}

fn no_program(arguments: &Arguments) -> CommandOutput {
    let advice = match (&arguments.pattern, arguments.platform) {
        (Some(_), _) => "--pattern must match a program's whole path below that folder",
        (None, Some(_)) => "the lines that begin with `skipped` say why",
        (None, None) => "it needs files such as ann.py or ann/main.py, or --platform, or --pattern",
    };
    refused(format!("{} has no program to submit; {advice}", arguments.file.display()))
}
