//! `submissions submit FOLDER` or `ZIP`: submits each user's program, waits for the verdicts, and prints the results.

mod doubts;
mod download;
mod feedback;
mod files;
mod gradebook;
mod grades;
mod hand_in;
mod mismatches;
mod names;
mod namesakes;
mod output_file;
mod pattern;
mod plan;
mod platforms;
mod problem_files;
mod references;
mod report;
mod selection;
mod skip;
mod starts;
mod submitter;
mod uses;
mod zips;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Instant;

use judge_relay_base::visible;
use judge_relay_operations::delivery::languages::Extensions;
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::submission::State;
use judge_relay_store::OrUnknown;
use judge_relay_store::delivery::live_status::{self, LiveStatus};
use uuid::Uuid;

use self::download::Download;
pub(crate) use self::feedback::is_zipped;
use self::files::{Found, Program};
pub(crate) use self::output_file::{are_separate, has_place};
pub(crate) use self::pattern::Pattern;
pub(crate) use self::platforms::Platform;
use self::report::Report;
use self::selection::Selection;
use self::submitter::{Submitted, Submitter};
pub(crate) use self::zips::is_zip;
use super::operation::{CommandOutput, again, refused};
use super::submit::{Arguments, EXPLAIN_AFTER, POLL};

/// A program whose submission is judged, parked or cancelled.
struct Graded {
    program: Program,
    /// The other files of the hand-in that the program uses.
    used: Vec<PathBuf>,
    status: LiveStatus,
    /// Whether an earlier run has made the submission.
    is_unchanged: bool,
}

impl Graded {
    fn verdict(&self) -> Option<&OrUnknown<Verdict>> {
        self.status.verdict.as_ref().filter(|_| self.status.state == State::Judged)
    }

    fn has_verdict(&self, verdict: Verdict) -> bool {
        self.verdict().is_some_and(|own| *own == verdict)
    }
}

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
    let extensions = again(async || Extensions::read(session.pool).await).await?;
    let download = &Download::open(&arguments.file).map_err(OperationError::NotNow)?;
    let Selection { found: Found { programs, skipped, hand_ins }, gradebook } =
        Selection::of(download, arguments, &extensions).map_err(OperationError::NotNow)?;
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
    Report { download, graded, skipped, doubts, namesakes }.output(session, arguments, gradebook.as_ref()).await
}

/// Prints a line for each submission as it ends.
async fn wait_for_all(session: Session<'_>, submitted: Vec<Submitted>) -> Outcome<Vec<Graded>> {
    let total = submitted.len();
    let mut graded = Vec::new();
    for Submitted { program, used, receipt } in submitted {
        let one = Graded { program, used, status: wait(session, receipt.id.0).await?, is_unchanged: receipt.replayed };
        let unjudged = || format!("{} as {}", one.status.state, one.status.id);
        let outcome = one.verdict().map_or_else(unjudged, ToString::to_string);
        let note = if one.is_unchanged { " (unchanged)" } else { "" };
        err!("[{}/{total}] {}: {outcome}{note}", graded.len() + 1, visible::line(&one.program.user));
        graded.push(one);
    }
    Ok(graded)
}

async fn wait(session: Session<'_>, id: Uuid) -> Outcome<LiveStatus> {
    let mut explain_at = Some(Instant::now() + EXPLAIN_AFTER);
    loop {
        let found = again(async || live_status::read(session.pool, id).await).await?;
        let (_, status) = found.ok_or(OperationError::NotFound("submission"))?;
        if status.is_final() || status.state == State::Parked {
            return Ok(status);
        }
        if explain_at.take_if(|at| *at <= Instant::now()).is_some() {
            err!("Submission {id} has no verdict yet. `judge-relay status` shows whether judging is held up.");
        }
        tokio::time::sleep(POLL).await;
    }
}
