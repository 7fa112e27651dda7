//! Scores: beside a verdict, and for each group of cases.

use judge_relay_judging::problem::scoring::{self, GroupScore, Points, ScoreMode};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{number, verbatim};

/// Points with at most two decimals. The tooltip has the exact value.
pub(super) fn rounded(points: impl Into<f64>) -> Markup {
    let exact: f64 = points.into();
    let short = Points::try_from(exact).map_or(exact, |points| scoring::rounded(points).into()).to_string();
    let exact = exact.to_string();
    html! { @if short == exact { (exact) } @else { span title=(exact) { (short) } } }
}

pub(super) const fn mode_label(mode: ScoreMode) -> L {
    match mode {
        ScoreMode::Max => L::BestSubmission,
        ScoreMode::MaxSubtask => L::BestOfEachGroup,
    }
}

/// The score that follows a verdict's badge; nothing for a pass-fail problem.
pub(super) fn points(context: &PageContext, score: Option<Points>, max_score: Option<Points>) -> Markup {
    html! { @if let Some(score) = score {
        " " span.nowrap data-score title=(context.label(L::ScorePoints)) {
            b { (rounded(score)) }
            @if let Some(max_score) = max_score { " / " (rounded(max_score)) }
        } " "
    } }
}

/// The points of a submission in each group. The groups that have lost points come first.
pub(super) fn groups(context: &PageContext, groups: &[GroupScore]) -> Markup {
    let (scored, unscored): (Vec<_>, Vec<_>) = groups.iter().partition(|group| group.max_score > Points::default());
    let (passed, failed): (Vec<_>, Vec<_>) = scored.into_iter().partition(|group| group.score >= group.max_score);
    html! { section.sheet #groups data-key="groups" {
        h2 { (context.label(L::PointsByGroup)) }
        (group_list(context, L::GroupsNotPassed, "bad", &failed))
        (group_list(context, L::GroupsPassed, "good", &passed))
        (group_list(context, L::GroupsWithoutPoints, "quiet", &unscored))
    } }
}

fn group_list(context: &PageContext, heading: L, colour: &str, groups: &[&GroupScore]) -> Markup {
    html! { @if !groups.is_empty() { div.group-scores.(colour) {
        h3 { (context.named(heading, &number(groups.len()))) }
        ul { @for group in groups {
            // An ICPC package has all its groups in this folder.
            @let name = group.name.strip_prefix("secret/").unwrap_or(&group.name);
            li { (verbatim(name)) (points(context, Some(group.score), Some(group.max_score))) }
        } }
    } } }
}
