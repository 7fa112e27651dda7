//! The verification of a problem's solutions: its button, its progress and its results. For operators only.

use judge_relay_api::error::ApiError;
use judge_relay_judging::problem::difference::Subject;
use judge_relay_judging::problem::{Label, case_title_among};
use judge_relay_operations::problems::report::{ProblemReport, ProblemVersion};
use judge_relay_operations::problems::verify::{self, Trial, Verification};
use maud::{Markup, html};

use super::{problem_checker, problem_form, scores};
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{Button, number, time, verbatim, verdict};

pub(super) async fn section(
    context: &PageContext,
    report: &ProblemReport,
    is_current: bool,
) -> Result<Markup, ApiError> {
    let shown = &report.shown;
    let newest = verify::newest(context.api.session(&context.caller), shown.id, false).await?;
    if newest.is_none() && !is_current {
        return Ok(html! {});
    }
    let is_open = newest.as_ref().is_some_and(|verification| !verification.finished);
    let options = html! {
        input type="hidden" name="derive_time_limit" value=(shown.time_limit_guessed) data-kind="json" data-default;
        label.check {
            input type="checkbox" name="pypy" value="true" data-kind="json";
            span { (context.label(L::VerifyWithPypy)) }
        }
    };
    Ok(html! { section.sheet.stack #verification data-key="verification" data-follows data-unfinished[is_open] {
        div.lead {
            h2 { (context.label(L::Verification)) }
            @if is_current && !is_open && shown.solution_count > 0 {
                (start_form(context, "verify", shown, [L::VerifyButton, L::VerifyConfirm, L::VerifyEffect], &options))
            }
            @if let Some(open) = newest.as_ref().filter(|_| is_open) { (stop_button(context, open)) }
        }
        @match &newest {
            Some(verification) => (results(context, verification, &report.cases, is_current)),
            None if shown.solution_count > 0 => p.quiet { (unverified(context, report).await?) },
            None => p.quiet { (context.label(L::NothingToVerify)) " " code { "submissions/accepted/" } },
        }
    } })
}

/// Storing a derived time limit adds a version, whose solutions were verified in the previous one.
async fn unverified(context: &PageContext, report: &ProblemReport) -> Result<String, ApiError> {
    let is_limit = |subject| matches!(subject, Subject::TimeLimit | Subject::TimeLimitGuessed);
    let previous = report.versions.iter().find(|version| Some(version.version) == report.previous_version);
    if let Some(previous) = previous
        && report.changes.iter().all(|change| is_limit(change.subject))
        && let Some(verification) = verify::newest(context.api.session(&context.caller), previous.id, false).await?
        && verification.derived_time_limit_ms == Some(report.shown.time_limit_ms)
    {
        return Ok(context.named(L::VerifiedBefore, &previous.version.to_string()));
    }
    Ok(context.label(L::NotVerified).to_owned())
}

/// A form that starts a verification with these fields.
pub(super) fn start_form(
    context: &PageContext,
    id: &str,
    shown: &ProblemVersion,
    [button, confirm, effect]: [L; 3],
    fields: &Markup,
) -> Markup {
    html! {
        form.act.bar id=(id) data-url=(problem_form::route(context, shown, "/verifications"))
            data-confirm=(context.named(confirm, &shown.problem_id)) data-ask=(context.label(effect))
            data-started=(context.label(L::VerificationStarted)) { (fields) button { (context.label(button)) } }
    }
}

fn stop_button(context: &PageContext, verification: &Verification) -> Markup {
    let route = format!("admin/verifications/{}:stop", verification.id);
    let labels = [L::StopVerification, L::StopVerificationConfirm, L::StopVerificationEffect];
    Button::plain(context, route, labels, &verification.problem_id).of(context)
}

pub(super) fn warnings(context: &PageContext, verification: &Verification) -> Markup {
    html! { @for warning in &verification.warnings { p.verification-warning { (context.message(warning)) } } }
}

fn results(context: &PageContext, verification: &Verification, case_names: &[String], is_current: bool) -> Markup {
    let judged = verification.solutions.len();
    let total = judged + verification.waiting.len();
    let agreeing = verification.solutions.iter().filter(|trial| trial.agrees).count();
    let colour = if verification.passed { "good" } else { "bad" };
    html! {
        p role="status" {
            @if verification.finished {
                span.badge.(colour) { (context.named(L::SolutionsAgree, &format!("{agreeing} / {total}"))) }
                " " (time(context, verification.started_at))
            } @else {
                span #judged-solutions { (context.named(L::SolutionsJudged, &format!("{judged} / {total}"))) }
                progress value=(judged) max=(total.max(1)) aria-labelledby="judged-solutions" {}
            }
        }
        @if let Some(time_ms) = verification.derived_time_limit_ms {
            div.lead data-key="derived" {
                p { b { (context.named(L::DerivedTimeLimit, &number(time_ms))) } }
                @if is_current && verification.finished { (store_form(context, verification, time_ms)) }
            }
        }
        (problem_checker::compile_failures(context, verification))
        (warnings(context, verification))
        (table(context, verification, case_names))
    }
}

fn store_form(context: &PageContext, verification: &Verification, time_ms: u32) -> Markup {
    let route = format!("admin/verifications/{}:store-time-limit", verification.id);
    html! {
        form.act data-url=(context.api(&route)) data-then=(context.to("problems/"))
            data-confirm=(context.named(L::StoreTimeLimitConfirm, &number(time_ms)))
            data-ask=(context.label(L::UploadEffect)) { button { (context.label(L::StoreTimeLimit)) } }
    }
}

fn table(context: &PageContext, verification: &Verification, case_names: &[String]) -> Markup {
    let columns = [L::ProblemSolution, L::ExpectedVerdict, L::Verdict, L::CaseTime];
    let unjudged = if verification.finished { L::Stopped } else { L::ResultUnjudged };
    html! { div.scroll data-key="solutions" { table.cards {
        thead { tr { @for label in columns { th { (context.label(label)) } } } }
        tbody {
            @for trial in &verification.solutions { (judged(context, trial, case_names)) }
            @for solution in &verification.waiting { tr data-key=(solution.path) {
                td { (verbatim(&solution.path)) }
                td { (context.label(expected(solution.expected))) }
                td { span.badge { (context.label(unjudged)) } }
                td { "–" }
            } }
            @for solution in &verification.skipped { tr data-key=(solution.path) {
                td { (verbatim(&solution.path)) }
                td { "–" }
                td { div { (context.label(L::SolutionSkipped)) small.below { (context.message(&solution.reason)) } } }
                td { "–" }
            } }
        }
    } } }
}

fn judged(context: &PageContext, trial: &Trial, case_names: &[String]) -> Markup {
    let details: Vec<&str> = trial.message.iter().chain(&trial.error_output).map(|text| text.trim_end()).collect();
    let has_details = !trial.agrees && !details.is_empty();
    html! { tr data-key=(trial.path) {
        td { a href=(context.to(&format!("submissions/{}", trial.submission_id))) { (verbatim(&trial.path)) } }
        td { (context.label(expected(trial.expected))) }
        td.wide[has_details] { div {
            (verdict(context, trial.verdict)) " " (scores::points(context, trial.score, trial.max_score)) " "
            @if !trial.agrees { span.alarm { (context.label(L::SolutionDiffers)) } }
            @if let Some(case) = &trial.failing_case {
                small.below { (context.label(L::ProblemCase)) " " (verbatim(&case_title_among(case_names, case))) }
            }
            @if has_details {
                div.error-output { div.scroll.capped { pre.code translate="no" { (details.join("\n")) } } }
            }
        } }
        td { span.nowrap {
            @if let Some(time_ms) = trial.time_ms { (number(time_ms)) " / " (number(trial.time_limit_ms)) " ms" }
            @else { "–" }
        } }
    } }
}

const fn expected(label: Label) -> L {
    match label {
        Label::Accepted => L::Accepted,
        Label::WrongAnswer => L::WrongAnswer,
        Label::TimeLimitExceeded => L::TimeLimitExceeded,
        Label::RunTimeError => L::RuntimeError,
        Label::Rejected => L::ExpectedAnyFailure,
        Label::BruteForce => L::ExpectedTimeOrCrash,
        Label::PartiallyAccepted => L::ExpectedSomePoints,
    }
}
