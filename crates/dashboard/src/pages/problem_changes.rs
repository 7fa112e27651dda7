//! The difference between two versions of a problem.

use judge_relay_api::error::ApiError;
use judge_relay_judging::problem::difference::{Change, Kind, Subject};
use judge_relay_operations::problems::changed_lines::{self, ChangedFile};
use judge_relay_operations::problems::report::ProblemReport;
use maud::{Markup, html};
use serde_json::Value;

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::verbatim;

/// The changes since the previous version, with the changed lines if the reader may open the cases.
pub(super) async fn of_report(context: &PageContext, report: &ProblemReport) -> Result<Markup, ApiError> {
    let session = context.api.session(&context.caller);
    let files = if context.may_operate() { changed_lines::of_report(session, report).await? } else { Vec::new() };
    Ok(list(context, &report.changes, &files))
}

/// One item for each change. `previews.js` makes the same list for a dry run.
pub(super) fn list(context: &PageContext, changes: &[Change], files: &[ChangedFile]) -> Markup {
    html! { div.scroll.capped tabindex="0" { ul.problem-changes { @for (index, change) in changes.iter().enumerate() {
        @let values: Vec<&str> = change.before.iter().chain(&change.after).map(String::as_str).collect();
        li {
            span.badge { (context.label(kind_label(change.kind))) } " " (context.label(subject_label(change.subject)))
            @if let Some(name) = &change.name { " " b { (verbatim(name)) } }
            @if !values.is_empty() { ": " (verbatim(&values.join(" → "))) }
            @if let Some(file) = files.iter().find(|file| file.change == index) {
                pre.code.listing translate="no" { @for line in &file.lines {
                    @if line.added { ins data-line={ (line.number) " +" } { (line.text) "\n" } }
                    @else { del data-line={ (line.number) " −" } { (line.text) "\n" } }
                } }
            }
        }
    } } } }
}

/// The labels that the script needs for an upload, as JSON.
pub(super) fn labels(context: &PageContext) -> String {
    let kinds = Kind::ALL.map(|kind| (kind.as_str(), kind_label(kind)));
    let subjects = Subject::ALL.map(|subject| (subject.as_str(), subject_label(subject)));
    let others = [
        ("kept_options", L::UploadKeptOptions),
        ("pass_fail", L::UploadIsPassFail),
        ("verify", L::UploadVerify),
        ("trying", L::UploadIsTrying),
        ("verifying", L::UploadIsVerifying),
        ("unfinished", L::TrialUnfinished),
        ("resume", L::ResumeTrial),
    ];
    let words = kinds.into_iter().chain(subjects).chain(others);
    words.map(|(word, label)| (word, context.label(label))).collect::<Value>().to_string()
}

const fn kind_label(kind: Kind) -> L {
    match kind {
        Kind::Added => L::PartAdded,
        Kind::Removed => L::PartRemoved,
        Kind::Changed => L::PartChanged,
    }
}

const fn subject_label(subject: Subject) -> L {
    match subject {
        Subject::Name => L::Name,
        Subject::TimeLimit => L::ProblemTimeLimit,
        Subject::TimeLimitGuessed => L::ProblemTimeIsGuess,
        Subject::TimeRule => L::ProblemTimeRule,
        Subject::IcpcFormat => L::ProblemIcpcFormat,
        Subject::TimeFactor => L::ProblemTimeFactors,
        Subject::MemoryLimit => L::ProblemMemoryLimit,
        Subject::OutputLimit => L::ProblemOutputLimit,
        Subject::Policy => L::ProblemPolicy,
        Subject::Comparison => L::ProblemComparison,
        Subject::Checker => L::ProblemChecker,
        Subject::Interactor => L::ProblemInteractor,
        Subject::InteractorFile => L::ProblemInteractorFile,
        Subject::Manager => L::ProblemManager,
        Subject::Passes => L::ProblemPasses,
        Subject::CaseArguments => L::ProblemArguments,
        Subject::Grader => L::ProblemGrader,
        Subject::InputFile => L::ProblemInputFile,
        Subject::OutputFile => L::ProblemOutputFile,
        Subject::OnlineJudge => L::ProblemOnlineJudge,
        Subject::Eval => L::ProblemEval,
        Subject::Languages => L::ProblemLanguages,
        Subject::IncludedFile => L::ProblemIncludedFiles,
        Subject::SubmissionName => L::ProblemSubmissionName,
        Subject::Driver => L::ProblemDriver,
        Subject::IncludeInRuns => L::ProblemIncludeInRuns,
        Subject::FullFeedback => L::ProblemFullFeedback,
        Subject::CheckerPoints => L::ProblemCheckerPoints,
        Subject::ScoreMode => L::ScoreMode,
        Subject::Open => L::ProblemIsOpen,
        Subject::GroupPoints => L::PointsOfGroup,
        Subject::GroupRule => L::RuleOfGroup,
        Subject::GroupCases => L::CasesOfGroup,
        Subject::GroupRequires => L::RequirementsOfGroup,
        Subject::GroupOrder => L::OrderOfGroups,
        Subject::CaseOrder => L::OrderOfCases,
        Subject::TestData => L::TestData,
        Subject::Case => L::ProblemCase,
        Subject::Input => L::InputOfCase,
        Subject::Answer => L::AnswerOfCase,
        Subject::Sample => L::ProblemSample,
        Subject::Solution => L::ProblemSolution,
        Subject::SkippedSolution => L::ProblemSkippedSolution,
    }
}
