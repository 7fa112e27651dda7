//! One run. The form for a program copies the result from this page.

use judge_relay_api::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_api::report::ReportedCase;
use judge_relay_operations::events::payloads::Details;
use judge_relay_operations::problems::runs::{self, Run};
use maud::{Markup, html};

use super::{cases, compiler_message, explanations};
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;

pub(in crate::pages) async fn page(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    context.caller.must(Permission::Operate)?;
    let id = id.parse().map_err(|_| ApiError::NotFound("run"))?;
    let run = runs::read(context.api.session(&context.caller), id).await?;
    let title = context.label(L::TitleOfRun);
    let body = html! {
        h1 { (title) }
        @if run.state.is_final() { (result(context, &run)) } @else { p { (context.label(L::RunGoesOn)) } }
    };
    Ok(Page::live(title, body))
}

fn result(context: &PageContext, Run { failure, checker_failure, details, .. }: &Run) -> Markup {
    let cases = shown_cases(details);
    html! {
        div #ended-run {
            @if let Some(failure) = failure {
                section.sheet {
                    h2 { (context.label(L::RunHasFailed)) " " (context.message(&failure.reason)) }
                    @if let Some(detail) = &failure.detail { p.code { (detail) } }
                }
            }
            (explanations::checker_failure(context, checker_failure.as_ref()))
            (compiler_message(context, details.compile_message.as_deref()))
            @for one in &details.explanations { (explanations::section(context, one, &cases, None)) }
            @if !cases.is_empty() { (cases::section(context, &cases, None)) }
        }
    }
}

/// The API calls a case accepted if there was nothing to compare its output with. On a page, that would look like a
/// correct answer.
fn shown_cases(details: &Details) -> Vec<ReportedCase> {
    let mut cases = details.cases.clone();
    for (number, case) in (1..).zip(&mut cases) {
        let explanation = details.explanations.iter().find(|one| one.case == number);
        let is_unchecked = explanation.is_some_and(|one| one.output.is_some() && one.expected.is_none());
        if is_unchecked && case.verdict == "accepted" {
            case.verdict = "finished";
        }
    }
    cases
}
