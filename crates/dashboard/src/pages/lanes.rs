//! The lanes with their backlog, jobs at the controller and settings, across all tenants.

use judge_relay_api::error::ApiError;
use judge_relay_store::delivery::lanes as store;
use judge_relay_store::delivery::lanes::{LaneReport, WEIGHT_MAX};
use maud::{Markup, html};
use serde_json::json;

use super::edit_form;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{Button, header, number, time, verbatim};

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let lanes = context.api.store(store::report(&context.api.pool)).await?;
    let global_cap = context.api.store(store::global_cap(&context.api.pool, context.api.in_flight_cap)).await?;
    let body = html! {
        (header(context, L::Lanes, L::LanesHelp, &html! {}))
        @if context.may_operate() && !context.may_control() { p.quiet { (context.label(L::NeedsSharedControls)) } }
        section.sheet.bare { (table(context, &lanes, context.may_control(), true)) }
        p.quiet { (context.named(L::GlobalCapIs, &global_cap.to_string())) }
    };
    Ok(Page::live(context.label(L::Lanes), body))
}

/// The lanes with their load. `has_controls` adds the buttons, and makes any settings editable.
pub(super) fn table(context: &PageContext, lanes: &[LaneReport], has_controls: bool, has_settings: bool) -> Markup {
    let buttons = html! { @if has_controls { th { span.skip { (context.label(L::Actions)) } } } };
    html! {
        div.scroll { table.cards.lanes {
            thead { tr {
                th { (context.label(L::Lane)) } th { (context.label(L::State)) } th.number { (context.label(L::Waiting)) }
                th.number { (context.label(L::AtTheController)) } (buttons)
                @if has_settings {
                    @for label in [L::Weight, L::Cap, L::Reserve] { th.number { (context.label(label)) } }
                    (buttons) th { (context.label(L::Changed)) }
                }
            } }
            tbody { @for lane in lanes { tr data-key=(lane.name) {
                td.short { (verbatim(&lane.name)) }
                td { @if lane.paused { span.badge.warn { (context.label(L::Paused)) } } @else { span.badge.good { (context.label(L::Open)) } } }
                td.number { (number(lane.waiting)) }
                td.number { (number(lane.in_flight)) }
                @if has_controls { td { (switch(context, lane)) } }
                @if has_settings { (settings(context, lane, has_controls)) td { (time(context, lane.updated_at)) } }
            } } }
        } }
    }
}

fn switch(context: &PageContext, lane: &LaneReport) -> Markup {
    let call = |verb| format!("admin/lanes/{}:{verb}", lane.name);
    let (verb, labels, looks) = match lane.paused {
        true => ("resume", [L::Resume, L::ResumeLane, L::ResumeAsks], ""),
        false => ("pause", [L::Pause, L::PauseLane, L::PauseAsks], "plain"),
    };
    let button = Button::plain(context, call(verb), labels, &lane.name);
    let waiting = context.named(if lane.waiting == 1 { L::OneIsWaiting } else { L::AreWaiting }, &number(lane.waiting));
    Button { asks: format!("{waiting} {}", button.asks), looks, ..button }.of(context)
}

/// A form can't span cells, so its fields refer to it by its ID.
fn settings(context: &PageContext, lane: &LaneReport, is_editable: bool) -> Markup {
    let form = format!("lane-{}", lane.name);
    // A field is required unless `empty` says what clearing it means.
    let cell = |label, name, value: Option<i32>, min, max: Option<i32>, empty: Option<&str>| {
        html! { td.number {
            @if is_editable { label data-stored=(json!(value)) {
                span.skip { (context.label(label)) }
                input type="number" form=(form) name=(name) value=[value] min=(min) max=[max] placeholder="–"
                    required[empty.is_none()] data-kind="number" data-empty=[empty];
            } } @else { (value.map_or_else(|| "–".to_owned(), number)) }
        } }
    };
    html! {
        (cell(L::Weight, "weight", Some(lane.weight), 1, Some(WEIGHT_MAX), None))
        (cell(L::Cap, "in_flight_cap", lane.in_flight_cap, 1, None, Some("null")))
        (cell(L::Reserve, "reserve", Some(lane.reserve), 0, None, Some("0")))
        @if is_editable { td {
            form.act id=(form) data-method="PATCH" data-url=(context.api(&format!("admin/lanes/{}", lane.name)))
                data-confirm=(context.named(L::ChangeLane, &lane.name)) data-ask=(context.label(L::ChangeLaneAsks))
                data-only-changes=(context.label(L::NothingToSave)) {
                (edit_form::save(context, "plain"))
            }
        } }
    }
}
