//! The result of a grading, once all verdicts are there.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use judge_relay_grading::download::Download;
use judge_relay_grading::download::platforms::Layout;
use judge_relay_grading::gradebook::{Gradebook, Summary};
use judge_relay_grading::grades::hand_in::{self, HandIn};
use judge_relay_grading::grades::outcome::Outcome as HandInOutcome;
use judge_relay_grading::grades::table::{Need, Row};
use judge_relay_grading::hand_ins::skip::Skip;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_grading::projects::graded::Graded;

use super::feedback::{Feedback, Writer};
use super::judging::Judged;
use super::mismatches::Mismatches;
use super::namesakes::Namesake;
use super::run::Run;
use crate::Outcome;
use crate::reports::results::{self, ResultTable};

/// Its paths may be in a temporary folder. [`Report::shown`] gives those that the teacher knows.
pub struct Report {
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
}

impl Report {
    pub(super) async fn read(
        run: &Run<'_>,
        download: Download,
        layout: Option<&'static Layout>,
        gradebook: Option<Gradebook>,
        judged: Judged,
        namesakes: Vec<Namesake>,
    ) -> Outcome<Report> {
        let results = results::whole(run.session, &run.filter).await?;
        let assignment = gradebook.as_ref().map(|gradebook| &gradebook.assignment);
        let hand_ins = layout.map(|layout| hand_ins(&download, layout, &judged, &results)).unwrap_or_default();
        let outcomes = &Vec::from_iter(hand_ins.into_iter().map(|one| HandInOutcome::decide(one, assignment)));
        let writer = Writer { run, download: &download, results: &results, outcomes, doubts: &judged.doubts };
        let fill = |empty: &Gradebook| FilledGradebook { csv: empty.fill(outcomes), summary: empty.summary(outcomes) };
        Ok(Report {
            mismatches: Mismatches::read(run.session, &run.filter, &judged.graded).await?,
            hand_ins: outcomes.iter().map(Row::of).collect(),
            faults: faults(&download, layout, &judged, outcomes),
            gradebook: gradebook.as_ref().map(fill),
            feedback: if run.options.with_feedback { writer.write(&judged.graded).await? } else { Feedback::default() },
            graded: judged.graded,
            skipped: judged.skipped,
            doubts: judged.doubts,
            download,
            layout,
            namesakes,
            results,
        })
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

fn hand_ins(download: &Download, layout: &'static Layout, judged: &Judged, results: &ResultTable) -> Vec<HandIn> {
    let Judged { graded, skipped, doubts } = judged;
    let outdated = results.items.iter().filter(|row| row.cells.values().any(|cell| cell.outdated));
    let outdated = outdated.map(|row| row.user_id.as_str()).collect();
    hand_in::Run { download, layout, graded, skipped, doubts, outdated }.hand_ins()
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
    if judged.graded.iter().any(|one| one.verdict.is_none() && needs_grade(&one.program.file)) {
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
