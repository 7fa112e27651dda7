//! The result of a grading, once all verdicts are there.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{mem, slice};

use judge_relay_grading::download::Download;
use judge_relay_grading::download::platforms::Layout;
use judge_relay_grading::gradebook::{Gradebook, Summary};
use judge_relay_grading::grades::evidence::Unchecked;
use judge_relay_grading::grades::hand_in;
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::proof::Batch;
use judge_relay_grading::grades::question::GradingQuestion;
use judge_relay_grading::grades::statistics::Statistics;
use judge_relay_grading::grades::table::{Need, Row, Table};
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use judge_relay_operations::common::retry::again;
use judge_relay_operations::common::spreadsheet::{BYTE_ORDER_MARK, Dialect};
use judge_relay_operations::reports::results::{self, ResultTable};
use judge_relay_operations::{Outcome, Session};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::admission::Admission;
use super::digests::{self, Source};
use super::doubted_cases::DoubtedCase;
use super::feedback::{self, Feedback, Writer};
use super::inputs::points_of;
use super::namesakes::Namesake;
use super::options::Origin;
use super::proof;
use super::run::Run;
use super::snapshot::{Context, Judged, Snapshot};
use super::store::submissions::{CountedSubmission, counted_submissions};
use super::stored::{keeping, review};

/// Its paths may be in a temporary folder. [`Report::shown`] gives those that the teacher knows.
pub struct Report {
    pub problem: GradedProblem,
    /// Why grades are withheld.
    pub warnings: Vec<Warning>,
    pub doubted_cases: Vec<DoubtedCase>,
    pub unchecked: Unchecked,
    pub statistics: Statistics,
    pub download: Download,
    /// Only for a platform's download.
    pub layout: Option<&'static Layout>,
    /// At most one for each user.
    pub graded: Vec<Graded>,
    pub skipped: Vec<(PathBuf, Skip)>,
    pub doubts: Vec<Doubt>,
    pub namesakes: Vec<Namesake>,
    /// The problem's results, in which other submissions count too.
    pub results: ResultTable,
    /// The submissions that count there, but are no hand-ins of the stored grading.
    pub other_submissions: Vec<CountedSubmission>,
    /// By the students' names. Empty for the command's folder without a platform.
    pub hand_ins: Vec<Row>,
    pub questions: Vec<GradingQuestion>,
    pub faults: Vec<Fault>,
    pub gradebook: Option<FilledGradebook>,
    /// Empty unless the options ask for it.
    pub feedback: Feedback,
}

/// The problem that the hand-ins were graded for.
#[derive(Serialize, ToSchema)]
pub struct GradedProblem {
    pub problem_id: String,
    /// Its title.
    pub name: Option<String>,
    /// The current version; null if the problem is deleted.
    pub version: Option<i32>,
    /// The id of that version.
    pub version_id: Option<Uuid>,
}

pub struct FilledGradebook {
    pub csv: String,
    pub summary: Summary,
}

impl FilledGradebook {
    pub(super) fn of(empty: &Gradebook, outcomes: &[HandInOutcome<'_>]) -> FilledGradebook {
        FilledGradebook { csv: empty.fill(outcomes), summary: empty.summary(outcomes) }
    }
}

/// Why a grade may be missing or too low.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    #[error("A submission is parked or cancelled. See the status of the service, or rejudge the submission.")]
    Unjudged,
    #[error("A program may have gone unjudged. The lines that begin with `skipped` say why.")]
    Skipped,
    #[error("A grade may be too low. The lines that begin with `check` say why.")]
    Doubted,
    #[error("A hand-in has no verdict, and waits with an older version of the problem. Use --rejudge.")]
    UnjudgedAndOutdated,
    #[error("Some verdicts kept changing, and give no grade. Grade again when the rejudge has ended.")]
    Changing,
    #[error("Some hand-ins get no grade, because the problem may be at fault.")]
    Problem,
}

impl Report {
    /// Decides the grades, and stores the grading.
    pub(super) async fn of(
        run: &Run<'_>,
        download: Download,
        layout: Option<&'static Layout>,
        mut gradebook: Option<Gradebook>,
        snapshot: Snapshot,
        admission: &Admission,
        namesakes: Vec<Namesake>,
    ) -> Outcome<Report> {
        let Snapshot { mut judged, context: Context { version, mut evidence, .. } } = snapshot;
        let verdicts = mem::take(&mut judged.feedback);
        let mut warnings = mem::take(&mut judged.problem_faults);
        let version_id = version.as_ref().map(|version| version.id);
        let replaced = admission.with_other_number();
        let mut batch = Batch { graded: mem::take(&mut judged.graded), replaced, ..Batch::default() };
        if run.options.confirms {
            proof::confirm(run.session, &run.key, version_id, slice::from_mut(&mut batch), &mut evidence).await?;
        }
        warnings.extend(proof::withhold(slice::from_mut(&mut batch), &evidence));
        let graded = &batch.graded;
        let Judged { skipped, doubts, owners, .. } = &judged;
        let held = &admission.held;
        let mut hand_ins =
            hand_in::Run { download: &download, layout, owners, graded, skipped, doubts, held }.hand_ins();
        hand_ins.iter_mut().for_each(|hand_in| admission.complete(hand_in));
        if let Some((gradebook, file)) = gradebook.as_mut().zip(run.options.gradebook.as_ref()) {
            gradebook.assignment.inputs = digests::of_inputs(Source::Download, &file.content, &hand_ins);
        }
        let assignment = gradebook.as_ref().map(|gradebook| &gradebook.assignment);
        let outcomes = &HandInOutcome::all_of(&hand_ins, assignment, run.scaling);
        let covers = &feedback::covers(run.session, &download, graded, doubts).await?;
        let memories = keeping::memories(outcomes, assignment);
        keeping::store(run, layout, &hand_ins, &memories, &batch, covers, version_id).await?;
        keeping::remember(
            run.session,
            &run.key,
            assignment,
            memories.iter().filter(|(user, _)| held.contains_key(**user)),
        )
        .await?;
        review::run(run.session, &run.key).await?;
        let results = results::whole(run.session, &run.filter).await?;

        let grades = Vec::from_iter(outcomes.iter().filter_map(|outcome| outcome.grade.as_ref().ok().copied()));
        let problem_points = version.as_ref().and_then(points_of);
        let writer = Writer { covers, outcomes, evidence: &evidence, bytes: run.options.limits.feedback_bytes };
        let feedback = if run.options.with_feedback { writer.write(graded, verdicts) } else { Feedback::default() };
        for (user, bytes) in &feedback.cut_off {
            run.ask_to_check(user, &format!("the feedback is cut off after {bytes} bytes"));
        }
        Ok(Report {
            problem: GradedProblem {
                problem_id: run.options.template.problem.clone(),
                name: results.problems.first().and_then(|problem| problem.problem_name.clone()),
                version: version.as_ref().map(|version| version.number),
                version_id,
            },
            warnings,
            doubted_cases: Vec::new(),
            unchecked: evidence.unchecked(graded),
            statistics: Statistics::of(&grades, problem_points, graded, &evidence.case_names),
            hand_ins: outcomes.iter().filter(|_| run.options.origin != Origin::Teacher).map(Row::of).collect(),
            questions: GradingQuestion::all_of(outcomes),
            faults: faults(&download, layout, graded, &judged, outcomes),
            gradebook: gradebook.as_ref().map(|gradebook| FilledGradebook::of(gradebook, outcomes)),
            feedback,
            other_submissions: other_submissions(run, graded, admission).await?,
            graded: batch.graded,
            skipped: judged.skipped,
            doubts: judged.doubts,
            download,
            layout,
            namesakes,
            results,
        })
    }

    /// Whether a hand-in needs a rejudge with the problem's current version.
    pub fn is_outdated(&self) -> bool {
        self.graded.iter().any(|one| one.withheld == Some(Withheld::Outdated))
    }

    /// Whether each hand-in has a grade that can be relied on.
    pub fn is_complete(&self) -> bool {
        self.faults.is_empty() && self.questions.is_empty() && self.without_grade() == 0
    }

    pub fn without_grade(&self) -> usize {
        self.hand_ins.iter().filter(|row| row.need == Need::Grade).count()
    }

    /// The number of hand-ins whose submissions an earlier grading has made.
    pub fn unchanged(&self) -> usize {
        self.graded.iter().filter(|one| one.is_unchanged).count()
    }

    pub fn shown(&self, file: &Path) -> String {
        self.download.shown(&file.to_string_lossy())
    }
}

/// What a teacher gets instead of a filled gradebook.
pub fn table_as_csv(hand_ins: &[Row]) -> String {
    let Table { head, rows } = Table::of(hand_ins);
    let mut csv = format!("{BYTE_ORDER_MARK}{}", Dialect::DecimalPoint.line(&head));
    csv.extend(rows.iter().map(|row| Dialect::DecimalPoint.line(row)));
    csv
}

async fn other_submissions(run: &Run<'_>, graded: &[Graded], admission: &Admission) -> Outcome<Vec<CountedSubmission>> {
    let Session { pool, tenant, .. } = run.session;
    let mut counted = again(async || counted_submissions(pool, tenant, &run.filter, usize::MAX).await).await?;
    let own = BTreeSet::from_iter(graded.iter().map(|one| one.id).chain(admission.stored_submissions()));
    counted.retain(|one| !own.contains(&one.id));
    Ok(counted)
}

fn faults(
    download: &Download,
    layout: Option<&Layout>,
    graded: &[Graded],
    judged: &Judged,
    outcomes: &[HandInOutcome<'_>],
) -> Vec<Fault> {
    let kept: BTreeSet<u64> =
        outcomes.iter().filter(|one| one.is_kept()).filter_map(|one| one.hand_in.number).collect();
    let needs_grade = |file: &Path| {
        let path = download.relative(file);
        let number = layout.and_then(|layout| layout.platform.recognise(&path)?.number());
        number.is_none_or(|number| !kept.contains(&number))
    };
    let mut faults = Vec::new();
    let is_any = |holds: fn(&Graded) -> bool| graded.iter().any(|one| holds(one) && needs_grade(&one.program.file));
    if is_any(|one| matches!(one.withheld, Some(Withheld::FaultyProblem | Withheld::Unproven))) {
        faults.push(Fault::Problem);
    }
    if is_any(|one| one.withheld == Some(Withheld::Changing)) {
        faults.push(Fault::Changing);
    }
    // With a platform, the hand-in's remark says so.
    if layout.is_none() && is_any(|one| one.verdict.is_none() && one.withheld == Some(Withheld::Outdated)) {
        faults.push(Fault::UnjudgedAndOutdated);
    }
    if is_any(|one| one.verdict.is_none() && one.withheld.is_none()) {
        faults.push(Fault::Unjudged);
    }
    if judged.skipped.iter().any(|(file, why)| why.is_failure() && needs_grade(file)) {
        faults.push(Fault::Skipped);
    }
    if judged.doubts.iter().any(|doubt| doubt.withholds_grade && needs_grade(&doubt.file)) {
        faults.push(Fault::Doubted);
    }
    faults
}
