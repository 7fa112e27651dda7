//! `submissions submit FOLDER` or `ZIP`: submits each user's program, waits for the verdicts, and prints the results.

mod earlier;
mod feedback;
mod inputs;
mod judging;
mod mismatches;
mod namesakes;
mod problem_files;
mod report;
mod submitter;
mod waiting;

use judge_relay_base::visible;
use judge_relay_grading::hand_ins::skip;
use judge_relay_operations::{OperationError, Outcome, Session};

use self::inputs::Inputs;
use self::judging::{Judged, judge_all};
use self::report::Report;
use self::submitter::Submitter;
use super::operation::{CommandOutput, again, refused};
use super::source_file;
use super::submit::Arguments;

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
    let extensions = again(async || source_file::extensions(session.pool).await).await?;
    let Inputs { ref download, layout, found, gradebook } = Inputs::read(session, arguments, &extensions).await?;
    let namesakes = namesakes::find(session, &arguments.result_filter(), download, &found.programs).await?;
    let submitter = Submitter::new(session, arguments, download.folder(), extensions).await?;
    let Judged { graded, skipped, doubts } = match judge_all(&submitter, found).await {
        Err(OperationError::Invalid(fields)) => return Ok(arguments.refusal(&fields)),
        other => other?,
    };
    for line in skip::lines(&skipped) {
        err!("{}", visible::line(&download.shown(&line)));
    }
    for doubt in &doubts {
        err!("{}", visible::line(&format!("check {}: {}", doubt.user, doubt.text)));
    }
    for namesake in &namesakes {
        err!("{}", visible::line(&format!("check {}: {}", namesake.user, namesake.describe())));
    }
    namesakes::warn_of_new_ids(session, &arguments.result_filter(), download, &graded).await?;
    if graded.is_empty() {
        let advice = match (&arguments.pattern, arguments.platform) {
            (Some(_), _) => "--pattern must match a program's whole path below that folder",
            (None, Some(_)) => "the lines that begin with `skipped` say why",
            (None, None) => "it needs files such as ann.py or ann/main.py, or --platform, or --pattern",
        };
        return Ok(refused(format!("{} has no program to submit; {advice}", arguments.file.display())));
    }
    Report { download, layout, graded, skipped, doubts, namesakes }.output(session, arguments, gradebook.as_ref()).await
}
