//! The score in a row. A row with an unusable score is imported without it, and counts as incomplete.

use judge_relay_judging::problem::scoring::{self, Points};
use judge_relay_protocol::Verdict;
use judge_relay_protocol::import::{OldScore, OldSubmission};
use judge_relay_store::problems::Version;
use judge_relay_tabular::Row;

use super::warnings::{Warning, WarningKind};

/// Gives the submission its score. `problem` is its uploaded problem, whose points are the default of `max_score`.
pub(super) fn add(item: &mut OldSubmission, row: &Row, problem: Option<&Version>) -> Option<Warning> {
    let verdict = item.verdict?;
    let problem_points = problem.map(|problem| scoring::max_score(&problem.definition.groups));
    item.score = match read(row, &item.problem_id, problem_points) {
        Ok(score) => score,
        Err(warning) => return Some(warning),
    };
    let mismatch = mismatch(item.score, verdict, problem_points?)?;
    Some(mismatch.with(&item.problem_id))
}

fn read(row: &Row, problem_id: &str, problem_points: Option<Points>) -> Result<Option<OldScore>, Warning> {
    if row.get("score").is_none() {
        return Ok(None);
    }
    let max_score = points(row, "max_score", problem_points)?.or(problem_points);
    let Some(score) = points(row, "score", max_score)? else { return Ok(None) };
    match max_score {
        // Many sites store 0 for a pass-fail problem.
        Some(Points { millionths: 0 }) if score.millionths == 0 => Ok(None),
        None | Some(Points { millionths: 0 }) => Err(WarningKind::NoMaxScore.with(problem_id)),
        Some(max_score) if score > max_score => Err(WarningKind::ScoreAboveMaximum.with(problem_id)),
        Some(max_score) => Ok(Some(OldScore { score, max_score, is_max_given: row.get("max_score").is_some() })),
    }
}

/// The points in a column. `highest` is the most that are expected there.
pub(super) fn points(row: &Row, column: &str, highest: Option<Points>) -> Result<Option<Points>, Warning> {
    let Some(text) = row.get(column) else { return Ok(None) };
    let number = row.decimal(column, highest.map(f64::from));
    let points = number.and_then(|number| Points::try_from(number).ok());
    points.map(Some).ok_or_else(|| WarningKind::InvalidScore.with(text))
}

/// Why the results would rank an old score wrongly against the scores that the uploaded problem gives.
fn mismatch(old: Option<OldScore>, verdict: Verdict, problem_points: Points) -> Option<WarningKind> {
    let Some(OldScore { score, max_score, .. }) = old else {
        // A program that does not compile has earned nothing.
        return (problem_points.millionths > 0 && verdict.is_eligible()).then_some(WarningKind::NoScore);
    };
    let full_score = if verdict == Verdict::Accepted { score } else { max_score };
    (full_score != problem_points).then_some(WarningKind::OtherMaxScore)
}
