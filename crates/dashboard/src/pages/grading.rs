//! The page that grades a learning platform's download. `grading.js` sends its form, and shows the progress.

use judge_relay_api::auth::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_operations::problems::report;
use judge_relay_store::reports::names::NameKind;
use maud::{Markup, html};
use serde_json::Value;

use super::grading_report;
use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;

/// The id of any further problem can be typed.
const PROBLEMS_OFFERED: i64 = 200;
const PLATFORMS: [&str; 3] = ["Moodle", "Canvas", "Blackboard"];
const BOXES: [(&str, L); 3] =
    [("scale", L::ScaleGrades), ("keep_grades", L::KeepGrades), ("write_zeros", L::WriteZeros)];
const PATTERN_EXAMPLE: &str = r"(?<user>[^/]+?)_\d+_assignsubmission_file.*/median\.py";

pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    context.caller.must(Permission::Operate)?;
    let problems = report::list(context.api.session(&context.caller), "", None, PROBLEMS_OFFERED).await?.items;
    let scopes = chooser::scopes(context).await;
    let body = html! {
        div.lead { div { h1 { (context.label(L::Grading)) } p.quiet { (context.label(L::GradingHelp)) } } }
        @if problems.is_empty() {
            p.sheet { a href={ (context.to("problems")) "#upload" } { (context.label(L::GradingNeedsProblem)) } }
        }
        (form(context))
        datalist #problems { @for one in &problems { option value=(one.problem_id) label=[&one.name] {} } }
        datalist #courses { @for course in &scopes.courses { option value=(course.id) {} } }
        div.stack #grades tabindex="-1" data-kept {}
        template #grades-template { (grading_report::template(context)) }
    };
    Ok(Page::still(context.label(L::Grading), body))
}

fn form(context: &PageContext) -> Markup {
    html! { form.sheet.stack #grading data-url=(context.api("admin/problems/")) data-labels=(script_labels(context))
        data-submissions=(context.to("submissions/")) data-problems=(context.to("problems/")) {
        div.pair {
            label {
                span { (context.label(L::Problem)) }
                input name="problem_id" value=(context.given("problem_id")) list="problems" required maxlength="128"
                    autocomplete="off";
            }
            label {
                span { (context.label(L::Course)) }
                input name="course_id" list="courses" maxlength="128" autocomplete="off"
                    placeholder=(context.label(L::GradingCourseHint));
            }
            label {
                span { (context.label(L::HandIns)) }
                input type="file" name="hand_ins" accept=".zip" required data-called="hand-ins.zip";
                small { (context.label(L::HandInsHelp)) }
            }
            label {
                span { (context.label(L::Gradebook)) }
                input type="file" name="gradebook" accept=".csv,.tsv,.txt" data-flag="--gradebook"
                    data-called="gradebook.csv";
                small { (context.label(L::GradebookHelp)) }
            }
        }
        @for (name, label) in BOXES {
            label.check {
                input type="checkbox" name=(name) value="true" data-flag=(flag(name));
                span { (context.label(label)) }
            }
        }
        div.three {
            (text_field(context, "column", L::GradeColumn, html! { (context.label(L::GradeColumnHelp)) }))
        }
        (advanced_options(context))
        div { button { (context.label(L::GradeHandIns)) } }
        progress hidden aria-labelledby="grading-status" {}
        p #grading-status role="status" {}
    } }
}

fn advanced_options(context: &PageContext) -> Markup {
    html! { details {
        summary { (context.label(L::GradingMoreOptions)) }
        div.pair {
            (text_field(context, "pattern", L::FilePattern, html! {
                (context.label(L::FilePatternHelp)) " " code { (PATTERN_EXAMPLE) }
            }))
            label { span { (context.label(L::Platform)) } select name="platform" data-flag="--platform" {
                option value="" { (context.label(L::RecognisePlatform)) }
                @for name in PLATFORMS { option value=(name.to_lowercase()) translate="no" { (name) } }
            } }
            (text_field(context, "language", L::ProgramLanguage, html! { (context.label(L::GradingLanguageHelp)) }))
            (text_field(context, "options", L::GradingLanguageOptions, html! { code { "version=c++20,o2=false" } }))
            (chooser::field(context, "contest_id", NameKind::Contest))
        }
    } }
}

fn text_field(context: &PageContext, name: &str, label: L, help: Markup) -> Markup {
    html! { label {
        span { (context.label(label)) }
        input name=(name) autocomplete="off" spellcheck="false" data-flag=(flag(name));
        small { (help) }
    } }
}

/// What the service's messages call a field.
fn flag(name: &str) -> String {
    format!("--{}", name.replace('_', "-"))
}

fn script_labels(context: &PageContext) -> String {
    let labels = [
        ("sending", L::GradingSends),
        ("judging", L::GradingJudges),
        ("waiting", L::GradingWaits),
        ("verifying", L::GradingVerifies),
        ("uncheckedDrivers", L::UncheckedDrivers),
        ("queued", L::GradingIsQueued),
        ("resuming", L::GradingResumes),
        ("unfinished", L::GradingIsUnfinished),
        ("cutOff", L::GradingWasCutOff),
        ("tooLarge", L::GradingIsTooLarge),
        ("fileChanged", L::GradingFileChanged),
        ("handIns", L::HandInCount),
        ("needTeacher", L::HandInsToCheck),
        ("version", L::Version),
        ("losing", L::ReportWillBeLost),
        ("losingHelp", L::ReportWillBeLostHelp),
        ("grade", L::GradeHandIns),
        ("column", L::GradesAreInColumn),
        ("solved", L::GradeSolved),
        ("unsolved", L::GradeUnsolved),
        ("kept", L::GradeKept),
        ("none", L::NoGrade),
        ("check", L::GradeNeedsCheck),
        ("shared", L::SameForAllHandIns),
        ("case", L::ProblemCase),
        ("input", L::ExcerptOfInput),
        ("expected", L::ExpectedOutput),
        ("received", L::ExcerptOfReceived),
        ("modelOutput", L::OutputOfModel),
        ("commonOutput", L::MostCommonOutput),
        ("printedBy", L::PrintedByStudents),
        ("difference", L::FirstDifferenceIn),
        ("truncated", L::OnlyItsBeginning),
        ("empty", L::ExcerptIsEmpty),
    ];
    Value::from_iter(labels.map(|(name, label)| (name, context.label(label)))).to_string()
}
