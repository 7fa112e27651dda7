//! A problem's own programs, such as its checker: the notice while one fails, their trial, and their sources.

use judge_relay_api::error::ApiError;
use judge_relay_api::listing::patience;
use judge_relay_judging::job::result::ProblemProgram;
use judge_relay_judging::languages::extension_of;
use judge_relay_operations::common::phrase::{Argument, Phrase, Text};
use judge_relay_operations::problems::report::{self, ProblemReport};
use judge_relay_operations::problems::sources::{self, JurySource};
use judge_relay_operations::problems::verify::{self, Verification};
use judge_relay_operations::reports::status::NoticeCode;
use maud::{Markup, html};

use super::problem_verification::{start_form, warnings};
use super::submission::highlight;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{number, verbatim};

/// The last lines are shown, because pasted headers come first.
const LINES_MAX: usize = 2_000;

/// The notice of the status about this problem. `submissions` is the link to those of the problem.
pub(super) async fn notice(context: &PageContext, problem_id: &str, submissions: &str) -> Result<Markup, ApiError> {
    let age = sources::last_failure(context.api.session(&context.caller), problem_id).await?;
    Ok(html! { div #checker-notice data-key="notice" data-follows { @if let Some(age) = age {
        @let values = [Argument::verbatim(problem_id), Argument::span(age)];
        section.sheet.failing {
            p { b { a href=(submissions) { (context.phrase(&Phrase::new(NoticeCode::CheckerFailing, values))) } } }
            p { (context.phrase(&Phrase::new(Text::Advice(NoticeCode::CheckerFailing), []))) }
        }
    } } })
}

/// For operators only.
pub(super) async fn section(
    context: &PageContext,
    problem: &ProblemReport,
    is_current: bool,
) -> Result<Markup, ApiError> {
    let shown = &problem.shown;
    let session = context.api.session(&context.caller);
    let trial = verify::newest(session, shown.id, true).await?;
    let mut listings = Vec::new();
    for source in sources::of_jury(session, &report::find_by_id(session, shown.id).await?).await? {
        listings.push(listing(context, &source).await);
    }
    let is_tried = problem.checks.tried == Some(true);
    let is_open = trial.as_ref().is_some_and(|trial| !trial.finished);
    let has_failed = trial.as_ref().is_some_and(|trial| !trial.compile_failures.is_empty());
    let title = match &*shown.judging {
        "interactor" => L::ProblemInteractor,
        "manager" => L::ProblemManager,
        "checker" => L::ProblemChecker,
        _ if shown.has_grader => L::ProblemGrader,
        _ => L::ProblemDriver,
    };
    Ok(html! { section.sheet.stack.failing[has_failed] #checker data-key="checker"
    data-follows data-unfinished[is_open] {
        div.lead {
            h2 { (context.label(title)) " " (state(context, trial.as_ref(), is_tried)) }
            @if is_current && !is_open && (has_failed || !is_tried) {
                (start_form(context, "trial", shown, [L::TrialButton, L::TrialConfirm, L::TrialEffect], &html! {
                    input type="hidden" name="checker_only" value="true" data-kind="json" data-default;
                }))
            }
        }
        @if let Some(trial) = &trial { (compile_failures(context, trial)) (warnings(context, trial)) }
        @for listing in &listings { (listing) }
    } })
}

pub(super) fn compile_failures(context: &PageContext, verification: &Verification) -> Markup {
    html! { @for failure in &verification.compile_failures { div.error-output {
        p.alarm { (context.named(L::DoesNotCompile, context.label(role_label(failure.program)))) }
        div.scroll.capped { pre.code translate="no" { (failure.message) } }
    } } }
}

const fn role_label(role: ProblemProgram) -> L {
    match role {
        ProblemProgram::Checker => L::ProblemChecker,
        ProblemProgram::Interactor => L::ProblemInteractor,
        ProblemProgram::Manager => L::ProblemManager,
        ProblemProgram::Grader => L::ProblemGrader,
        ProblemProgram::Driver => L::ProblemDriver,
    }
}

/// A version can be tried without a trial of its own, because unchanged programs aren't tried again.
fn state(context: &PageContext, trial: Option<&Verification>, is_tried: bool) -> Markup {
    let (colour, label) = match trial {
        Some(trial) if !trial.finished => ("", L::TrialIsRunning),
        Some(trial) if !trial.compile_failures.is_empty() => ("bad", L::CompileError),
        _ if is_tried => ("good", L::TrialPassed),
        Some(_) => ("warn", L::TrialNotPassed),
        None => ("", L::NotTried),
    };
    html! { span.badge.(colour) role="status" { (context.label(label)) } }
}

/// A line of one of the author's files.
struct Line<'a> {
    file: Option<&'a str>,
    number: usize,
    text: &'a str,
}

async fn listing(context: &PageContext, source: &JurySource) -> Markup {
    let mut lines = Vec::new();
    for part in sources::parts(&source.text).into_iter().filter(|part| part.file != Some("testlib.h")) {
        let numbered = (part.first_line..).zip(part.lines);
        lines.extend(numbered.map(|(number, text)| Line { file: part.file, number, text }));
    }
    let is_cut = lines.len() > LINES_MAX;
    lines.drain(..lines.len().saturating_sub(LINES_MAX));
    let text: String = lines.iter().flat_map(|line| [line.text, "\n"]).collect();
    let highlighted = highlight::lines(&text, extension_of(&source.language), patience(&context.api) / 4).await;
    let has_headers = lines.windows(2).any(|pair| pair[0].file != pair[1].file);
    html! { details.jury-source data-key=(source.role) {
        summary {
            (context.label(L::SourceCode)) ": "
            @match &source.file_name {
                Some(name) => (verbatim(name)),
                None => (context.label(role_label(source.role))),
            }
        }
        @if is_cut { p.quiet { (context.named(L::OnlyLastLines, &number(LINES_MAX))) } }
        div.scroll.capped { pre.code.listing translate="no" { @for (at, line) in lines.iter().enumerate() {
            @let begins_file = has_headers && (at == 0 || lines[at - 1].file != line.file);
            @if let Some(file) = line.file.filter(|_| begins_file) { b { (file) "\n" } }
            span data-line=(line.number) {
                (highlighted.get(at).cloned().unwrap_or_else(|| highlight::plain(line.text))) "\n"
            }
        } } }
    } }
}
