//! `submissions submit FOLDER` or `ZIP`: submits each user's program, waits for the verdicts, and prints the results.

mod causes;
mod feedback;
mod inputs;
mod mismatches;
mod namesakes;
mod problem_files;
mod report;
mod submitter;
mod waiting;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use judge_relay_base::visible;
use judge_relay_grading::hand_ins::files::Found;
use judge_relay_grading::hand_ins::skip;
use judge_relay_grading::projects::doubts;
use judge_relay_operations::{OperationError, Outcome, Session};

use self::inputs::Inputs;
use self::report::Report;
use self::submitter::Submitter;
use self::waiting::wait_for_all;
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
    let Found { programs, skipped, hand_ins } = found;
    let namesakes = namesakes::find(session, &arguments.result_filter(), download, &programs).await?;
    let submitter = Submitter::new(session, arguments, download.folder(), extensions).await?;
    let mut skipped = BTreeMap::from_iter(skipped);
    let mut submitted = Vec::new();
    let mut doubts = Vec::new();
    for programs in programs.chunk_by(|one, other| one.user == other.user) {
        let files = hand_ins.get(&programs[0].user).map_or(&[][..], Vec::as_slice);
        let hand_in = match submitter.submit_hand_in(programs, files).await {
            Err(OperationError::Invalid(fields)) => return Ok(arguments.refusal(&fields)),
            other => other?,
        };
        skipped.extend(hand_in.skipped);
        submitted.extend(hand_in.submitted);
        doubts.push(hand_in.doubts);
    }
    let used: BTreeSet<&PathBuf> = submitted.iter().flat_map(|one| &one.used).collect();
    let skipped: Vec<_> = skipped.into_iter().filter(|(file, why)| why.is_failure() || !used.contains(file)).collect();
    for line in skip::lines(&skipped) {
        err!("{}", visible::line(&download.shown(&line)));
    }
    let graded = wait_for_all(session, submitted).await?;
    let doubts: Vec<_> = doubts.into_iter().flat_map(|of_hand_in| doubts::unsettled(of_hand_in, &graded)).collect();
    for doubt in &doubts {
        err!("{}", visible::line(&format!("check {}: {}", doubt.user, doubt.describe())));
    }
    for namesake in &namesakes {
        err!("{}", visible::line(&format!("check {}: {}", namesake.user, namesake.describe())));
    }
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
