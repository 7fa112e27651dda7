//! What a grading may ask the teacher. Each answer is the value of a query parameter.

use maud::{Markup, html};

use super::grading::flag;
use crate::context::PageContext;
use crate::labels::Label as L;

struct Question {
    parameter: &'static str,
    title: L,
    answers: &'static [(&'static str, L)],
}

/// The service rejects a request that needs one of these answers.
const BEFORE_GRADING: [Question; 2] = [
    Question {
        parameter: "scale",
        title: L::ScaleQuestion,
        answers: &[("false", L::EnterPointsUnchanged), ("true", L::ScaleGrades)],
    },
    Question {
        parameter: "outer_folder",
        title: L::OuterFolderQuestion,
        answers: &[("student", L::FolderIsStudent), ("class", L::FolderIsClass)],
    },
];

/// A report lists the students whom these are about. Each has an explanation, and the file that its answer is sent with.
const IN_REPORT: [(Question, L, &str); 5] = [
    (
        Question {
            parameter: "same_students",
            title: L::SameStudentsQuestion,
            answers: &[("true", L::AreSameStudents), ("false", L::AreNamesakes)],
        },
        L::SameStudentsHelp,
        "download",
    ),
    (
        Question {
            parameter: "replace_hand_ins",
            title: L::ReplaceHandInsQuestion,
            answers: &[("true", L::UseDownloadsHandIns), ("false", L::KeepLaterHandIns)],
        },
        L::ReplaceHandInsHelp,
        "download",
    ),
    (
        Question {
            parameter: "ignore_unread_files",
            title: L::UnreadFilesQuestion,
            answers: &[("true", L::IgnoreUnreadFiles)],
        },
        L::UnreadFilesHelp,
        "download",
    ),
    (
        Question { parameter: "ignore_times", title: L::ResubmittedQuestion, answers: &[("true", L::NotResubmitted)] },
        L::ResubmittedHelp,
        "gradebook",
    ),
    (
        Question {
            parameter: "update_grades",
            title: L::UpdateGradesQuestion,
            answers: &[("true", L::UpdateEarlierGrades), ("false", L::KeepEarlierGrades)],
        },
        L::UpdateGradesHelp,
        "gradebook",
    ),
];

/// The title and the buttons of each dialog. Its text is the service's.
pub(super) fn dialogs(context: &PageContext) -> Markup {
    html! { @for Question { parameter, title, answers } in BEFORE_GRADING {
        template data-asks=(parameter) data-title=(context.label(title)) {
            @for (value, label) in answers { button value=(value) { (context.label(*label)) } }
        }
    } }
}

/// These let a teacher change an answer that the service remembers, or give one that it doesn't ask for.
pub(super) fn fields(context: &PageContext) -> Markup {
    html! { @for (Question { parameter, answers, .. }, name) in BEFORE_GRADING.iter().zip([L::Scaling, L::OuterFolder]) {
        label {
            span { (context.label(name)) }
            select name=(parameter) autocomplete="off" data-answer data-unfolds data-flag=(flag(parameter)) {
                option value="" { (context.label(L::AskIfNeeded)) }
                @for (value, label) in *answers { option value=(value) { (context.label(*label)) } }
            }
        }
    } }
}

pub(super) fn in_report(context: &PageContext) -> Markup {
    html! { @for (Question { parameter, title, answers }, help, file) in IN_REPORT {
        div.stack.grades-question data-if=(parameter) {
            h3 { (context.label(title)) }
            p { b id={ "grades-" (parameter) } translate="no" {} }
            p { (context.label(help)) }
            div.bar data-if=(file) { @for (value, label) in answers {
                button.plain form="grading" name="answer" value={ (parameter) "=" (value) } formnovalidate {
                    (context.label(*label))
                }
            } }
        }
    } }
}
