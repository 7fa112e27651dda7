//! Replays: published events sent to the consumers again.

use maud::{Markup, html};

use super::super::super::admin::id_in;
use super::super::super::error::ApiError;
use super::super::super::paging::{next_cursor, place_of};
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{Button, badge, empty, maybe_time, number, pager, time};
use crate::store::event_replays::{self as store, Replay};

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let (before, limit) = place_of(&desk.query).map_err(ApiError::Invalid)?;
    let mut rows = desk.api.store(store::list(&desk.api.pool, &desk.caller.tenant, before, limit + 1)).await?;
    let next = next_cursor(&mut rows, limit, |row| row.id);
    let body = html! {
        div.lead { div { h1 { (desk.say(L::EventReplays)) } p.quiet { (desk.say(L::ReplaysHelp)) } } }
        @if desk.may_operate() { (new_replay(desk)) }
        section.sheet.bare {
            @if rows.is_empty() { (empty(desk, L::NoReplays)) } @else { (table(desk, &rows)) }
            (pager(desk, next.as_deref()))
        }
    };
    Ok(Page::live(desk.say(L::EventReplays), body))
}

fn new_replay(desk: &Desk) -> Markup {
    let field = |kind, name, label, as_json: Option<&str>| {
        html! { label { span { (desk.say(label)) } input type=(kind) name=(name) data-kind=[as_json] maxlength="128"; } }
    };
    html! {
        form.act.sheet.bar data-url=(desk.api("admin/event-replays")) data-preview="events" data-ask=(desk.say(L::ReplayAsks))
            data-confirm=(desk.say(L::SendAgain)) data-then=(desk.to("replays/")) {
            (field("text", "selection.problem_id", L::Problem, None))
            (field("datetime-local", "selection.from", L::PublishedFrom, Some("time")))
            (field("datetime-local", "selection.to", L::PublishedBefore, Some("time")))
            (field("text", "reason", L::Reason, None))
            button { (desk.say(L::Preview)) }
        }
    }
}

fn table(desk: &Desk, replays: &[Replay]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (desk.say(L::Reason)) } th { (desk.say(L::State)) } th.number { (desk.say(L::Submissions)) } th.number { (desk.say(L::EventsSent)) }
                th { (desk.say(L::MadeBy)) } th { (desk.say(L::Begun)) }
            } }
            tbody { @for replay in replays {
                tr data-key=(replay.id) {
                    td { a href=(desk.to(&format!("replays/{}", replay.id))) { (name(replay)) } }
                    td { (badge(desk, &replay.state)) }
                    td.number { (number(replay.submissions)) }
                    td.number { (number(replay.events)) }
                    td { (replay.created_by) }
                    td { (time(desk, replay.created_at)) }
                }
            } }
        } }
    }
}

fn name(replay: &Replay) -> String {
    replay.reason.clone().unwrap_or_else(|| replay.id.to_string())
}

/// The page of one replay.
pub(super) async fn replay(desk: &Desk, id: &str) -> Result<Page, ApiError> {
    let found = desk.api.store(store::read(&desk.api.pool, &desk.caller.tenant, id_in(id, "replay")?)).await?;
    let replay = found.ok_or(ApiError::NotFound("replay"))?;
    let over = replay.submissions - replay.waiting - replay.begun;
    let cancel = Button {
        looks: "danger",
        ..Button::plain(
            desk,
            format!("admin/event-replays/{}:cancel", replay.id),
            [L::Stop, L::CancelReplay, L::CancelReplayAsks],
            &name(&replay),
        )
    };
    let body = html! {
        div.lead { h1 { (name(&replay)) " " (badge(desk, &replay.state)) } @if replay.state == "running" { (cancel.of(desk)) } }
        section.sheet.stack {
            progress max=(replay.submissions.max(1)) value=(over) aria-label=(desk.say(L::Progress)) {}
            dl.facts {
                div { dt { (desk.say(L::Submissions)) } dd { (number(over)) " / " (number(replay.submissions)) } }
                div { dt { (desk.say(L::EventsSent)) } dd { (number(replay.events)) } }
                div { dt { (desk.say(L::MadeBy)) } dd { (replay.created_by) } }
                div { dt { (desk.say(L::Begun)) } dd { (time(desk, replay.created_at)) } }
                div { dt { (desk.say(L::Finished)) } dd { (maybe_time(desk, replay.finished_at)) } }
            }
        }
    };
    Ok(Page::live(name(&replay), body))
}
