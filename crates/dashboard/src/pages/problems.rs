//! The uploaded problems, and one version of a problem.

use judge_relay_api::admin::{id_in, problems};
use judge_relay_api::error::ApiError;
use judge_relay_operations::problems::report::{self, ProblemVersion};
use judge_relay_protocol::problem::Policy;
use judge_relay_store::selection::Count;
use maud::{Markup, html};
use url::form_urlencoded::Serializer;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::pages::{problem_form, rejudge_form};
use crate::parts::{empty, number, pager_with_labels, time, verbatim};

/// The list of problems.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let list = problems::find(&context.api, &context.caller, &context.query).await?;
    let body = html! {
        div.lead { div { h1 { (context.label(L::UploadedProblems)) } p.quiet { (context.label(L::UploadedProblemsHelp)) } } }
        (problem_form::upload(context, None))
        section.sheet.bare {
            @if list.items.is_empty() { (empty(context, L::NoUploadedProblems)) } @else { (table(context, &list.items)) }
            (pager_with_labels(context, list.next.as_deref(), L::FirstPage, L::NextPage))
        }
    };
    Ok(Page::still(context.label(L::UploadedProblems), body))
}

/// One version, with the others of its problem. The address has the version's id, because a problem's may hold a slash.
pub(super) async fn version(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let report = report::show_version(context.api.session(&context.caller), id_in(id, "version of a problem")?).await?;
    let shown = &report.shown;
    let is_current = report.versions.first().is_some_and(|current| current.id == shown.id);
    let fact = |label, value: Markup| html! { div { dt { (context.label(label)) } dd { (value) } } };
    let policy = if shown.policy == Policy::Fuse { L::ProblemPolicyFuse } else { L::All };
    let body = html! {
        div.lead {
            h1 {
                (verbatim(&shown.problem_id)) " · " (context.label(L::Version)) " " (shown.version) " "
                @if is_current { span.badge.good { (context.label(L::ProblemVersionCurrent)) } }
                @else { span.badge.warn { (context.label(L::ProblemVersionReplaced)) } }
            }
            a href=(submissions(context, &shown.problem_id, &[])) { (context.label(L::Submissions)) }
        }
        (outdated(context, &shown.problem_id, report.outdated_verdicts))
        section.sheet { dl.facts {
            (fact(L::ProblemTimeLimit, html! { (shown.time_limit_ms) }))
            @if !shown.time_factors.is_empty() { (fact(L::ProblemTimeFactors, verbatim(&shown.time_factors_text()))) }
            (fact(L::ProblemMemoryLimit, html! { (shown.memory_limit_mib) }))
            (fact(L::ProblemOutputLimit, html! { (shown.output_limit_mib) }))
            (fact(L::ProblemJudgedBy, judging(context, shown)))
            @if !shown.arguments.is_empty() { (fact(L::ProblemArguments, verbatim(&shown.arguments.join(" ")))) }
            (fact(L::ProblemPolicy, html! { (context.label(policy)) }))
            (fact(L::ProblemSolutions, html! { (shown.solution_count) }))
        } }
        details.sheet {
            summary { (context.label(L::Cases)) " (" (shown.case_count) ")" }
            ol { @for name in &report.cases { li { (verbatim(name)) } } }
        }
        (problem_form::upload(context, Some(&shown.problem_id)))
        section.sheet { h2 { (context.label(L::ProblemVersions)) } (table(context, &report.versions)) }
    };
    Ok(Page::still(&shown.problem_id, body))
}

fn outdated(context: &PageContext, problem_id: &str, outdated: Count) -> Markup {
    let count = number(outdated.count) + if outdated.is_exact { "" } else { "+" };
    html! { @if outdated.count > 0 {
        section.sheet.bar {
            a href=(submissions(context, problem_id, &[("outdated", "true")])) { (context.named(L::ProblemOutdatedVerdicts, &count)) }
            @if context.may_operate() { (rejudge_form::compare_outdated(context, problem_id)) }
        }
    } }
}

/// A link to the problem's submissions.
fn submissions(context: &PageContext, problem_id: &str, filters: &[(&str, &str)]) -> String {
    let query = Serializer::new(String::new()).append_pair("problem_id", problem_id).extend_pairs(filters).finish();
    context.to(&format!("submissions?{query}"))
}

fn judging(context: &PageContext, version: &ProblemVersion) -> Markup {
    let label = match version.judging {
        "checker" => L::ProblemChecker,
        "interactor" => L::ProblemInteractor,
        _ => L::ProblemComparison,
    };
    html! { (context.label(label)) " (" (verbatim(version.convention.as_str())) ")" }
}

fn table(context: &PageContext, versions: &[ProblemVersion]) -> Markup {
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
                td { a href=(context.to(&format!("problems/{}", version.id))) { (verbatim(&version.problem_id)) } }
                td { (version.version) }
                td { (version.case_count) }
                td { (version.time_limit_ms) }
                td { (version.memory_limit_mib) }
                td { (judging(context, version)) }
                td { (time(context, version.created_at)) }
                td { (verbatim(&version.created_by)) }
            }
        } }
    } } }
}
