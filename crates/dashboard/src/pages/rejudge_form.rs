//! The forms that start a rejudge batch. They compare first unless the operator unticks that.

use judge_relay_api::admin::batches::BatchAnswer;
use judge_relay_operations::reports::submissions::selection::as_body;
use judge_relay_protocol::Verdict;
use judge_relay_protocol::submission::State;
use judge_relay_store::operator::rejudge::Priority;
use judge_relay_store::operator::rejudge_batches::repeats::REPEAT_MAX;
use judge_relay_store::reports::names::NameKind;
use judge_relay_store::reports::selection::Selection;
use maud::{Markup, html};
use serde_json::json;

use super::patch_form;
use crate::chooser;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{choice, condition, hidden_fields, more_filters, time_field};

/// The lanes that priorities stand for, the default first.
const PRIORITIES: [(&str, L); 3] = [
    (Priority::Low.lane(), L::PriorityLow),
    (Priority::Normal.lane(), L::PriorityNormal),
    (Priority::High.lane(), L::PriorityHigh),
];

/// A form that previews a batch, creates it and opens its page. `with_chosen` adds the selected rows to its fields.
pub(super) fn batch_form(context: &PageContext, with_chosen: bool, fields: &Markup) -> Markup {
    html! {
        form.act.stack data-with-chosen[with_chosen] data-url=(context.api("admin/rejudge-batches")) data-preview="count"
            data-then=(context.to("rejudges/")) data-confirm=(context.label(L::RejudgeMany)) data-ask=(context.label(L::RejudgeAsks))
            data-patch-fits=(context.label(L::PatchFits)) data-patch-fails=(context.label(L::PatchFails))
            data-without-request=(context.label(L::SomeHaveNoRequest)) { (fields) }
    }
}

/// The box that makes the batch a shadow batch.
pub(super) fn compare_box(context: &PageContext) -> Markup {
    html! { label.check {
        input type="checkbox" name="shadow" value="true" checked data-kind="json"
            data-ask=(context.label(L::OnlyCompareAsks));
        span { (context.label(L::CompareFirst)) }
    } }
}

/// The button that compares the submissions that have an older version of an uploaded problem. It stays within the
/// contest or course that the page shows.
pub(super) fn compare_outdated(context: &PageContext, problem_id: &str) -> Markup {
    let fields = html! {
        input type="hidden" name="selection.problem_id" value=(problem_id);
        @for (filter, field) in [("contest_id", "selection.scope.contest"), ("course_id", "selection.scope.course")] {
            @if !context.given(filter).is_empty() { input type="hidden" name=(field) value=(context.given(filter)); }
        }
        input type="hidden" name="selection.outdated" value="true" data-kind="json";
        div hidden { (compare_box(context)) }
        div { button.with-reason { (context.label(L::RejudgeAndCompare)) } }
    };
    batch_form(context, false, &fields)
}

/// The button that repeats a comparison with the current versions of its problems.
pub(super) fn compare_again(context: &PageContext, batch: &BatchAnswer, selection: &Selection) -> Markup {
    let options = [("lane", json!(batch.lane)), ("repeat", json!(batch.repeat)), ("open_max", json!(batch.open_max))];
    let fields = html! {
        (hidden_fields("selection", &as_body(selection)))
        @for (name, value) in &options { (hidden_fields(name, value)) }
        div hidden { (compare_box(context)) }
        div.bar {
            label {
                span { (context.label(L::Reason)) }
                input name="reason" value=[&batch.reason] maxlength="128" autocomplete="off";
            }
            button { (context.label(L::CompareAgain)) }
        }
    };
    batch_form(context, false, &fields)
}

/// What a value of the filter `outdated` means.
pub(super) const fn version_label(outdated: bool) -> L {
    if outdated { L::OlderProblemVersion } else { L::CurrentProblemVersion }
}

/// The field for the filter `outdated`.
pub(super) fn version_choice(context: &PageContext, name: &str) -> Markup {
    html! { label { span { (context.label(L::JudgedWith)) } select name=(name) data-kind="json" {
        option value="" { "–" }
        @for outdated in [true, false] {
            @let value = outdated.to_string();
            option value=(value) selected[context.given(name) == value] { (context.label(version_label(outdated))) }
        }
    } } }
}

/// The fields for the reason and the number of runs.
pub(super) fn reason_and_runs(context: &PageContext) -> Markup {
    html! { div.rejudge-fields {
        label { span { (context.label(L::Reason)) } input name="reason" maxlength="128" autocomplete="off"; }
        label { span { (context.label(L::RepeatRuns)) } input type="number" name="repeat" min="1" max=(REPEAT_MAX) placeholder="1" data-kind="number"; }
    } }
}

/// The folded options: patch, lane, concurrency, and `more`.
pub(super) fn options(context: &PageContext, lanes: &[String], more: &Markup) -> Markup {
    html! { details {
        summary { (context.label(L::PatchRequest)) }
        div.stack {
            (patch_form::fields(context))
            div.rejudge-fields {
                label { span { (context.label(L::Priority)) } select name="lane" {
                    @for (lane, label) in PRIORITIES { option value=(lane) { (context.label(label)) } }
                    @for lane in lanes.iter().filter(|lane| PRIORITIES.iter().all(|(standard, _)| standard != lane)) {
                        option value=(lane) translate="no" { (context.label(L::Lane)) " " (lane) }
                    }
                } }
                label { span { (context.label(L::OpenMax)) } input type="number" name="open_max" min="1" data-kind="number"; }
            }
            (more)
        }
    } }
}

/// The form with all conditions.
pub(super) fn new_batch(context: &PageContext, lanes: &[String], languages: &[String]) -> Markup {
    let fields = html! {
        div.rejudge-fields {
            (chooser::field(context, "selection.problem_id", NameKind::Problem))
            (chooser::field(context, "selection.user_id", NameKind::User))
            (chooser::field(context, "selection.scope.contest", NameKind::Contest))
            (condition(context, "selection.scope.course", L::Course))
            (choice(context, "selection.verdict", L::Verdict, &Verdict::ALL.map(Verdict::as_str)))
        }
        (more_filters(context, &[], &html! {
            (choice(context, "selection.state", L::State, &State::ALL.map(State::as_str)))
            label { span { (context.label(L::ProgramLanguage)) } select name="selection.language" translate="no" {
                option value="" { "–" }
                @for language in languages { option value=(language) { (language) } }
            } }
            (version_choice(context, "selection.outdated"))
            (time_field(context, "selection.from", L::SubmittedFrom))
            (time_field(context, "selection.to", L::SubmittedBefore))
        }))
        (reason_and_runs(context))
        (options(context, lanes, &html! {}))
        div { (compare_box(context)) small { (context.label(L::OnlyCompareHelp)) } }
        div { button { (context.label(L::Preview)) } }
    };
    batch_form(context, false, &fields)
}
