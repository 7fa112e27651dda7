//! The input and the answer of one case, for operators only.

use judge_relay_api::admin::id_in;
use judge_relay_api::auth::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_judging::problem::case_title;
use judge_relay_operations::problems::cases::{self, CaseFile};
use judge_relay_operations::problems::report;
use maud::{Markup, html};
use uuid::Uuid;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{number, verbatim};

/// `id` is the version's.
pub(super) async fn page(context: &PageContext, id: &str, case: &str) -> Result<Page, ApiError> {
    context.caller.must(Permission::Operate)?;
    let session = context.api.session(&context.caller);
    let version = report::find_by_id(session, id_in(id, "version of a problem")?).await?;
    let case = cases::read(session, &version, case.parse().map_err(|_| ApiError::NotFound("case"))?).await?;
    let to_case = |number: usize| context.to(&format!("problems/{id}/cases/{number}"));
    let title = case_title(case.number, Some(&case.name));
    let body = html! {
        div.lead {
            div {
                h1 {
                    (context.label(L::ProblemCase)) " " (verbatim(&title))
                    @if case.sample { " " span.badge { (context.label(L::ProblemSample)) } }
                }
                a href=(context.to(&format!("problems/{id}"))) {
                    (verbatim(&version.problem_id)) " · " (context.label(L::Version)) " " (version.number)
                }
            }
            div.facts {
                @if case.number > 1 { a href=(to_case(case.number - 1)) { (context.label(L::ProblemPreviousCase)) } }
                @if case.number < version.definition.cases.len() {
                    a href=(to_case(case.number + 1)) { (context.label(L::ProblemNextCase)) }
                }
            }
        }
        (file(context, L::ProblemCaseInput, &case.input))
        (file(context, L::ProblemCaseAnswer, &case.answer))
    };
    Ok(Page::still(&title, body))
}

/// The case's title. It's a link if the problem was uploaded and the reader may see its data.
pub(super) fn link(context: &PageContext, version: Option<Uuid>, number: usize, name: Option<&str>) -> Markup {
    let title = case_title(number, name);
    // A page can list thousands of cases, and a number needs no markup.
    let text = if title == number.to_string() {
        html! { (title) }
    } else {
        verbatim(&title)
    };
    match version.filter(|_| context.may_operate()) {
        Some(version) => html! { a href=(context.to(&format!("problems/{version}/cases/{number}"))) { (text) } },
        None => text,
    }
}

fn file(context: &PageContext, title: L, file: &CaseFile) -> Markup {
    html! { section.sheet {
        h2 { (context.label(title)) " " small { (context.named(L::ProblemFileBytes, &number(file.bytes))) } }
        @if file.truncated { p.quiet { (context.label(L::ProblemFileIsCut)) } }
        // A browser drops the line feed that follows the tag.
        div.scroll.capped tabindex="0" { pre.code translate="no" { "\n" (file.text) } }
    } }
}
