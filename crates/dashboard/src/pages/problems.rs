//! The list of uploaded problems.

use judge_relay_api::admin::problems;
use judge_relay_api::error::ApiError;
use judge_relay_judging::problem::Convention;
use judge_relay_operations::problems::report::ProblemVersion;
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::pages::problem_form;
use crate::parts::{empty_list, header, opener, pager_with_labels, tenant_field, time, verbatim};

/// The list of problems.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let list = problems::find(&context.api, &context.caller, context.query.read()?).await?;
    let body = html! {
        (header(context, L::UploadedProblems, L::UploadedProblemsHelp, &opener(context, "upload", L::UploadProblem, "")))
        (problem_form::upload(context, None, None))
        (filters(context))
        section.sheet.bare {
            @if list.items.is_empty() { (empty_list(context, L::NoUploadedProblems, L::NoMatchingProblem)) } @else { (table(context, &list.items)) }
            (pager_with_labels(context, list.next.as_deref(), L::FirstPage, L::NextPage))
        }
    };
    Ok(Page::still(context.label(L::UploadedProblems), body))
}

pub(super) fn filters(context: &PageContext) -> Markup {
    html! {
        form.sheet.bar method="get" role="search" {
            label.grow {
                span { (context.label(L::SearchWordsHint)) }
                input type="search" name="q" value=(context.given("q")) maxlength="80" autocomplete="off";
            }
            (tenant_field(context))
            button { (context.label(L::Search)) }
        }
    }
}

pub(super) fn time_limit(context: &PageContext, version: &ProblemVersion) -> Markup {
    html! {
        (version.time_limit_ms)
        @if version.time_limit_guessed { " " span.badge.warn { (context.label(L::ProblemGuess)) } }
    }
}

pub(super) fn judging(context: &PageContext, version: &ProblemVersion) -> Markup {
    let label = |way: &str| match way {
        "checker" => context.label(L::ProblemChecker),
        "interactor" => context.label(L::ProblemInteractor),
        "manager" => context.label(L::ProblemManager),
        _ => context.label(L::ProblemComparison),
    };
    html! {
        @match (&*version.judging, version.convention) {
            ("comparison", Convention::Icpc) => { (context.label(L::ComparesTokens)) }
            ("comparison", Convention::Cms) => { (context.label(L::ComparesTokensByLine)) }
            ("comparison", _) => { (context.label(L::ComparesLines)) }
            (way, Convention::Heng) => { (label(way)) }
            (way, convention) => { (label(way)) " (" (verbatim(convention.as_str())) ")" }
        }
        @if let Some(way) = &version.after_interactor { " → " (label(way)) }
        @if version.has_grader { " → " (context.label(L::ProblemGrader)) }
    }
}

pub(super) fn table(context: &PageContext, versions: &[ProblemVersion]) -> Markup {
    let columns = [
        L::Problem,
        L::Version,
        L::Cases,
        L::ProblemTimeLimit,
        L::ProblemMemoryLimit,
        L::ProblemJudgedBy,
        L::UploadedWhen,
        L::Who,
    ];
    html! { div.scroll { table.cards {
        thead { tr { @for label in columns { th { (context.label(label)) } } } }
        tbody { @for version in versions {
            tr data-key=(version.id) {
                td {
                    a href=(context.to(&format!("problems/{}", version.id))) { (verbatim(&version.problem_id)) }
                    @if let Some(name) = &version.name { small.below { (verbatim(name)) } }
                }
                td { (version.version) }
                td { (version.case_count) }
                td { (time_limit(context, version)) }
                td { (version.memory_limit_mib) }
                td { (judging(context, version)) }
                td { (time(context, version.created_at)) }
                td { (verbatim(&version.created_by)) }
            }
        } }
    } } }
}
