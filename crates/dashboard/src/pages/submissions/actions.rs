//! The commands for the selected rows and for all matching submissions.

use judge_relay_protocol::submission::State;
use judge_relay_store::reports::SubmissionRow;
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::pages::rejudge_form;

/// The names of this list's filters in a command's selection. If one were missing, a command would affect more than the page shows.
const CONDITIONS: [(&str, &str); 13] = [
    ("problem_id", "selection.problem_id"),
    ("user_id", "selection.user_id"),
    ("contest_id", "selection.scope.contest"),
    ("course_id", "selection.scope.course"),
    ("external_id", "selection.external_id"),
    ("lane", "selection.lane"),
    ("state", "selection.state"),
    ("verdict", "selection.verdict"),
    ("from", "selection.from"),
    ("to", "selection.to"),
    ("stuck_seconds", "selection.stuck_seconds"),
    ("language", "selection.language"),
    ("outdated", "selection.outdated"),
];

/// The commands. Those for selected rows appear once a row is selected. `is_whole`: the list has no other page.
pub(super) fn bulk(
    context: &PageContext,
    lanes: &[String],
    search: Option<&str>,
    rows: &[SubmissionRow],
    is_whole: bool,
) -> Markup {
    let given: Vec<(&str, &str)> = CONDITIONS
        .iter()
        .map(|(name, field)| (*field, context.given(name)))
        .chain(search.map(|text| ("selection.search", text)))
        .filter(|(_, value)| !value.is_empty())
        .collect();
    html! {
        section.sheet.bulk.for-selected { h2 { (context.label(L::SelectedRows)) } (commands(context, lanes, None, Some(rows))) }
        // Without a condition, they would affect everything.
        @if !given.is_empty() {
            section.sheet.bulk { h2 { (context.label(L::AllMatchingRows)) } (commands(context, lanes, Some(&given), is_whole.then_some(rows))) }
        }
    }
}

/// If all `rows` that a command could affect are known, it is offered only if it can change one of them.
fn commands(context: &PageContext, lanes: &[String], given: Given<'_>, rows: Option<&[SubmissionRow]>) -> Markup {
    let state = context.given("state");
    let has = |wanted: fn(&SubmissionRow) -> bool| rows.is_none_or(|rows| rows.iter().any(wanted));
    let label = |chosen, matching| if given.is_some() { matching } else { chosen };
    let one = |verb, [chosen, matching, confirm, asks]: [L; 4], looks| {
        command(context, verb, given, [label(chosen, matching), confirm, asks], looks)
    };
    let rejudge = html! {
        (sent(given))
        div.bar { button { (context.label(label(L::RejudgeChosen, L::RejudgeMatching))) } (rejudge_form::compare_box(context)) }
        (rejudge_form::options(context, lanes, &rejudge_form::reason_and_runs(context)))
    };
    html! {
        (rejudge_form::batch_form(context, given.is_none(), &rejudge))
        div.bar {
            @if matches!(state, "" | "open" | "parked") && has(|row| row.state == State::Parked) {
                (one("redrive", [L::RedriveChosen, L::RedriveMatching, L::RedriveMany, L::RedriveAsks], "plain"))
            }
            @if !matches!(state, "judged" | "cancelled" | "excluded") && has(|row| !row.state.is_any_of(&[State::Judged, State::Cancelled])) {
                (one("cancel", [L::CancelChosen, L::CancelMatching, L::CancelMany, L::CancelManyAsks], "danger"))
            }
            @if matches!(state, "" | "judged") && has(|row| row.state == State::Judged && row.excluded_at.is_none()) {
                (one("exclude", [L::ExcludeChosen, L::ExcludeMatching, L::ExcludeMany, L::ExcludeAsks], "danger with-reason"))
            }
            @if matches!(state, "" | "excluded") && has(|row| row.excluded_at.is_some()) {
                (one("include", [L::IncludeChosen, L::IncludeMatching, L::IncludeMany, L::IncludeAsks], "plain"))
            }
        }
    }
}

/// The conditions to send with a command; `None`: it applies to the selected rows.
type Given<'a> = Option<&'a [(&'a str, &'a str)]>;

fn sent(given: Given<'_>) -> Markup {
    let kind = |name: &str| match name {
        "selection.stuck_seconds" => Some("number"),
        "selection.outdated" => Some("json"),
        _ => None,
    };
    html! {
        @for (name, value) in given.unwrap_or_default() {
            input type="hidden" name=(name) value=(value) data-kind=[kind(name)];
        }
    }
}

fn command(context: &PageContext, verb: &str, given: Given<'_>, [label, confirm, asks]: [L; 3], looks: &str) -> Markup {
    let with_chosen = given.is_none().then_some("");
    html! {
        form.act data-with-chosen=[with_chosen] data-url=(context.api(&format!("admin/submissions:{verb}"))) data-preview="count"
            data-confirm=(context.label(confirm)) data-ask=(context.label(asks)) {
            (sent(given))
            button.(looks) { (context.label(label)) }
        }
    }
}
