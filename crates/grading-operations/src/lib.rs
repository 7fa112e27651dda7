//! Grades the hand-ins of a course: submits each student's program, verifies the problem meanwhile, and decides the
//! grades from the verdicts. See this crate's README.md.
//!
//! A grading doesn't store its progress. Its idempotency keys follow from the files, so the same files continue it,
//! whichever front end began it. Only its result is [stored].

mod admission;
mod digests;
mod display_names;
mod doubted_cases;
mod earlier;
mod evidence;
mod feedback;
mod gradebook;
mod inputs;
mod judging;
mod large_zips;
mod limits;
mod namesakes;
mod options;
mod planning;
mod problem_files;
mod proof;
mod rejudging;
mod report;
mod run;
mod snapshot;
mod store;
pub mod stored;
mod submitter;
mod verdicts;
mod verification;

use judge_relay_grading::download::platforms::Platform;
pub use judge_relay_grading::download::temporary_folder::remove_abandoned;
pub use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::skip;
use judge_relay_operations::common::retry::again;
use judge_relay_operations::{Outcome, Session};
pub use judge_relay_package::Input;
use judge_relay_store::StoreResult;
use judge_relay_store::audit::{self, Action, DONE};
use judge_relay_store::reports::scales;
use serde_json::json;

use self::admission::Admission;
pub use self::doubted_cases::DoubtedCase;
pub use self::feedback::Feedback;
use self::inputs::Inputs;
pub use self::limits::Limits;
pub use self::namesakes::Namesake;
pub use self::options::{Answers, GradebookFile, Observer, Options, Origin, Progress};
pub use self::report::{Fault, FilledGradebook, GradedProblem, Report, table_as_csv};
use self::run::Run;
use self::snapshot::Snapshot;
pub use self::store::submissions::CountedSubmission;
use self::verification::Verifier;

/// Returns `None` if no program could be submitted; the notes say why.
///
/// It blocks its thread while it reads files, so a server must give it a thread of its own. Dropping the future stops
/// it, and removes its temporary files.
pub async fn grade(
    session: Session<'_>,
    hand_ins: Input,
    options: &Options,
    observer: Observer<'_>,
) -> Outcome<Option<Report>> {
    let run = &Run::begin(session, options, observer).await?;
    let Inputs { download, layout, mut found, mut gradebook } = Inputs::read(run, hand_ins).await?;
    gradebook::match_rows(run, gradebook.as_mut(), &download, &found)?;
    let mut admission = Admission::decide(run, &download, layout, &mut found).await?;
    let namesakes = namesakes::find(run, &download, &found.programs).await?;
    again(async || record(run, found.hand_ins.len()).await).await?;
    if layout.is_some_and(|layout| layout.platform == Platform::Canvas) {
        display_names::use_gradebook(run, &mut found.programs, gradebook.as_ref()).await?;
    }
    let mut verifier = Verifier::new(session, &options.limits, observer);
    if !found.programs.is_empty()
        && let Some(version) = run.current_version().await?
    {
        verifier.begin(&version).await?;
    }
    if options.rejudges {
        let rejudged = rejudging::start(session, &run.key, observer).await?;
        rejudging::wait(session, &rejudged, observer).await?;
    }
    let mut snapshot = Snapshot::take(run, &download, found, verifier).await?;
    admission.refresh(run).await?;
    admission.revise(&mut snapshot.judged, options.answers);
    snapshot.context.former_ids.retain(|(user, name)| !admission.are_told_apart(user, name));
    let judged = &snapshot.judged;
    for line in skip::lines(&judged.skipped) {
        run.report(Progress::Note(download.shown(&line)));
    }
    for doubt in &judged.doubts {
        run.report(Progress::Note(format!("check {}: {}", doubt.user, doubt.text)));
    }
    for namesake in &namesakes {
        run.ask_to_check(&namesake.user, &namesake.describe());
    }
    namesakes::warn_of_former_ids(run, &snapshot.context.former_ids);
    if judged.graded.is_empty() && admission.held.is_empty() {
        return Ok(None);
    }
    let report = Report::of(run, download, layout, gradebook, snapshot, &admission, namesakes).await?;
    let doubted_cases = doubted_cases::read(session, &report.problem, &report.warnings, observer).await;
    Ok(Some(Report { doubted_cases, ..report }))
}

/// The audit log gets its entry before the first submission, because a grading may be stopped at any time. The
/// course gets the problem's current points then too.
async fn record(run: &Run<'_>, hand_ins: usize) -> StoreResult<()> {
    let Session { pool, tenant, by, .. } = run.session;
    let template = &run.options.template;
    let details =
        json!({ "tenant": tenant, "count": hand_ins, "course": template.course, "contest": template.contest });
    let action = Action { actor: by, action: "problem.grade", target: &template.problem, outcome: DONE, details };
    let mut connection = pool.get().await?;
    audit::record(&mut connection, &action).await?;
    let (contest, course) = (template.contest.as_deref(), template.course.as_deref());
    scales::move_to_current(&mut connection, tenant, Some(&template.problem), contest, course).await
}
