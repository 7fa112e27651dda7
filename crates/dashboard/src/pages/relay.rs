//! The outbox by destination, the streams with their consumers, and the processes.

use chrono::TimeDelta;
use judge_relay_api::error::ApiError;
use judge_relay_operations::reports::streams::stream_reports;
use judge_relay_protocol::Destination;
use judge_relay_store::delivery::instances::{self, InstanceReport};
use judge_relay_store::reports::outbox_reads::{self, Waiting};
use judge_relay_stream::StreamReport;
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::panels;
use crate::parts::{badge, empty, header, maybe_time, number, span, time, verbatim};

/// The page. The streams are left out when Redis does not answer; everything else is still worth seeing then.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let api = &context.api;
    let lanes = api.lane_names().await?;
    // Shorter than the page's timeout, so that an unresponsive Redis only hides the streams.
    let (streams, waiting, processes) = tokio::join!(
        tokio::time::timeout(api.store_limit / 2, stream_reports(&api.streams, &lanes)),
        panels::load(context, "", outbox_reads::summary),
        panels::load(context, "", instances::list),
    );
    let streams = streams.ok().and_then(Result::ok);
    let body = html! {
        (header(context, L::Relay, L::RelayHelp, &html! {}))
        section.sheet.bare { (waiting.show(context, L::Outbox, |rows| outbox(context, rows))) }
        section.sheet.bare { h2 { (context.label(L::Streams)) }
            @match &streams { Some(streams) => (stream_table(context, streams)), None => (empty(context, L::RedisIsAway)) } }
        section.sheet.bare { (processes.show(context, L::Processes, |rows| process_table(context, rows))) }
    };
    Ok(Page::live(context.label(L::Relay), body))
}

fn outbox(context: &PageContext, waiting: &[Waiting]) -> Markup {
    let heads = [L::Due, L::Leased, L::Later, L::HeldForTheJudge, L::Quarantine];
    html! {
        div.scroll { table {
            thead { tr { th { (context.label(L::Destination)) } @for head in heads { th.number { (context.label(head)) } } th { (context.label(L::Oldest)) } } }
            tbody { @for one in waiting {
                tr data-key=(one.destination) {
                    td {
                        @if one.destination == Destination::OWN_EVENTS.as_str() { (verbatim(&one.destination)) }
                        @else { a href=(context.to(&format!("relay/outbox?destination={}", one.destination))) { (verbatim(&one.destination)) } }
                        @if one.paused { " " (badge(context, "paused")) }
                    }
                    td.number { (number(one.due)) @if one.has_more { "+" } }
                    @for count in [one.leased, one.later, one.held, one.quarantined] { td.number { (number(count)) } }
                    td { (maybe_time(context, one.oldest_at)) }
                }
            } }
        } }
    }
}

fn seconds(context: &PageContext, seconds: Option<f64>) -> String {
    seconds.map_or_else(|| "–".to_owned(), |seconds| span(context.preferences, TimeDelta::seconds(seconds as i64)))
}

fn stream_table(context: &PageContext, streams: &[StreamReport]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (context.label(L::Stream)) } th.number { (context.label(L::Entries)) } th { (context.label(L::Oldest)) } th { (context.label(L::Reader)) }
                th.number { (context.label(L::NotAcked)) } th.number { (context.label(L::NotRead)) } th { (context.label(L::Behind)) }
            } }
            tbody { @for stream in streams {
                @for (at, group) in stream.groups.iter().enumerate() {
                    tr data-key={ (stream.name) " " (group.name) } {
                        @if at == 0 {
                            td rowspan=(stream.groups.len()) { (verbatim(&stream.name)) }
                            td.number rowspan=(stream.groups.len()) { (number(i64::try_from(stream.length).unwrap_or(i64::MAX))) }
                            td rowspan=(stream.groups.len()) { (seconds(context, stream.oldest_seconds)) }
                        }
                        td { (verbatim(&group.name)) " " small { (group.consumers.len()) } }
                        td.number { (number(i64::try_from(group.pending).unwrap_or(i64::MAX))) }
                        td.number { (group.lag.and_then(|lag| i64::try_from(lag).ok()).map_or_else(|| "–".to_owned(), number)) }
                        td { (seconds(context, group.behind_seconds)) }
                    }
                }
                @if stream.groups.is_empty() {
                    tr data-key=(stream.name) {
                        td { (verbatim(&stream.name)) }
                        td.number { (number(i64::try_from(stream.length).unwrap_or(i64::MAX))) }
                        td { (seconds(context, stream.oldest_seconds)) }
                        td colspan="4" { @if stream.exists { "–" } @else { span.badge.warn { (context.label(L::Missing)) } } }
                    }
                }
            } }
        } }
    }
}

fn process_table(context: &PageContext, processes: &[InstanceReport]) -> Markup {
    html! {
        div.scroll { table.cards {
            thead { tr {
                th { (context.label(L::Process)) } th { (context.label(L::State)) } th { (context.label(L::Version)) } th { (context.label(L::Since)) }
                th { (context.label(L::LastHeard)) } th.number { (context.label(L::BeingSent)) } th { (context.label(L::Troubled)) }
            } }
            tbody { @for process in processes {
                tr data-key=(process.instance_id) {
                    td { (verbatim(&process.hostname)) " " small.code { (process.instance_id) } }
                    td { (badge(context, if process.is_alive { "running" } else { "stopped" })) }
                    td.code { (process.version) }
                    td { (time(context, process.started_at)) }
                    td { (time(context, process.heartbeat_at)) }
                    td.number { (number(process.sending)) }
                    td { @if process.troubled_actors.is_empty() { "–" } @else { (verbatim(&process.troubled_actors.join(", "))) } }
                }
            } }
        } }
    }
}
