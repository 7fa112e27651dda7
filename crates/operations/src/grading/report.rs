//! The result of a grading, once all verdicts are there.

use std::collections::BTreeSet;
use std::mem;
use std::path::{Path, PathBuf};

use judge_relay_grading::download::Download;
use judge_relay_grading::download::platforms::Layout;
use judge_relay_grading::gradebook::{Gradebook, Summary};
use judge_relay_grading::grades::class;
use judge_relay_grading::grades::evidence::Unchecked;
use judge_relay_grading::grades::hand_in::{self, Score};
use judge_relay_grading::grades::outcome::{Grade, Outcome as HandInOutcome};
use judge_relay_grading::grades::statistics::Statistics;
use judge_relay_grading::grades::table::{Need, Row};
use judge_relay_grading::grades::warning::Warning;
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::{Graded, Withheld};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::doubted_cases::DoubtedCase;
use super::feedback::{Feedback, Writer};
use super::inputs::points_of;
use super::mismatches::Mismatches;
use super::namesakes::Namesake;
use super::run::Run;
use super::snapshot::{Context, Judged, Snapshot};
use crate::reports::results::ResultTable;

/// Its paths may be in a temporary folder. [`Report::shown`] gives those that the teacher knows.
pub struct Report {
    pub problem: GradedProblem,
    /// The signs that the problem is at fault.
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
    pub mismatches: Mismatches,
    /// By the students' names. Empty without a platform.
    pub hand_ins: Vec<Row>,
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
    pub(super) fn of(
        run: &Run<'_>,
        download: Download,
        layout: Option<&'static Layout>,
        gradebook: Option<Gradebook>,
        snapshot: Snapshot,
        namesakes: Vec<Namesake>,
    ) -> Report {
        let Snapshot { mut judged, context: Context { version, evidence, results, mismatches, .. } } = snapshot;
        let verdicts = mem::take(&mut judged.feedback);
        let mut warnings = mem::take(&mut judged.problem_faults);
        warnings.extend(class::review(&mut judged.graded, &evidence, run.options.writes_zeros));
        let Judged { graded, skipped, doubts, .. } = &judged;
        let hand_ins =
            layout.map(|layout| hand_in::Run { download: &download, layout, graded, skipped, doubts }.hand_ins());
        let assignment = gradebook.as_ref().map(|gradebook| &gradebook.assignment);
        let outcomes =
            &Vec::from_iter(hand_ins.into_iter().flatten().map(|one| HandInOutcome::decide(one, assignment)));
        let grades = match layout {
            Some(_) => Vec::from_iter(outcomes.iter().filter_map(|outcome| outcome.grade.as_ref().ok().copied())),
            None => graded.iter().filter(|one| one.withheld.is_none()).filter_map(Score::of).map(Grade::of).collect(),
        };
        let problem_points = version.as_ref().and_then(points_of);
        let writer = Writer { run, download: &download, results: &results, outcomes, doubts, evidence: &evidence };
        let fill = |empty: &Gradebook| FilledGradebook { csv: empty.fill(outcomes), summary: empty.summary(outcomes) };
        Report {
            problem: GradedProblem {
                problem_id: run.options.template.problem.clone(),
                name: results.problems.first().and_then(|problem| problem.problem_name.clone()),
                version: version.as_ref().map(|version| version.number),
                version_id: version.map(|version| version.id),
            },
            warnings,
            doubted_cases: Vec::new(),
            unchecked: evidence.unchecked(graded),
            statistics: Statistics::of(&grades, problem_points, graded, &evidence.case_names),
            hand_ins: outcomes.iter().map(Row::of).collect(),
            faults: faults(&download, layout, &judged, outcomes),
            gradebook: gradebook.as_ref().map(fill),
            feedback: if run.options.with_feedback { writer.write(graded, verdicts) } else { Feedback::default() },
            graded: judged.graded,
            skipped: judged.skipped,
            doubts: judged.doubts,
            download,
            layout,
            namesakes,
            results,
            mismatches,
        }
    }

    /// Whether a hand-in needs a rejudge with the problem's current version.
    pub fn is_outdated(&self) -> bool {
        self.graded.iter().any(|one| one.withheld == Some(Withheld::Outdated))
    }

    /// Whether each hand-in has a grade that can be relied on.
    pub fn is_complete(&self) -> bool {
        self.faults.is_empty() && self.without_grade() == 0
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

fn faults(download: &Download, layout: Option<&Layout>, judged: &Judged, outcomes: &[HandInOutcome<'_>]) -> Vec<Fault> {
    let kept: BTreeSet<u64> =
        outcomes.iter().filter(|one| one.is_kept()).filter_map(|one| one.hand_in.number).collect();
    let needs_grade = |file: &Path| {
        let path = download.relative(file);
        let number = layout.and_then(|layout| layout.platform.recognise(&path)?.number());
        number.is_none_or(|number| !kept.contains(&number))
    };
    let mut faults = Vec::new();
    let is_any =
        |holds: fn(&Graded) -> bool| judged.graded.iter().any(|one| holds(one) && needs_grade(&one.program.file));
    if is_any(|one| matches!(one.withheld, Some(Withheld::FaultyProblem | Withheld::UnprovenZero))) {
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
