//! The lanes: what waits, what is at the controller, and how they are set. Everything on this page holds for all tenants.

use maud::{Markup, html};

use super::super::super::error::ApiError;
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{Button, number, time};
use crate::store::lanes::{self as store, LaneReport, WEIGHT_MAX};

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let lanes = desk.api.store(store::report(&desk.api.pool)).await?;
    let body = html! {
        div.lead { div { h1 { (desk.say(L::Lanes)) } p.quiet { (desk.say(L::LanesHelp)) } } }
        @if desk.may_operate() && !desk.may_control() { p.quiet { (desk.say(L::NeedsSharedControls)) } }
        section.sheet.bare { (table(desk, &lanes)) }
        @if desk.may_control() { div.three { @for lane in &lanes { (settings(desk, lane)) } } }
    };
    Ok(Page::live(desk.say(L::Lanes), body))
}

/// All lanes, each with its switch.
pub(super) fn table(desk: &Desk, lanes: &[LaneReport]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (desk.say(L::Lane)) } th { (desk.say(L::State)) } th.number { (desk.say(L::Waiting)) }
                th.number { (desk.say(L::AtTheController)) } th.number { (desk.say(L::Weight)) } th.number { (desk.say(L::Cap)) }
                th.number { (desk.say(L::Reserve)) } th { (desk.say(L::Changed)) }
                @if desk.may_control() { th { span.skip { (desk.say(L::Actions)) } } }
            } }
            tbody { @for lane in lanes { (row(desk, lane)) } }
        } }
    }
}

fn row(desk: &Desk, lane: &LaneReport) -> Markup {
    let cap = lane.in_flight_cap.map_or_else(|| "–".to_owned(), number);
    html! {
        tr data-key=(lane.name) {
            td.short { (lane.name) }
            td { @if lane.paused { span.badge.warn { (desk.say(L::Paused)) } } @else { span.badge.good { (desk.say(L::Open)) } } }
            td.number { (number(lane.waiting)) }
            td.number { (number(lane.in_flight)) }
            td.number { (lane.weight) }
            td.number { (cap) }
            td.number { (lane.reserve) }
            td { (time(desk, lane.updated_at)) }
            @if desk.may_control() { td { (switch(desk, lane)) } }
        }
    }
}

fn switch(desk: &Desk, lane: &LaneReport) -> Markup {
    let call = |verb| format!("admin/lanes/{}:{verb}", lane.name);
    let (verb, labels, looks) = match lane.paused {
        true => ("resume", [L::Resume, L::ResumeLane, L::ResumeAsks], ""),
        false => ("pause", [L::Pause, L::PauseLane, L::PauseAsks], "plain"),
    };
    let button = Button::plain(desk, call(verb), labels, &lane.name);
    let waiting = desk.named(if lane.waiting == 1 { L::OneIsWaiting } else { L::AreWaiting }, &number(lane.waiting));
    Button { asks: format!("{waiting} {}", button.asks), looks, ..button }.of(desk)
}

fn settings(desk: &Desk, lane: &LaneReport) -> Markup {
    let field = |label, name, value: String, min, max: Option<i32>, empty: Option<&str>| {
        html! {
            label.slim {
                span { (desk.say(label)) }
                input type="number" name=(name) value=(value) min=(min) max=[max] placeholder="–" data-kind="number" data-empty=[empty];
            }
        }
    };
    let cap = lane.in_flight_cap.map(|cap| cap.to_string()).unwrap_or_default();
    html! {
        form.act.sheet data-key={ "set " (lane.name) } data-method="PATCH" data-url=(desk.api(&format!("admin/lanes/{}", lane.name)))
            data-confirm=(desk.named(L::ChangeLane, &lane.name)) data-ask=(desk.say(L::ChangeLaneAsks)) {
            h2 { (lane.name) }
            div.bar {
                (field(L::Weight, "weight", lane.weight.to_string(), 1, Some(WEIGHT_MAX), None))
                (field(L::Cap, "in_flight_cap", cap, 1, None, Some("null")))
                (field(L::Reserve, "reserve", lane.reserve.to_string(), 0, None, None))
                button { (desk.say(L::Save)) }
            }
        }
    }
}
