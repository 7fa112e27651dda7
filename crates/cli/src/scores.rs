//! Scores in the output of commands.

use std::fmt::Display;

use judge_relay_judging::problem::scoring::{GroupScore, Points, rounded};

/// A verdict for a table, followed by its score if it has one. It's exact, so that a comparison shows any change.
pub(super) fn with_score(verdict: Option<impl Display>, score: Option<Points>) -> String {
    let score = score.map(|score| format!(" ({score})")).unwrap_or_default();
    verdict.map(|verdict| format!("{verdict}{score}")).unwrap_or_default()
}

/// The total and each group: `40 of 100 (small 40/40, large 0/60)`.
pub(super) fn by_group(groups: &[GroupScore]) -> String {
    let score: Points = groups.iter().map(|group| group.score).sum();
    let max_score: Points = groups.iter().map(|group| group.max_score).sum();
    let parts: Vec<String> = groups
        .iter()
        .map(|group| format!("{} {}/{}", group.name, rounded(group.score), rounded(group.max_score)))
        .collect();
    format!("{} of {} ({})", rounded(score), rounded(max_score), parts.join(", "))
}
