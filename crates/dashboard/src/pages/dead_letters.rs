//! Dead letters by cause and individually, with their actions.

use judge_relay_api::admin::dead_letter_reads::{Payload, conditions, whole, whose};
use judge_relay_api::error::ApiError;
use judge_relay_api::paging::next_cursor;
use judge_relay_store::dead_letters::{self, DeadLetter, Group};
use maud::{Markup, html};

use super::json;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{
    Button, badge, condition, copyable, empty, maybe_time, number, pager, submission_link, tenant_field, time, verbatim,
};

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let (filter, limit) = conditions(&context.query, true).map_err(ApiError::Invalid)?;
    let (api, whose) = (&context.api, whose(&context.caller));
    let all_pages = dead_letters::DeadLetterFilter { before: None, ..filter.clone() };
    let groups = context.caller.view(api.store(dead_letters::groups(&api.pool, whose, &all_pages)).await?);
    let mut rows = context.caller.view(api.store(dead_letters::list(&api.pool, whose, &filter, limit + 1)).await?);
    let next = next_cursor(&mut rows, limit, |dead_letter| dead_letter.id);
    let body = html! {
        div.lead { div { h1 { (context.label(L::DeadLetters)) } p.quiet { (context.label(L::DeadLettersHelp)) } } }
        form.sheet.bar method="get" role="search" {
            (states(context))
            (condition(context, "cause_class", L::Cause))
            (condition(context, "boundary", L::Actor))
            (condition(context, "problem_id", L::Problem))
            (tenant_field(context))
            button { (context.label(L::Search)) }
        }
        @if rows.is_empty() { section.sheet.bare { (empty(context, L::NoDeadLetters)) (pager(context, None)) } } @else {
            section.sheet.bare { h2 { (context.label(L::ByCause)) } (by_cause(context, &groups))
                @if context.may_operate() && shows_some(context) { p.quiet { (context.label(L::GroupsAreWhole)) } } }
            section.sheet.bare { h2 { (context.label(L::OneByOne)) } (one_by_one(context, &rows)) (pager(context, next.as_deref())) }
            (chosen(context))
        }
    };
    Ok(Page::still(context.label(L::DeadLetters), body))
}

/// The default here is "open", so there is no "any" beside "all".
fn states(context: &PageContext) -> Markup {
    let given = context.given("state");
    let states = [("open", L::Open), ("resolved", L::Resolved), ("all", L::All)];
    html! { label { span { (context.label(L::State)) } select name="state" {
        @for (word, label) in states { option value=(word) selected[word == given] { (context.label(label)) } }
    } } }
}

/// A group action affects all open dead letters of a cause. Beside a filtered list it would affect more than the page shows.
fn acts_on_groups(context: &PageContext) -> bool {
    context.may_operate() && context.given("state") != "resolved" && !shows_some(context)
}

fn shows_some(context: &PageContext) -> bool {
    ["problem_id", "boundary", "since"].iter().any(|name| !context.given(name).is_empty())
}

fn by_cause(context: &PageContext, groups: &[Group]) -> Markup {
    html! {
        div.scroll { table.cards {
            thead { tr {
                th { (context.label(L::Cause)) } th.number { (context.label(L::Count)) } th { (context.label(L::FirstSeen)) }
                th { (context.label(L::LastSeen)) } th { (context.label(L::Example)) }
                @if acts_on_groups(context) { th { span.skip { (context.label(L::Actions)) } } }
            } }
            tbody { @for group in groups { (group_row(context, group)) } }
        } }
    }
}

fn group_row(context: &PageContext, group: &Group) -> Markup {
    let call = "admin/dead-letters:redrive".to_owned();
    let sends = [("cause_class", group.cause_class.as_str())];
    let redrive = Button {
        preview: Some("matched"),
        looks: "",
        sends: &sends,
        // The script fills in how many the preview has found.
        ..Button::plain(context, call, [L::RedriveGroup, L::RedriveDeadLetters, L::RedriveAsks], "{}")
    };
    html! {
        tr data-key={ (group.cause_class) " " (group.boundary) } {
            td { a href=(context.with(&[("cause_class", &group.cause_class), ("after", "")])) { (context.message(&group.cause_class)) } small.below { (verbatim(&group.boundary)) } }
            td.number { (number(group.count)) }
            td { (time(context, group.first_seen)) }
            td { (time(context, group.last_seen)) }
            td.wide { a href=(context.to(&format!("dead-letters/{}", group.example.id))) { (context.message(&group.example.message)) } }
            @if acts_on_groups(context) { td { div.stack {
                (redrive.of(context))
                details { summary { (context.label(L::Dismiss)) } (dismissal(context, None, &sends)) }
            } } }
        }
    }
}

/// A dismissal needs a reason.
fn dismissal(context: &PageContext, id: Option<&str>, sends: &[(&str, &str)]) -> Markup {
    html! {
        form.act.bar id=[id] data-url=(context.api("admin/dead-letters:dismiss")) data-preview="matched"
                    data-confirm=(context.label(L::DismissDeadLetters)) data-ask=(context.label(L::DismissAsks)) {
            @for (name, value) in sends { input type="hidden" name=(name) value=(value); }
            label { span { (context.label(L::Reason)) } input name="reason" required maxlength="128"; }
            button.plain { (context.label(L::Dismiss)) }
        }
    }
}

fn one_by_one(context: &PageContext, rows: &[DeadLetter]) -> Markup {
    html! {
        div.scroll { table.cards {
            thead { tr {
                @if context.may_operate() { th.tick { input type="checkbox" data-all aria-label=(context.label(L::ChooseAll)); } }
                th { (context.label(L::Cause)) } th { (context.label(L::Message)) } th { (context.label(L::Submission)) }
                th { (context.label(L::Problem)) } th { (context.label(L::Written)) } th { (context.label(L::Resolved)) }
            } }
            tbody { @for dead_letter in rows { (dead_letter_row(context, dead_letter)) } }
        } }
    }
}

fn dead_letter_row(context: &PageContext, dead_letter: &DeadLetter) -> Markup {
    html! {
        tr data-key=(dead_letter.id) {
            @if context.may_operate() {
                td.tick { input type="checkbox" name="ids" data-kind="item" data-chosen value=(dead_letter.id) aria-label=(context.message(&dead_letter.message)); }
            }
            td { (context.message(&dead_letter.cause_class)) small.below { (verbatim(&dead_letter.boundary)) } }
            td.wide { a href=(context.to(&format!("dead-letters/{}", dead_letter.id))) { (context.message(&dead_letter.message)) } }
            td { @if let Some(id) = dead_letter.submission_id { (submission_link(context, id)) } @else { "–" } }
            td { span.clip { (verbatim(dead_letter.problem_id.as_deref().unwrap_or("–"))) } }
            td { (time(context, dead_letter.created_at)) }
            td { (maybe_time(context, dead_letter.resolved_at)) @if let Some(how) = &dead_letter.resolution { " " small { (context.message(how)) } } }
        }
    }
}

/// Redrive and dismiss buttons for the selected rows.
fn chosen(context: &PageContext) -> Markup {
    html! {
        @if context.may_operate() {
            section.sheet.bar {
                form.act data-with-chosen data-url=(context.api("admin/dead-letters:redrive")) data-preview="matched"
                    data-confirm=(context.label(L::RedriveDeadLetters)) data-ask=(context.label(L::RedriveAsks)) {
                    button { (context.label(L::RedriveChosen)) }
                }
                form.act.bar data-with-chosen data-url=(context.api("admin/dead-letters:dismiss")) data-preview="matched"
                    data-confirm=(context.label(L::DismissDeadLetters)) data-ask=(context.label(L::DismissAsks)) {
                    label { span { (context.label(L::Reason)) } input name="reason" required maxlength="128"; }
                    button.plain { (context.label(L::DismissChosen)) }
                }
            }
        }
    }
}

/// The page of one dead letter.
pub(super) async fn dead_letter(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let found = whole(&context.api, &context.caller, id).await?;
    let dead_letter = &found.dead_letter;
    let id = dead_letter.id.to_string();
    let ids = [("ids", id.as_str())];
    let body = html! {
        div.lead { div { h1 { (context.message(&dead_letter.cause_class)) " " @if dead_letter.resolved_at.is_none() { span.badge.bad { (context.label(L::Open)) } } }
            p { (context.message(&dead_letter.message)) } }
            @if context.may_operate() && dead_letter.resolved_at.is_none() { div.bar { (dead_letter_actions(context, dead_letter, &ids)) } } }
        section.sheet { dl.facts {
            div { dt { (context.label(L::BatchId)) } dd { (copyable(context, &id)) } }
            div { dt { (context.label(L::Actor)) } dd { (verbatim(&dead_letter.boundary)) } }
            div { dt { (context.label(L::Written)) } dd { (time(context, dead_letter.created_at)) } }
            @if let Some(id) = dead_letter.submission_id {
                div { dt { (context.label(L::Submission)) } dd { (submission_link(context, id)) " "
                    @if let Some(state) = &dead_letter.submission_state { (badge(context, state)) } } }
            }
            @if let Some(problem) = &dead_letter.problem_id { div { dt { (context.label(L::Problem)) } dd { (verbatim(problem)) } } }
            @if let Some(at) = dead_letter.resolved_at {
                div { dt { (context.label(L::Resolved)) } dd { (time(context, at)) " " (verbatim(dead_letter.resolved_by.as_deref().unwrap_or_default())) ": "
                    (context.message(dead_letter.resolution.as_deref().unwrap_or_default())) } }
            }
        } }
        @if let Some(payload) = &found.payload {
            section.sheet { h2 { (context.label(L::KeptWithIt)) }
                @match payload { Payload::Text(text) | Payload::Base64(text) => (json::bounded(context, text, &format!("admin/dead-letters/{id}"))) } }
        }
        @if found.payload_redacted { p.quiet { (context.label(L::NotForViewers)) } }
    };
    Ok(Page::still(context.message(&dead_letter.cause_class), body))
}

/// A dead letter that blocks a submission can be redriven; others can only be dismissed.
fn dead_letter_actions(context: &PageContext, dead_letter: &DeadLetter, ids: &[(&str, &str)]) -> Markup {
    let submission = dead_letter.submission_id.unwrap_or_default().to_string();
    let form = |verb: &str| context.api(&format!("admin/dead-letters:{verb}"));
    html! {
        @if dead_letter.is_waited_for {
            form.act data-url=(form("redrive")) data-confirm=(context.named(L::RedriveOne, &submission)) data-ask=(context.label(L::RedriveAsks)) {
                @for (name, value) in ids { input type="hidden" name=(name) value=(value) data-kind="item"; }
                button { (context.label(L::Redrive)) }
            }
        } @else {
            form.act.bar data-url=(form("dismiss")) data-confirm=(context.named(L::DismissDeadLetter, &dead_letter.id.to_string()))
                data-ask=(context.label(L::DismissAsks)) {
                @for (name, value) in ids { input type="hidden" name=(name) value=(value) data-kind="item"; }
                label { span { (context.label(L::Reason)) } input name="reason" required maxlength="128"; }
                button.plain { (context.label(L::Dismiss)) }
            }
        }
    }
}
