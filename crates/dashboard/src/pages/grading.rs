//! The page that grades a learning platform's download. `grading-buttons.js` sends its form.

use std::collections::BTreeSet;

use judge_relay_api::auth::Permission;
use judge_relay_api::error::ApiError;
use judge_relay_grading_operations::stored::{self, GradingSummary};
use judge_relay_operations::problems::report;
use judge_relay_store::reports::names::NameKind;
use maud::{Markup, html};
use serde_json::Value;

use super::{encoding_choice, grading_questions, grading_report};
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::{chooser, parts};

/// The id of any further problem can be typed.
const PROBLEMS_OFFERED: i64 = 200;
const PLATFORMS: [&str; 3] = ["Moodle", "Canvas", "Blackboard"];
const PATTERN_EXAMPLE: &str = r"(?<user>[^/]+?)_\d+_assignsubmission_file.*/median\.py";

pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    context.caller.must(Permission::Operate)?;
    let problems = report::list(context.api.session(&context.caller), "", None, PROBLEMS_OFFERED).await?.items;
    let gradings = stored::list(context.api.session(&context.caller), None, None).await?;
    let scopes = chooser::scopes(context).await;
    // The scopes are cached, so they may be missing a course that has just been graded.
    let mut courses = BTreeSet::from_iter(scopes.courses.iter().map(|course| course.id.as_str()));
    courses.extend(gradings.iter().filter_map(|grading| grading.course_id.as_deref()));
    let body = html! {
        div.lead { div { h1 { (context.label(L::Grading)) } p.quiet { (context.label(L::GradingHelp)) } } }
        @if problems.is_empty() {
            p.sheet { a href={ (context.to("problems")) "#upload" } { (context.label(L::GradingNeedsProblem)) } }
        }
        (form(context))
        datalist #problems { @for one in &problems { option value=(one.problem_id) label=[&one.name] {} } }
        datalist #courses { @for course in &courses { option value=(course) {} } }
        (grading_questions::dialogs(context))
        button #open-addressed hidden form="grading" name="open" formnovalidate
            data-problem=[(context.given("report") == "true").then(|| context.given("problem_id"))]
            data-course=(context.given("course_id")) data-contest=(context.given("contest_id")) {}
        div.stack #grades tabindex="-1" data-kept {}
        @if !gradings.is_empty() { (stored_gradings(context, &gradings)) }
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
                input name="course_id" list="courses" required maxlength="128" autocomplete="off"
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
        label.check {
            input type="checkbox" name="keep_grades" value="true" checked data-flag="--keep-grades";
            span { (context.label(L::KeepGrades)) }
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

/// Each button belongs to the form, which shows the progress and any error.
fn stored_gradings(context: &PageContext, gradings: &[GradingSummary]) -> Markup {
    html! { section.sheet.stack #gradings {
        h2 { (context.label(L::StoredGradings)) }
        div.scroll { table.cards {
            thead { tr {
                th { (context.label(L::Problem)) }
                th { (context.label(L::CourseOrContest)) }
                th.number { (context.label(L::HandIns)) }
                th { (context.label(L::LastGraded)) }
                th { (context.label(L::GradingReport)) }
            } }
            tbody { @for one in gradings { tr {
                td { bdi translate="no" { (one.problem_id) } }
                td { bdi translate="no" { (one.course_id.as_ref().or(one.contest_id.as_ref()).map_or("", |id| id)) } }
                td.number { (one.hand_ins) }
                td { (parts::time(context, one.graded_at)) }
                td {
                    button.plain form="grading" name="open" formnovalidate data-problem=(one.problem_id)
                        data-course=[&one.course_id] data-contest=[&one.contest_id] { (context.label(L::OpenGrading)) }
                }
            } } }
        } }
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
            (encoding_choice::field(context, false))
            (chooser::field(context, "contest_id", NameKind::Contest))
            (grading_questions::fields(context))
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
pub(super) fn flag(name: &str) -> String {
    format!("--{}", name.replace('_', "-"))
}

fn script_labels(context: &PageContext) -> String {
    let labels = [
        ("similarCourse", L::SimilarCourse),
        ("similarCourseHelp", L::SimilarCourseHelp),
        ("createCourse", L::CreateCourse),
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
        ("feedback", L::StudentsFeedback),
        ("needsGradebook", L::FillingNeedsGradebook),
        ("column", L::GradesAreInColumn),
        ("solved", L::GradeSolved),
        ("unsolved", L::GradeUnsolved),
        ("kept", L::GradeKept),
        ("keptGrade", L::GradeEnteredByHand),
        ("pending", L::HandInsPending),
        ("pendingUnknown", L::PendingIsUnknown),
        ("remove", L::RemoveStudent),
        ("removeQuestion", L::RemoveStudentQuestion),
        ("removeEffect", L::RemoveStudentEffect),
        ("removed", L::StudentRemoved),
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
