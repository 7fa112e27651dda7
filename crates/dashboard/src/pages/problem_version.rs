//! One version of a problem, with its changes, its actions and the other versions.

use judge_relay_api::error::ApiError;
use judge_relay_judging::problem::scoring::GroupRule;
use judge_relay_judging::problem::{Convention, Policy};
use judge_relay_operations::problems::report::{self, ProblemReport, ProblemVersion};
use judge_relay_operations::{OperationError, Outcome, Session};
use judge_relay_store::reports::selection::Count;
use maud::{Markup, html};
use url::form_urlencoded::Serializer;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::pages::submissions::program_form;
use crate::pages::{
    problem_activity, problem_case, problem_changes, problem_checker, problem_form, problem_verification, problems,
    rejudge_form, scores,
};
use crate::parts::{at_least, opener, verbatim};

/// `id` names a version, or a problem and thus its current version.
async fn find(session: Session<'_>, id: &str) -> Outcome<ProblemReport> {
    if let Ok(version) = id.parse() {
        match report::show_version(session, version).await {
            Err(OperationError::NotFound(_)) => {}
            found => return found,
        }
    }
    report::show(session, id, None).await
}

pub(super) async fn page(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let report = find(context.api.session(&context.caller), id).await?;
    let shown = &report.shown;
    let is_current = report.versions.first().is_some_and(|current| current.id == shown.id);
    let body = html! {
        div.lead {
            div {
                h1 {
                    (verbatim(&shown.problem_id)) " · " (context.label(L::Version)) " " (shown.version) " "
                    @if is_current { span.badge.good { (context.label(L::ProblemVersionCurrent)) } }
                    @else { span.badge.warn { (context.label(L::ProblemVersionReplaced)) } }
                }
                p.facts {
                    @if let Some(name) = &shown.name { (verbatim(name)) }
                    (checks(context, &report))
                    a href=(submissions(context, &shown.problem_id, &[])) { (context.label(L::Submissions)) }
                    @if context.may_operate() { (problem_form::download(context, shown)) }
                }
            }
            @if context.may_operate() { (actions(context, shown, is_current)) }
        }
        (problem_form::upload(context, Some(&shown.problem_id), is_current.then_some(&report.options)))
        @if is_current && context.may_operate() { (program_form::for_problem(context, &shown.problem_id).await?) }
        (problem_checker::notice(context, &shown.problem_id, &submissions(context, &shown.problem_id, &[])).await?)
        (outdated(context, &shown.problem_id, report.outdated_verdicts))
        section.sheet.stack {
            (facts(context, shown))
            @if shown.time_limit_guessed { p { (context.label(L::ProblemGuessHelp)) } }
        }
        @if context.may_operate() {
            @if report.checks.tried.is_some() { (problem_checker::section(context, &report, is_current).await?) }
            (problem_verification::section(context, &report, is_current).await?)
        }
        (problem_activity::section(context, &report).await)
        @if !shown.groups.is_empty() { (groups(context, shown)) }
        @if let Some(previous) = report.previous_version.filter(|_| !report.changes.is_empty()) {
            section.sheet #changes {
                h2 { (context.named(L::ProblemChangesSince, &previous.to_string())) }
                (problem_changes::of_report(context, &report).await?)
            }
        }
        (cases(context, &report))
        @if is_current && context.may_operate() { (problem_form::limits(context, shown)) }
        section.sheet { h2 { (context.label(L::ProblemVersions)) } (problems::table(context, &report.versions)) }
        @if is_current && context.may_operate() { (problem_form::delete(context, shown)) }
    };
    Ok(Page::still(&shown.problem_id, body))
}

/// Grading, verifying and running always use the current version.
fn actions(context: &PageContext, shown: &ProblemVersion, is_current: bool) -> Markup {
    let problem = Serializer::new(String::new()).append_pair("problem_id", &shown.problem_id).finish();
    html! { div.bar {
        @if is_current {
            a.button href=(context.to(&format!("grading?{problem}"))) { (context.label(L::GradeClass)) }
            // If there's nothing to start, it only goes to the section, which says why.
            button.plain form="verify" data-opens="verification" { (context.label(L::VerifyButton)) }
            (opener(context, "try", L::RunProgram, "plain"))
        } @else { (problem_form::restore(context, shown)) }
        (opener(context, "upload", L::UploadNextVersion, "plain"))
    } }
}

/// Whether the version was tried and verified. Unlike the sections with the details, this is for viewers too.
fn checks(context: &PageContext, report: &ProblemReport) -> Markup {
    let tried = match report.checks.tried {
        Some(true) => Some(("good", L::TrialPassed)),
        Some(false) => Some(("warn", L::TrialNotPassed)),
        None => None,
    };
    let verified = match report.checks.verified {
        Some(true) => Some(("good", L::VerificationPassed)),
        Some(false) => Some(("bad", L::VerificationNotPassed)),
        None => (report.shown.solution_count > 0).then_some(("", L::NoVerification)),
    };
    html! { span #checks data-follows {
        @for (colour, label) in tried.into_iter().chain(verified) { span.badge.(colour) { (context.label(label)) } " " }
    } }
}

fn facts(context: &PageContext, shown: &ProblemVersion) -> Markup {
    let fact = |label, value: Markup| html! { div { dt { (context.label(label)) } dd { (value) } } };
    let text = |label, text: &str| html! { @if !text.is_empty() { (fact(label, verbatim(text))) } };
    let policy = match shown.policy {
        Policy::All => L::All,
        Policy::Fuse if shown.groups.is_empty() => L::ProblemPolicyFuse,
        Policy::Fuse => L::ProblemPolicyScoring,
    };
    html! { dl.facts {
        (fact(L::ProblemTimeLimit, problems::time_limit(context, shown)))
        (text(L::ProblemTimeFactors, &shown.time_factors_text()))
        (fact(L::ProblemMemoryLimit, html! { (shown.memory_limit_mib) }))
        (fact(L::ProblemOutputLimit, html! { (shown.output_limit_mib) }))
        (fact(L::ProblemJudgedBy, problems::judging(context, shown)))
        @if let Some(count) = shown.processes { (fact(L::ProblemProcesses, html! { (count) })) }
        @if let Some(most) = shown.passes { (fact(L::ProblemPasses, html! { (most) })) }
        (text(L::ProblemArguments, &shown.arguments.join(" ")))
        (text(L::ProblemInputFile, shown.input_file.as_deref().unwrap_or_default()))
        (text(L::ProblemOutputFile, shown.output_file.as_deref().unwrap_or_default()))
        (fact(L::ProblemPolicy, html! { (context.label(policy)) }))
        @if let Some(points) = shown.max_score { (fact(L::ScorePoints, html! { (points) })) }
        @if shown.groups.len() > 1 {
            (fact(L::ScoreMode, html! { (context.label(scores::mode_label(shown.score_mode))) }))
        }
        (text(L::ProblemCheckerPoints, shown.checker_points.map_or("", |unit| unit.as_str())))
        (text(L::ProblemLanguages, &shown.languages.join(", ")))
        (text(L::ProblemIncludedFiles, &shown.included_files.join(", ")))
        (fact(L::ProblemPublicCases, html! { @if shown.open { (context.label(L::All)) } @else { (shown.samples.len()) } }))
        (fact(L::ProblemSolutions, html! { (shown.solution_count) }))
    } }
}

fn groups(context: &PageContext, shown: &ProblemVersion) -> Markup {
    let columns = [L::CaseGroup, L::ScorePoints, L::Cases, L::CaseGroupRule, L::CaseGroupRequires];
    let may_earn_parts = shown.checker_points.is_some() || shown.convention == Convention::Cms;
    let label = |rule| match rule {
        GroupRule::All if may_earn_parts => L::WorstCaseDecides,
        GroupRule::All => L::AllOrNothing,
        GroupRule::Each => L::ShareForEachCase,
        GroupRule::Grader => L::GraderDecides,
    };
    html! { section.sheet.bare #groups { div.scroll { table.cards {
        thead { tr { @for label in columns { th { (context.label(label)) } } } }
        tbody { @for group in &shown.groups { tr {
            td { (verbatim(&group.name)) }
            td { (scores::rounded(group.points)) }
            td { (group.case_count) }
            td { (context.label(label(group.rule))) }
            td { @if group.requires.is_empty() { "–" } @else { (verbatim(&group.requires.join(", "))) } }
        } } }
    } } } }
}

fn cases(context: &PageContext, report: &ProblemReport) -> Markup {
    let shown = &report.shown;
    html! { details.sheet #cases {
        summary { (context.label(L::Cases)) " (" (shown.case_count) ")" }
        ul { @for (number, name) in (1..).zip(&report.cases) { li {
            (problem_case::link(context, Some(shown.id), number, Some(name)))
            @if shown.samples.contains(name) { " " span.badge { (context.label(L::ProblemSample)) } }
        } } }
    } }
}

fn outdated(context: &PageContext, problem_id: &str, outdated: Count) -> Markup {
    let count = at_least(outdated);
    html! { @if outdated.count > 0 || !outdated.is_exact {
        section.sheet.bar {
            a href=(submissions(context, problem_id, &[("outdated", "true")])) {
                @if outdated.count > 0 { (context.named(L::ProblemOutdatedVerdicts, &count)) }
                @else { (context.label(L::ProblemOutdatedNotCounted)) }
            }
            @if outdated.count > 0 && context.may_operate() { (rejudge_form::compare_outdated(context, problem_id)) }
        }
    } }
}

/// A link to the problem's submissions.
fn submissions(context: &PageContext, problem_id: &str, filters: &[(&str, &str)]) -> String {
    let query = Serializer::new(String::new()).append_pair("problem_id", problem_id).extend_pairs(filters).finish();
    context.to(&format!("submissions?{query}"))
}
