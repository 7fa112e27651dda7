//! The panel with the problems of the status.

use judge_relay_operations::status::{Facts, Problem};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::panels::Panel;

/// The problems of the last facts, and those that this process knows without PostgreSQL.
pub(super) fn of_panel(context: &PageContext, facts: &Panel<Facts>) -> Vec<Problem> {
    let mut stores = facts.last().map(|facts| facts.stores.clone()).unwrap_or_default();
    stores.add_own(&context.api.health, context.caller.is_environment_admin);
    match facts.last() {
        Some(facts) => {
            let mut facts = facts.clone();
            facts.stores = stores;
            facts.problems()
        }
        None => stores.problems(),
    }
}

/// The panel. Its height is fixed, so that a new problem moves nothing; the heading says how many there are.
pub(super) fn list(context: &PageContext, facts: &Panel<Facts>, problems: &[Problem]) -> Markup {
    let count = if problems.is_empty() { String::new() } else { format!(" ({})", problems.len()) };
    html! {
        (facts.heading(context, &format!("{}{count}", context.label(L::Problems))))
        ul.problems tabindex="0" aria-label=(context.label(L::Problems)) {
            @if problems.is_empty() && facts.current().is_none() { li { b { (context.label(L::ProblemsUnknown)) } p { (context.label(L::PanelIsSlow)) } } }
            @else if problems.is_empty() { li.good { b { (context.label(L::AllIsWell)) } p { (context.label(L::AllIsWellMore)) } } }
            @for problem in problems {
                @let text = context.preferences.phrase(&problem.phrase);
                li.bad[problem.urgent] {
                    b { @if let Some(page) = problem.page { a href=(context.to(page)) { (text) } } @else { (text) } }
                    @if let Some(detail) = &problem.detail { p { (context.message(detail)) } }
                    p { (context.preferences.text(problem.advice_key)) }
                }
            }
        }
    }
}
