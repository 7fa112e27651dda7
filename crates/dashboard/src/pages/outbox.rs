//! Unpublished outbox rows, user by user, and the details of one row.

use judge_relay_api::admin::outbox::{asked_for, whole};
use judge_relay_api::error::ApiError;
use judge_relay_api::paging::cursor_of;
use judge_relay_api::query::Query;
use judge_relay_protocol::Destination;
use judge_relay_store::reports::outbox_reads::{OutboxRow, WAITING};
use maud::{Markup, html};

use super::json;
use super::submission_names::SubmissionNames;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{badge, choice, empty, maybe_time, one_of, pager, tenant_field, time, verbatim};

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let lanes = context.api.lane_names().await?;
    // The list needs one of these; the form shows the first.
    let says_which = ["destination", "submission_id"].iter().any(|name| !context.given(name).is_empty());
    let first = lanes.first().map_or(Destination::EVENTS, |lane| Destination::of_lane(lane));
    let first = first.as_str();
    let text =
        if says_which { context.query_text.clone() } else { format!("{}&destination={first}", context.query_text) };
    let found = asked_for(&context.api, &context.caller, Query::parse(text.trim_start_matches('&')).read()?).await?;
    let names = SubmissionNames::of(context, found.rows.iter().map(|row| row.submission_id)).await?;
    let next = found.next.map(cursor_of);
    let body = html! {
        div.lead { h1 { (context.label(L::Outbox)) } }
        (filters(context, &lanes))
        section.sheet.bare {
            @if found.rows.is_empty() { (empty(context, L::NothingWaits)) } @else { (table(context, &found.rows, &names)) }
            (pager(context, next.as_deref()))
        }
    };
    Ok(Page::still(context.label(L::Outbox), body))
}

pub(super) fn filters(context: &PageContext, lanes: &[String]) -> Markup {
    let destinations: Vec<Destination> =
        lanes.iter().map(|lane| Destination::of_lane(lane)).chain([Destination::EVENTS]).collect();
    let destinations: Vec<&str> = destinations.iter().map(Destination::as_str).collect();
    html! {
        form.sheet.bar method="get" role="search" {
            (one_of(context, "destination", L::Destination, &destinations))
            (choice(context, "state", L::State, &WAITING))
            (tenant_field(context))
            button { (context.label(L::Search)) }
        }
    }
}

fn table(context: &PageContext, rows: &[OutboxRow], names: &SubmissionNames) -> Markup {
    html! {
        div.scroll { table.cards {
            thead { tr {
                th { (context.label(L::Event)) } th { (context.label(L::State)) } th { (context.label(L::Submission)) } th { (context.label(L::Cause)) }
                th { (context.label(L::Written)) } th { (context.label(L::Due)) } th { (context.label(L::Published)) } th { (context.label(L::Error)) }
            } }
            tbody { @for row in rows {
                tr data-key=(row.event_id) {
                    td { a href=(context.to(&format!("relay/outbox/{}", row.event_id))) { (verbatim(&row.event_type)) } }
                    td { (badge(context, row.state.as_str())) }
                    td { (names.show(context, row.submission_id)) }
                    td { (context.preferences.word(&row.cause)) }
                    td { (time(context, row.occurred_at)) }
                    td { (time(context, row.available_at)) }
                    td { (maybe_time(context, row.published_at)) }
                    td.wide { (context.message(row.last_error.as_deref().unwrap_or("–"))) }
                }
            } }
        } }
    }
}

/// The page of one row, with every column of the table.
pub(super) async fn row(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let found = whole(&context.api, &context.caller, id).await?;
    let columns = serde_json::to_vec(&found.row.columns).unwrap_or_default();
    let body = html! {
        div.lead { h1 { (context.label(L::Outbox)) " " (badge(context, found.row.state.as_str())) } }
        section.sheet { (json::shown(&columns)) }
        @if found.payload_redacted { p.quiet { (context.label(L::NotForViewers)) } }
    };
    Ok(Page::still(context.label(L::Outbox), body))
}
