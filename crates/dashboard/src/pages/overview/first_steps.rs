//! What to do first, for a tenant that has neither problems nor submissions.

use judge_relay_api::error::ApiError;
use judge_relay_api::listing::patience;
use judge_relay_operations::problems::report;
use judge_relay_store::reports::search::{Search, Terms};
use judge_relay_store::reports::selection::Selection;
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::manual;

/// The steps aren't worth a late overview, so a slow or failed query just leaves them out.
pub(super) async fn section(context: &PageContext) -> Markup {
    let is_new = tokio::time::timeout(context.api.store_limit / 3, is_new(context)).await;
    // Live updates leave this alone, so that the buttons below it don't move.
    html! { div.stack #first-steps data-kept { @if matches!(is_new, Ok(Ok(true))) { (steps(context)) } } }
}

async fn is_new(context: &PageContext) -> Result<bool, ApiError> {
    let (api, terms) = (&context.api, Terms::default());
    let search = api.store(Search::start(&api.pool, &context.caller.tenant, &terms, patience(api))).await?;
    Ok(api.store(search.page(&Selection::default(), None, 1, patience(api))).await?.rows.is_empty()
        && report::list(api.session(&context.caller), "", None, 1).await?.items.is_empty())
}

fn steps(context: &PageContext) -> Markup {
    let button = |address: String, label, is_plain: bool| {
        html! { @if context.may_operate() { a.button.plain[is_plain] href=(address) { (context.label(label)) } } }
    };
    let guide = |place, label| html! { a href=(manual::address(&context.page, place)) { (context.label(label)) } };
    let steps = [
        (
            L::UploadProblem,
            L::FirstStepUpload,
            html! {
                (button(context.to("problems") + "#upload", L::UploadProblem, false))
                (guide("docs/guides/problems.md", L::HowToPrepareProblem))
            },
        ),
        (L::TryProgram, L::FirstStepTry, button(context.to("submissions") + "#try", L::SubmitOne, true)),
        (
            L::GradeOrConnect,
            L::FirstStepUse,
            html! {
                (button(context.to("grading"), L::GradeClass, true))
                (guide("docs/guides/api.md", L::ConnectBackend))
            },
        ),
    ];
    html! { section.sheet {
        h2 { (context.label(L::GetStarted)) }
        @if !context.may_operate() { p { (context.label(L::AskAnOperator)) } }
        ol { @for (title, text, links) in steps {
            li { h3 { (context.label(title)) } p.quiet { (context.label(text)) } div.bar { (links) } }
        } }
    } }
}
