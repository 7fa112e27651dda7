//! Scores: beside a verdict, and for each group of cases.

use judge_relay_protocol::problem::scoring::{GroupScore, Points};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::verbatim;

/// The score that follows a verdict's badge; nothing for a pass-fail problem.
pub(super) fn points(context: &PageContext, score: Option<Points>, max_score: Option<Points>) -> Markup {
    html! { @if let Some(score) = score {
        " " span.nowrap data-score title=(context.label(L::ScorePoints)) {
            b { (score) }
            @if let Some(max_score) = max_score { " / " (max_score) }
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
