//! Scores: beside a verdict, and for each group of cases.

use judge_relay_protocol::problem::scoring::{GroupScore, Points};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::verbatim;

/// Points with at most two decimals. The tooltip has the exact value.
pub(super) fn rounded(points: impl Into<f64>) -> Markup {
    let exact: f64 = points.into();
    let short = ((exact * 100.0).round() / 100.0).to_string();
    let exact = exact.to_string();
    html! { @if short == exact { (exact) } @else { span title=(exact) { (short) } } }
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

/// The points of a submission in each group.
pub(super) fn groups(context: &PageContext, groups: &[GroupScore]) -> Markup {
    html! { section.sheet #groups data-key="groups" {
        h2 { (context.label(L::PointsByGroup)) }
        dl.facts { @for group in groups {
            div { dt { (verbatim(&group.name)) } dd { (points(context, Some(group.score), Some(group.max_score))) } }
        } }
    } }
}
