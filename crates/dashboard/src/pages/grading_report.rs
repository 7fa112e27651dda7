//! The empty report of a grading. `grades.js` fills it, and removes each element whose `data-if` does not hold.

use maud::{Markup, html};

use super::{grading_questions, problem_form};
use crate::context::PageContext;
use crate::labels::Label as L;

pub(super) fn template(context: &PageContext) -> Markup {
    html! { (summary(context)) (statistics(context)) (downloads(context)) (hand_ins(context)) (remainder(context)) }
}

fn summary(context: &PageContext) -> Markup {
    html! { section.sheet.stack {
        h2 #grades-problem {}
        div.stack.grades-alarm data-if="faulty" {
            h3 { (context.label(L::CheckTheProblem)) }
            ul #grades-problem-warnings {}
            div.stack #grades-doubted {}
            p { (context.label(L::HowToCorrect)) }
            (problem_form::correction(context))
            div.bar data-if="unproven" {
                button.plain form="grading" name="confirm" formnovalidate { (context.label(L::ConfirmProblem)) }
            }
        }
        div.stack.grades-alarm data-if="outdated" {
            p { (context.label(L::GradesAreOutdated)) }
            div.bar {
                button form="grading" name="rejudge" formnovalidate { (context.label(L::RejudgeAndGrade)) }
                a.button.plain #grades-rejudge href=(context.to("results")) target="_blank" {
                    (context.label(L::OpenRejudge))
                }
            }
        }
        p.grades-question #grades-pending role="status" data-if="waiting" {}
        (grading_questions::in_report(context))
        button #grades-reload hidden form="grading" name="reload" formnovalidate {}
        p #grades-counts {}
        p.quiet data-if="unchecked-outputs" { (context.label(L::UncheckedOutputs)) " " code { "submissions/accepted/" } }
        p.quiet #grades-unchecked-drivers data-if="unchecked-drivers" {}
    } }
}

fn statistics(context: &PageContext) -> Markup {
    html! { div.pair data-if="figures" {
        section.sheet.stack data-if="grades" {
            h2 { (context.label(L::GradesOfClass)) }
            dl.facts {
                div data-if="points" { dt { (context.label(L::GradeMaximum)) } dd #grades-maximum {} }
                div data-if="points" { dt { (context.label(L::GradeMean)) } dd #grades-mean {} }
                div { dt { (context.label(L::GradesSolved)) } dd #grades-solved {} }
            }
            table data-if="points" {
                thead { tr { th { (context.label(L::Grade)) } th { (context.label(L::Students)) } } }
                tbody #grades-histogram {}
            }
        }
        section.sheet.stack data-if="cases" {
            h2 { (context.label(L::MostFailedCases)) }
            table {
                thead { tr { th { (context.label(L::ProblemCase)) } th.number { (context.label(L::FailedHandIns)) } } }
                tbody #grades-cases {}
            }
            small { (context.label(L::CaseNumbersHelp)) }
        }
    } }
}

fn downloads(context: &PageContext) -> Markup {
    html! { section.sheet.stack {
        ul #grades-warnings data-if="warnings" {}
        div.bar data-if="stored" {
            button.plain form="grading" name="fill" formnovalidate { (context.label(L::FillGradebook)) }
            span.quiet { (context.label(L::FillGradebookHelp)) }
        }
        div.pair {
            div {
                p { a.button download="grades.csv" { (context.label(L::DownloadGrades)) } }
                p #grades-column data-if="gradebook" {}
                p data-if="gradebook moodle" { (context.label(L::GradesToMoodle)) }
                p data-if="gradebook canvas" { (context.label(L::GradesToCanvas)) }
                p data-if="table" { (context.label(L::GradesByHand)) }
            }
            div {
                p { a.button download="feedback.zip" { (context.label(L::DownloadFeedback)) } }
                p data-if="moodle" { (context.label(L::FeedbackToMoodle)) }
                p data-if="canvas" { (context.label(L::FeedbackToCanvas)) }
                p data-if="blackboard" { (context.label(L::FeedbackToBlackboard)) }
            }
        }
    } }
}

fn hand_ins(context: &PageContext) -> Markup {
    html! { section.sheet.bare { div.scroll { table.cards #grades-table {
        thead { tr {
            th { (context.label(L::Student)) }
            th { (context.label(L::Grade)) }
            th { (context.label(L::ReplacedGrade)) }
            th { (context.label(L::StatusOnPlatform)) }
            th { (context.label(L::GradeCanBeChanged)) }
            th { (context.label(L::Remark)) }
            th { span.skip { (context.label(L::Actions)) } }
        } }
        tbody #grades-rows {}
    } } } }
}

fn remainder(context: &PageContext) -> Markup {
    html! {
        section.sheet data-if="notes" { h2 { (context.label(L::GradingNotes)) } ul #grades-notes translate="no" {} }
        section.sheet data-if="absent" { h2 { (context.label(L::WithoutHandIn)) } ul #grades-absent translate="no" {} }
        section.sheet data-if="others" {
            h2 { (context.label(L::OtherSubmissions)) }
            p { (context.label(L::OtherSubmissionsHelp)) }
            ul #grades-others {}
        }
    }
}
