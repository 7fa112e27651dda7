//! Dead letters by cause, then one by one: what waits for a person, and the ways out.

use maud::{Markup, html};

use super::super::super::admin::letter_reads::{conditions, whole, whose};
use super::super::super::error::ApiError;
use super::super::super::paging::next_cursor;
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{Button, badge, condition, empty, maybe_time, number, pager, submission_link, time};
use super::json;
use crate::http::admin::letter_reads::Payload;
use crate::store::letters::{self, Group, Letter};

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let (filter, limit) = conditions(&desk.query, true).map_err(ApiError::Invalid)?;
    let (api, whose) = (&desk.api, whose(&desk.caller));
    let all_pages = letters::Filter { before: None, ..filter.clone() };
    let groups = desk.caller.view(api.store(letters::groups(&api.pool, whose, &all_pages)).await?);
    let mut rows = desk.caller.view(api.store(letters::list(&api.pool, whose, &filter, limit + 1)).await?);
    let next = next_cursor(&mut rows, limit, |letter| letter.id);
    let body = html! {
        div.lead { div { h1 { (desk.say(L::DeadLetters)) } p.quiet { (desk.say(L::LettersHelp)) } } }
        form.sheet.bar method="get" role="search" {
            (states(desk))
            (condition(desk, "cause_class", L::Cause))
            (condition(desk, "boundary", L::Actor))
            (condition(desk, "problem_id", L::Problem))
            @if !desk.given("tenant").is_empty() { input type="hidden" name="tenant" value=(desk.given("tenant")); }
            button { (desk.say(L::Search)) }
        }
        @if rows.is_empty() { section.sheet.bare { (empty(desk, L::NoLetters)) (pager(desk, None)) } } @else {
            section.sheet.bare { h2 { (desk.say(L::ByCause)) } (by_cause(desk, &groups))
                @if desk.may_operate() && shows_some(desk) { p.quiet { (desk.say(L::GroupsAreWhole)) } } }
            section.sheet.bare { h2 { (desk.say(L::OneByOne)) } (one_by_one(desk, &rows)) (pager(desk, next.as_deref())) }
            (chosen(desk))
        }
    };
    Ok(Page::still(desk.say(L::DeadLetters), body))
}

/// Nothing chosen means open ones here, so that there is no "any" beside "all".
fn states(desk: &Desk) -> Markup {
    let given = desk.given("state");
    let states = [("open", L::Open), ("resolved", L::Resolved), ("all", L::All)];
    html! { label { span { (desk.say(L::State)) } select name="state" {
        @for (word, label) in states { option value=(word) selected[word == given] { (desk.say(label)) } }
    } } }
}

/// A command for a cause is for all of its open letters: beside a list of some of them it would do more than is to be seen.
fn acts_on_groups(desk: &Desk) -> bool {
    desk.may_operate() && desk.given("state") != "resolved" && !shows_some(desk)
}

fn shows_some(desk: &Desk) -> bool {
    ["problem_id", "boundary", "since"].iter().any(|name| !desk.given(name).is_empty())
}

fn by_cause(desk: &Desk, groups: &[Group]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (desk.say(L::Cause)) } th.number { (desk.say(L::Count)) } th { (desk.say(L::FirstSeen)) }
                th { (desk.say(L::LastSeen)) } th { (desk.say(L::Example)) }
                @if acts_on_groups(desk) { th { span.skip { (desk.say(L::Actions)) } } }
            } }
            tbody { @for group in groups { (group_row(desk, group)) } }
        } }
    }
}

fn group_row(desk: &Desk, group: &Group) -> Markup {
    let call = "admin/dead-letters:redrive".to_owned();
    let sends = [("cause_class", group.cause_class.as_str())];
    let redrive = Button {
        preview: Some("matched"),
        looks: "",
        sends: &sends,
        // The script fills in how many the preview has found.
        ..Button::plain(desk, call, [L::RedriveGroup, L::RedriveLetters, L::RedriveAsks], "{}")
    };
    html! {
        tr data-key={ (group.cause_class) " " (group.boundary) } {
            td { a href=(desk.with(&[("cause_class", &group.cause_class), ("after", "")])) { (group.cause_class) } " " small { (group.boundary) } }
            td.number { (number(group.count)) }
            td { (time(desk, group.first_seen)) }
            td { (time(desk, group.last_seen)) }
            td.wide { a href=(desk.to(&format!("dead-letters/{}", group.example.id))) { (group.example.message) } }
            @if acts_on_groups(desk) { td { div.stack {
                (redrive.of(desk))
                details { summary { (desk.say(L::Dismiss)) } (dismissal(desk, None, &sends)) }
            } } }
        }
    }
}

/// A dismissal needs a reason.
fn dismissal(desk: &Desk, id: Option<&str>, sends: &[(&str, &str)]) -> Markup {
    html! {
        form.act.bar id=[id] data-url=(desk.api("admin/dead-letters:dismiss")) data-preview="matched"
                    data-confirm=(desk.say(L::DismissLetters)) data-ask=(desk.say(L::DismissAsks)) {
            @for (name, value) in sends { input type="hidden" name=(name) value=(value); }
            label { span { (desk.say(L::Reason)) } input name="reason" required maxlength="128"; }
            button.plain { (desk.say(L::Dismiss)) }
        }
    }
}

fn one_by_one(desk: &Desk, rows: &[Letter]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                @if desk.may_operate() { th.tick { input type="checkbox" data-all aria-label=(desk.say(L::ChooseAll)); } }
                th { (desk.say(L::Cause)) } th { (desk.say(L::Message)) } th { (desk.say(L::Submission)) }
                th { (desk.say(L::Problem)) } th { (desk.say(L::Written)) } th { (desk.say(L::Resolved)) }
            } }
            tbody { @for letter in rows { (letter_row(desk, letter)) } }
        } }
    }
}

fn letter_row(desk: &Desk, letter: &Letter) -> Markup {
    html! {
        tr data-key=(letter.id) {
            @if desk.may_operate() {
                td.tick { input type="checkbox" name="ids" data-kind="item" data-chosen value=(letter.id) aria-label=(letter.message); }
            }
            td { (letter.cause_class) " " small { (letter.boundary) } }
            td.wide { a href=(desk.to(&format!("dead-letters/{}", letter.id))) { (letter.message) } }
            td { @if let Some(id) = letter.submission_id { (submission_link(desk, id)) } @else { "–" } }
            td { (letter.problem_id.as_deref().unwrap_or("–")) }
            td { (time(desk, letter.created_at)) }
            td { (maybe_time(desk, letter.resolved_at)) @if let Some(how) = &letter.resolution { " " small { (how) } } }
        }
    }
}

/// Both ways out for the rows that are ticked.
fn chosen(desk: &Desk) -> Markup {
    html! {
        @if desk.may_operate() {
            section.sheet.bar {
                form.act data-with-chosen data-url=(desk.api("admin/dead-letters:redrive")) data-preview="matched"
                    data-confirm=(desk.say(L::RedriveLetters)) data-ask=(desk.say(L::RedriveAsks)) {
                    button { (desk.say(L::RedriveChosen)) }
                }
                form.act.bar data-with-chosen data-url=(desk.api("admin/dead-letters:dismiss")) data-preview="matched"
                    data-confirm=(desk.say(L::DismissLetters)) data-ask=(desk.say(L::DismissAsks)) {
                    label { span { (desk.say(L::Reason)) } input name="reason" required maxlength="128"; }
                    button.plain { (desk.say(L::DismissChosen)) }
                }
            }
        }
    }
}

/// The page of one letter.
pub(super) async fn letter(desk: &Desk, id: &str) -> Result<Page, ApiError> {
    let found = whole(&desk.api, &desk.caller, id).await?;
    let letter = &found.letter;
    let id = letter.id.to_string();
    let ids = [("ids", id.as_str())];
    let body = html! {
        div.lead { div { h1 { (letter.cause_class) " " @if letter.resolved_at.is_none() { span.badge.bad { (desk.say(L::Open)) } } }
            p { (letter.message) } }
            @if desk.may_operate() && letter.resolved_at.is_none() { div.bar { (one_letter(desk, letter, &ids)) } } }
        section.sheet { dl.facts {
            div { dt { (desk.say(L::Actor)) } dd { (letter.boundary) } }
            div { dt { (desk.say(L::Written)) } dd { (time(desk, letter.created_at)) } }
            @if let Some(id) = letter.submission_id {
                div { dt { (desk.say(L::Submission)) } dd { (submission_link(desk, id)) " "
                    @if let Some(state) = &letter.submission_state { (badge(desk, state)) } } }
            }
            @if let Some(problem) = &letter.problem_id { div { dt { (desk.say(L::Problem)) } dd { (problem) } } }
            @if let Some(at) = letter.resolved_at {
                div { dt { (desk.say(L::Resolved)) } dd { (time(desk, at)) " " (letter.resolved_by.as_deref().unwrap_or_default()) ": "
                    (letter.resolution.as_deref().unwrap_or_default()) } }
            }
        } }
        @if let Some(payload) = &found.payload {
            section.sheet { h2 { (desk.say(L::KeptWithIt)) }
                @match payload { Payload::Text(text) | Payload::Base64(text) => (json::bounded(desk, text, &format!("admin/dead-letters/{id}"))) } }
        }
        @if found.payload_redacted { p.quiet { (desk.say(L::NotForViewers)) } }
    };
    Ok(Page::still(letter.cause_class.clone(), body))
}

/// What a submission waits on is redriven; anything else can only be dismissed.
fn one_letter(desk: &Desk, letter: &Letter, ids: &[(&str, &str)]) -> Markup {
    let submission = letter.submission_id.unwrap_or_default().to_string();
    let form = |verb: &str| desk.api(&format!("admin/dead-letters:{verb}"));
    html! {
        @if letter.is_waited_for {
            form.act data-url=(form("redrive")) data-confirm=(desk.named(L::RedriveOne, &submission)) data-ask=(desk.say(L::RedriveAsks)) {
                @for (name, value) in ids { input type="hidden" name=(name) value=(value) data-kind="item"; }
                button { (desk.say(L::Redrive)) }
            }
        } @else {
            form.act.bar data-url=(form("dismiss")) data-confirm=(desk.named(L::DismissLetter, &letter.id.to_string()))
                data-ask=(desk.say(L::DismissAsks)) {
                @for (name, value) in ids { input type="hidden" name=(name) value=(value) data-kind="item"; }
                label { span { (desk.say(L::Reason)) } input name="reason" required maxlength="128"; }
                button.plain { (desk.say(L::Dismiss)) }
            }
        }
    }
}
