//! The list of submissions: conditions in the address, page by page, and commands for what is chosen or for all that match.

use maud::{Markup, html};

use super::super::super::error::ApiError;
use super::super::super::listing;
use super::super::super::paging::cursor_of;
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{badge, choice, condition, empty, moment, pager, time, verdict};
use super::rejudges::otherwise;
use crate::protocol::Verdict;
use crate::store::reports::SubmissionRow;
use crate::store::selection;

/// What a command calls the conditions of this list. All of them, or it would be about more than is to be seen.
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

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let asked = listing::asked(&desk.api, &desk.caller.tenant, &desk.query).await?;
    let page = selection::page(&desk.api.pool, &desk.caller.tenant, &asked.selection, asked.before, asked.limit);
    let page = desk.api.store(page).await?;
    let (rows, next) = (page.rows, page.next.or(asked.search_next).map(cursor_of));
    let lanes = desk.api.lane_names().await?;
    let body = html! {
        div.lead { h1 { (desk.say(L::Submissions)) } }
        (conditions(desk, &lanes))
        section.sheet.bare {
            @if !rows.is_empty() { (table(desk, &rows)) }
            @if asked.search_next.is_some() { (empty(desk, L::SearchStopped)) } @else if rows.is_empty() { (empty(desk, L::NoSubmissions)) }
            (pager(desk, next.as_deref()))
        }
        @if desk.may_operate() && !rows.is_empty() { (bulk(desk, &lanes)) }
        @if desk.may_operate() { (submit(desk, &lanes)) }
    };
    Ok(Page::still(desk.say(L::Submissions), body))
}

fn conditions(desk: &Desk, lanes: &[String]) -> Markup {
    let lanes: Vec<&str> = lanes.iter().map(String::as_str).collect();
    html! {
        form.sheet.bar method="get" role="search" {
            (condition(desk, "q", L::AnyId))
            (condition(desk, "problem_id", L::Problem))
            (condition(desk, "user_id", L::User))
            (condition(desk, "contest_id", L::Contest))
            (condition(desk, "course_id", L::Course))
            (choice(desk, "lane", L::Lane, &lanes))
            (choice(desk, "state", L::State, &selection::states()))
            (choice(desk, "verdict", L::Verdict, &Verdict::ALL.map(Verdict::as_str)))
            (moment(desk, "from", L::SubmittedFrom))
            (moment(desk, "to", L::SubmittedBefore))
            (condition(desk, "stuck_seconds", L::StuckFor))
            @if !desk.given("external_id").is_empty() { (condition(desk, "external_id", L::ExternalId)) }
            @if !desk.given("tenant").is_empty() { input type="hidden" name="tenant" value=(desk.given("tenant")); }
            button { (desk.say(L::Search)) }
        }
    }
}

fn table(desk: &Desk, rows: &[SubmissionRow]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                @if desk.may_operate() { th.tick { input type="checkbox" data-all aria-label=(desk.say(L::ChooseAll)); } }
                th { (desk.say(L::Submission)) } th { (desk.say(L::State)) } th { (desk.say(L::Verdict)) }
                th { (desk.say(L::Problem)) } th { (desk.say(L::User)) } th { (desk.say(L::Contest)) }
                th { (desk.say(L::Lane)) } th { (desk.say(L::Submitted)) }
            } }
            tbody { @for row in rows { (line(desk, row)) } }
        } }
    }
}

fn line(desk: &Desk, row: &SubmissionRow) -> Markup {
    let name = row.external_id.clone().unwrap_or_else(|| row.id.to_string());
    html! {
        tr data-key=(row.id) {
            @if desk.may_operate() {
                td.tick { input type="checkbox" name="selection.ids" data-kind="item" data-chosen value=(row.id) aria-label=(name); }
            }
            td { a.code href=(desk.to(&format!("submissions/{}", row.id))) title=(row.id) { (name) } }
            td { (badge(desk, &row.state)) @if row.generation > 1 { " " small { "#" (row.generation) } } }
            td { (verdict(desk, row.verdict.as_deref())) @if row.excluded_at.is_some() { " " (badge(desk, "excluded")) } }
            td { (row.problem_id) }
            td { (row.user_id) }
            td { (row.contest_id.as_deref().unwrap_or("–")) }
            td { (row.lane) }
            td { (time(desk, row.created_at)) }
        }
    }
}

fn bulk(desk: &Desk, lanes: &[String]) -> Markup {
    let given: Vec<(&str, &str)> = CONDITIONS
        .iter()
        .map(|(name, member)| (*member, desk.given(name)))
        .filter(|(_, value)| !value.is_empty())
        .collect();
    // No command knows what is at hand, and without any condition it would be about everything.
    let can_match = !given.is_empty() && desk.given("q").is_empty();
    let state = desk.given("state");
    let both = |verb, [chosen, matching, confirm, asks]: [L; 4], looks| {
        html! {
            (command(desk, verb, None, [chosen, confirm, asks], looks))
            @if can_match { (command(desk, verb, Some(&given), [matching, confirm, asks], looks)) }
        }
    };
    html! {
        section.sheet.bar {
            (rejudge(desk, lanes, None, L::RejudgeChosen))
            @if can_match { (rejudge(desk, lanes, Some(&given), L::RejudgeMatching)) }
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

/// The conditions that a command is sent with; none: it is about the rows that are ticked.
type Given<'a> = Option<&'a [(&'a str, &'a str)]>;

fn sent(given: Given<'_>) -> Markup {
    html! {
        @for (name, value) in given.unwrap_or_default() {
            input type="hidden" name=(name) value=(value) data-kind=[name.ends_with("_seconds").then_some("number")];
        }
    }
}

fn rejudge(desk: &Desk, lanes: &[String], given: Given<'_>, label: L) -> Markup {
    let with_chosen = given.is_none().then_some("");
    html! {
        form.act.bar data-with-chosen=[with_chosen] data-url=(desk.api("admin/rejudge-batches")) data-preview="count" data-then=(desk.to("rejudges/"))
            data-confirm=(desk.say(L::RejudgeMany)) data-ask=(desk.say(L::RejudgeAsks)) {
            (sent(given))
            label { span { (desk.say(L::Reason)) } input name="reason" maxlength="128"; }
            label.check {
                input type="checkbox" name="shadow" value="true" data-kind="json" data-ask=(desk.say(L::OnlyCompareAsks));
                span { (desk.say(L::OnlyCompare)) }
            }
            (otherwise(desk, lanes, true, &html! {}))
            button.plain { (desk.say(label)) }
        }
    }
}

/// A submission made by hand, as the judge's back end makes them.
fn submit(desk: &Desk, lanes: &[String]) -> Markup {
    html! {
        details.sheet {
            summary { (desk.say(L::SubmitOne)) }
            form.act.stack data-url=(desk.api("submissions")) data-then=(desk.to("submissions/")) {
                div.grid {
                    label { span { (desk.say(L::Problem)) } input name="problem_id" required maxlength="128" autocomplete="off"; }
                    label { span { (desk.say(L::User)) } input name="user_id" required maxlength="128" autocomplete="off"; }
                    label { span { (desk.say(L::ExternalId)) } input name="external_id" maxlength="128" autocomplete="off"; }
                    label { span { (desk.say(L::Lane)) } select name="lane" {
                        option value="" { "–" }
                        @for lane in lanes { option value=(lane) { (lane) } }
                    } }
                }
                label { span { (desk.say(L::RequestHelp)) } textarea name="request" required data-kind="json" spellcheck="false" {} }
                div { button { (desk.say(L::Submit)) } }
            }
        }
    }
}

fn command(desk: &Desk, verb: &str, given: Given<'_>, [label, confirm, asks]: [L; 3], looks: &str) -> Markup {
    let with_chosen = given.is_none().then_some("");
    html! {
        form.act data-with-chosen=[with_chosen] data-url=(desk.api(&format!("admin/submissions:{verb}"))) data-preview="count"
            data-confirm=(desk.say(confirm)) data-ask=(desk.say(asks)) {
            (sent(given))
            button.(looks) { (desk.say(label)) }
        }
    }
}
