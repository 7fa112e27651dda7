//! The paged list of submissions, with filters in the URL and commands for the selected or all matching rows.

use maud::{Markup, html};

use super::super::super::error::ApiError;
use super::super::super::listing;
use super::super::super::paging::cursor_of;
use super::super::context::PageContext;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{badge, choice, condition, empty, pager, time, time_input, verdict};
use super::rejudges::otherwise;
use crate::protocol::Verdict;
use crate::store::reports::SubmissionRow;
use crate::store::selection;

/// The names of this list's filters in a command's selection. If one were missing, a command would affect more than the page shows.
const CONDITIONS: [(&str, &str); 11] = [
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
];

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let asked = listing::asked(&context.api, &context.caller.tenant, &context.query).await?;
    let page = selection::page(&context.api.pool, &context.caller.tenant, &asked.selection, asked.before, asked.limit);
    let page = context.api.store(page).await?;
    let (rows, next) = (page.rows, page.next.or(asked.search_next).map(cursor_of));
    let lanes = context.api.lane_names().await?;
    let body = html! {
        div.lead { h1 { (context.label(L::Submissions)) } }
        (conditions(context, &lanes))
        section.sheet.bare {
            @if !rows.is_empty() { (table(context, &rows)) }
            @if asked.search_next.is_some() { (empty(context, L::SearchStopped)) } @else if rows.is_empty() { (empty(context, L::NoSubmissions)) }
            (pager(context, next.as_deref()))
        }
        @if context.may_operate() && !rows.is_empty() { (bulk(context, &lanes)) }
        @if context.may_operate() { (submit(context, &lanes)) }
    };
    Ok(Page::still(context.label(L::Submissions), body))
}

fn conditions(context: &PageContext, lanes: &[String]) -> Markup {
    let lanes: Vec<&str> = lanes.iter().map(String::as_str).collect();
    html! {
        form.sheet.bar method="get" role="search" {
            (condition(context, "q", L::AnyId))
            (condition(context, "problem_id", L::Problem))
            (condition(context, "user_id", L::User))
            (condition(context, "contest_id", L::Contest))
            (condition(context, "course_id", L::Course))
            (choice(context, "lane", L::Lane, &lanes))
            (choice(context, "state", L::State, &selection::states()))
            (choice(context, "verdict", L::Verdict, &Verdict::ALL.map(Verdict::as_str)))
            (time_input(context, "from", L::SubmittedFrom))
            (time_input(context, "to", L::SubmittedBefore))
            (condition(context, "stuck_seconds", L::StuckFor))
            @if !context.given("external_id").is_empty() { (condition(context, "external_id", L::ExternalId)) }
            @if !context.given("tenant").is_empty() { input type="hidden" name="tenant" value=(context.given("tenant")); }
            button { (context.label(L::Search)) }
        }
    }
}

fn table(context: &PageContext, rows: &[SubmissionRow]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                @if context.may_operate() { th.tick { input type="checkbox" data-all aria-label=(context.label(L::ChooseAll)); } }
                th { (context.label(L::Submission)) } th { (context.label(L::State)) } th { (context.label(L::Verdict)) }
                th { (context.label(L::Problem)) } th { (context.label(L::User)) } th { (context.label(L::Contest)) }
                th { (context.label(L::Lane)) } th { (context.label(L::Submitted)) }
            } }
            tbody { @for row in rows { (line(context, row)) } }
        } }
    }
}

fn line(context: &PageContext, row: &SubmissionRow) -> Markup {
    let name = row.external_id.clone().unwrap_or_else(|| row.id.to_string());
    html! {
        tr data-key=(row.id) {
            @if context.may_operate() {
                td.tick { input type="checkbox" name="selection.ids" data-kind="item" data-chosen value=(row.id) aria-label=(name); }
            }
            td { a.code href=(context.to(&format!("submissions/{}", row.id))) title=(row.id) { (name) } }
            td { (badge(context, &row.state)) @if row.generation > 1 { " " small { "#" (row.generation) } } }
            td { (verdict(context, row.verdict.as_deref())) @if row.excluded_at.is_some() { " " (badge(context, "excluded")) } }
            td { (row.problem_id) }
            td { (row.user_id) }
            td { (row.contest_id.as_deref().unwrap_or("–")) }
            td { (row.lane) }
            td { (time(context, row.created_at)) }
        }
    }
}

fn bulk(context: &PageContext, lanes: &[String]) -> Markup {
    let given: Vec<(&str, &str)> = CONDITIONS
        .iter()
        .map(|(name, field)| (*field, context.given(name)))
        .filter(|(_, value)| !value.is_empty())
        .collect();
    // Commands do not support the id search, and without a condition they would affect everything.
    let can_match = !given.is_empty() && context.given("q").is_empty();
    let state = context.given("state");
    let both = |verb, [chosen, matching, confirm, asks]: [L; 4], looks| {
        html! {
            (command(context, verb, None, [chosen, confirm, asks], looks))
            @if can_match { (command(context, verb, Some(&given), [matching, confirm, asks], looks)) }
        }
    };
    html! {
        section.sheet.bar {
            (rejudge(context, lanes, None, L::RejudgeChosen))
            @if can_match { (rejudge(context, lanes, Some(&given), L::RejudgeMatching)) }
        }
        section.sheet.bar {
            @if matches!(state, "" | "open" | "parked") {
                (both("redrive", [L::RedriveChosen, L::RedriveMatching, L::RedriveMany, L::RedriveAsks], "plain"))
            }
            @if !matches!(state, "judged" | "cancelled" | "excluded") {
                (both("cancel", [L::CancelChosen, L::CancelMatching, L::CancelMany, L::CancelManyAsks], "danger"))
            }
            @if matches!(state, "" | "judged") {
                (both("exclude", [L::ExcludeChosen, L::ExcludeMatching, L::ExcludeMany, L::ExcludeAsks], "danger with-reason"))
            }
            @if matches!(state, "" | "excluded") {
                (both("include", [L::IncludeChosen, L::IncludeMatching, L::IncludeMany, L::IncludeAsks], "plain"))
            }
        }
    }
}

/// The conditions to send with a command; `None`: it applies to the selected rows.
type Given<'a> = Option<&'a [(&'a str, &'a str)]>;

fn sent(given: Given<'_>) -> Markup {
    html! {
        @for (name, value) in given.unwrap_or_default() {
            input type="hidden" name=(name) value=(value) data-kind=[name.ends_with("_seconds").then_some("number")];
        }
    }
}

fn rejudge(context: &PageContext, lanes: &[String], given: Given<'_>, label: L) -> Markup {
    let with_chosen = given.is_none().then_some("");
    html! {
        form.act.bar data-with-chosen=[with_chosen] data-url=(context.api("admin/rejudge-batches")) data-preview="count" data-then=(context.to("rejudges/"))
            data-confirm=(context.label(L::RejudgeMany)) data-ask=(context.label(L::RejudgeAsks)) {
            (sent(given))
            label { span { (context.label(L::Reason)) } input name="reason" maxlength="128"; }
            label.check {
                input type="checkbox" name="shadow" value="true" data-kind="json" data-ask=(context.label(L::OnlyCompareAsks));
                span { (context.label(L::OnlyCompare)) }
            }
            (otherwise(context, lanes, true, &html! {}))
            button.plain { (context.label(label)) }
        }
    }
}

/// The form that creates a submission manually.
fn submit(context: &PageContext, lanes: &[String]) -> Markup {
    html! {
        details.sheet {
            summary { (context.label(L::SubmitOne)) }
            form.act.stack data-url=(context.api("submissions")) data-then=(context.to("submissions/")) {
                div.grid {
                    label { span { (context.label(L::Problem)) } input name="problem_id" required maxlength="128" autocomplete="off"; }
                    label { span { (context.label(L::User)) } input name="user_id" required maxlength="128" autocomplete="off"; }
                    label { span { (context.label(L::ExternalId)) } input name="external_id" maxlength="128" autocomplete="off"; }
                    label { span { (context.label(L::Lane)) } select name="lane" {
                        option value="" { "–" }
                        @for lane in lanes { option value=(lane) { (lane) } }
                    } }
                }
                label { span { (context.label(L::RequestHelp)) } textarea name="request" required data-kind="json" spellcheck="false" {} }
                div { button { (context.label(L::Submit)) } }
            }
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
