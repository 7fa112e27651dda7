//! Outbox rows that can never be published as they are: what each one blocks, and the ways out.

use maud::{Markup, html};

use super::super::super::admin::quarantine::{asked, whole};
use super::super::super::error::ApiError;
use super::super::super::paging::next_cursor;
use super::super::desk::Desk;
use super::super::labels::{Label as L, fill};
use super::super::layout::Page;
use super::super::parts::{Button, condition, empty, number, pager, submission_link, time};
use super::json;
use crate::store::quarantine::{self as store, Quarantined};

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let (problem_id, before, limit) = asked(&desk.query).map_err(ApiError::Invalid)?;
    let found = store::list(&desk.api.pool, &desk.caller.tenant, problem_id.as_deref(), before, limit + 1);
    let mut rows = desk.caller.view(desk.api.store(found).await?);
    let next = next_cursor(&mut rows, limit, |row| row.event_id);
    let body = html! {
        div.lead { div { h1 { (desk.say(L::Quarantine)) } p.quiet { (desk.say(L::QuarantineHelp)) } } }
        form.sheet.bar method="get" role="search" {
            (condition(desk, "problem_id", L::Problem))
            @if !desk.given("tenant").is_empty() { input type="hidden" name="tenant" value=(desk.given("tenant")); }
            button { (desk.say(L::Search)) }
        }
        section.sheet.bare {
            @if rows.is_empty() { (empty(desk, L::NoQuarantine)) } @else { (table(desk, &rows)) }
            (pager(desk, next.as_deref()))
        }
        @if desk.may_operate() && !rows.is_empty() {
            form.act.sheet.bar data-with-chosen data-url=(desk.api("admin/quarantine:skip")) data-preview="skipped"
                data-confirm=(desk.say(L::SkipMany)) data-ask=(desk.say(L::SkipAsks)) {
                label { span { (desk.say(L::Reason)) } input name="reason" required maxlength="128"; }
                button.danger { (desk.say(L::SkipChosen)) }
            }
        }
    };
    Ok(Page::still(desk.say(L::Quarantine), body))
}

fn table(desk: &Desk, rows: &[Quarantined]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                @if desk.may_operate() { th.tick { input type="checkbox" data-all aria-label=(desk.say(L::ChooseAll)); } }
                th { (desk.say(L::Event)) } th { (desk.say(L::Submission)) } th { (desk.say(L::Reason)) } th { (desk.say(L::Blocks)) }
                th { (desk.say(L::Since)) }
            } }
            tbody { @for row in rows {
                tr data-key=(row.event_id) {
                    @if desk.may_operate() {
                        td.tick { input type="checkbox" name="ids" data-kind="item" data-chosen value=(row.event_id) aria-label=(row.event_type); }
                    }
                    td { a href=(desk.to(&format!("quarantine/{}", row.event_id))) { (row.event_type) } " " small { (row.destination) } }
                    td { (submission_link(desk, row.submission_id)) }
                    td.wide { (row.reason.as_deref().unwrap_or("–")) }
                    td { (blocks(desk, row)) }
                    td { (time(desk, row.quarantined_at)) }
                }
            } }
        } }
    }
}

fn blocks(desk: &Desk, row: &Quarantined) -> Markup {
    html! {
        @if row.blocks_judging { span.badge.bad { (desk.say(L::BlocksJudging)) } }
        @else if row.blocked_events > 0 { span.badge.warn { (fill(desk.say(L::BlocksEvents), &[&number(row.blocked_events)])) } }
        @else { (desk.say(L::BlocksNothing)) }
    }
}

/// The page of one row.
pub(super) async fn row(desk: &Desk, id: &str) -> Result<Page, ApiError> {
    let found = whole(&desk.api, &desk.caller, id).await?;
    let row = &found.row;
    let payload = found.payload.to_string();
    let redrive = Button::plain(
        desk,
        format!("admin/submissions/{}:redrive", row.submission_id),
        [L::SendAsItIs, L::RedriveOne, L::ReleaseAsks],
        &row.submission_id.to_string(),
    );
    let body = html! {
        div.lead { div { h1 { (row.event_type) " " (blocks(desk, row)) } p { (row.reason.as_deref().unwrap_or_default()) } } (redrive.of(desk)) }
        section.sheet { dl.facts {
            div { dt { (desk.say(L::Submission)) } dd { (submission_link(desk, row.submission_id)) } }
            div { dt { (desk.say(L::Destination)) } dd { (row.destination) } }
            div { dt { (desk.say(L::Generation)) } dd { (row.generation) } }
            div { dt { (desk.say(L::Written)) } dd { (time(desk, row.occurred_at)) } }
            div { dt { (desk.say(L::Since)) } dd { (time(desk, row.quarantined_at)) } }
        } }
        @if found.payload_redacted { p.quiet { (desk.say(L::NotForViewers)) } } @else {
            section.sheet { h2 { (desk.say(L::Payload)) } (json::shown(payload.as_bytes())) }
            form.act.sheet.stack data-url=(desk.api(&format!("admin/quarantine/{}:repair", row.event_id)))
                data-confirm=(desk.named(L::RepairEvent, &row.event_id.to_string())) data-ask=(desk.say(L::RepairAsks)) {
                h2 { (desk.say(L::Repair)) }
                label { span { (desk.say(L::Payload)) } textarea name="payload" data-kind="json" required spellcheck="false" { (payload) } }
                div.bar { label { span { (desk.say(L::Reason)) } input name="reason" maxlength="128"; } button { (desk.say(L::Repair)) } }
            }
        }
    };
    Ok(Page::still(row.event_type.clone(), body))
}
