//! What carries the work: the outbox by destination, the streams with their readers, the processes.

use chrono::TimeDelta;
use maud::{Markup, html};

use super::super::super::admin::streams::stream_reports;
use super::super::super::error::ApiError;
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::panels;
use super::super::parts::{badge, empty, maybe_time, number, span, time};
use crate::store::instances::{self, InstanceReport};
use crate::store::outbox_reads::{self, Waiting};
use crate::stream::StreamReport;

/// The page. The streams are left out when Redis does not answer; everything else is still worth seeing then.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let api = &desk.api;
    let lanes = api.lane_names().await?;
    // Less than the whole page may take, so that a silent Redis costs the streams only.
    let (streams, waiting, processes) = tokio::join!(
        tokio::time::timeout(api.store_limit / 2, stream_reports(&api.streams, &lanes)),
        panels::load(desk, "", outbox_reads::summary),
        panels::load(desk, "", instances::list),
    );
    let streams = streams.ok().and_then(Result::ok);
    let body = html! {
        div.lead { div { h1 { (desk.say(L::Relay)) } p.quiet { (desk.say(L::RelayHelp)) } } }
        section.sheet.bare { (waiting.show(desk, L::Outbox, |rows| outbox(desk, rows))) }
        section.sheet.bare { h2 { (desk.say(L::Streams)) }
            @match &streams { Some(streams) => (stream_table(desk, streams)), None => (empty(desk, L::RedisIsAway)) } }
        section.sheet.bare { (processes.show(desk, L::Processes, |rows| process_table(desk, rows))) }
    };
    Ok(Page::live(desk.say(L::Relay), body))
}

fn outbox(desk: &Desk, waiting: &[Waiting]) -> Markup {
    let heads = [L::Due, L::Leased, L::Later, L::HeldForTheJudge, L::Quarantine];
    html! {
        div.scroll { table {
            thead { tr { th { (desk.say(L::Destination)) } @for head in heads { th.number { (desk.say(head)) } } th { (desk.say(L::Oldest)) } } }
            tbody { @for one in waiting {
                tr data-key=(one.destination) {
                    td { a href=(desk.to(&format!("relay/outbox?destination={}", one.destination))) { (one.destination) } @if one.paused { " " (badge(desk, "paused")) } }
                    td.number { (number(one.due)) @if one.has_more { "+" } }
                    @for count in [one.leased, one.later, one.held, one.quarantined] { td.number { (number(count)) } }
                    td { (maybe_time(desk, one.oldest_at)) }
                }
            } }
        } }
    }
}

fn seconds(desk: &Desk, seconds: Option<f64>) -> String {
    seconds.map_or_else(|| "–".to_owned(), |seconds| span(desk.look, TimeDelta::seconds(seconds as i64)))
}

fn stream_table(desk: &Desk, streams: &[StreamReport]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (desk.say(L::Stream)) } th.number { (desk.say(L::Entries)) } th { (desk.say(L::Oldest)) } th { (desk.say(L::Reader)) }
                th.number { (desk.say(L::NotAcked)) } th.number { (desk.say(L::NotRead)) } th { (desk.say(L::Behind)) }
            } }
            tbody { @for stream in streams {
                @for (at, group) in stream.groups.iter().enumerate() {
                    tr data-key={ (stream.name) " " (group.name) } {
                        @if at == 0 {
                            td rowspan=(stream.groups.len()) { (stream.name) }
                            td.number rowspan=(stream.groups.len()) { (number(i64::try_from(stream.length).unwrap_or(i64::MAX))) }
                            td rowspan=(stream.groups.len()) { (seconds(desk, stream.oldest_seconds)) }
                        }
                        td { (group.name) " " small { (group.consumers.len()) } }
                        td.number { (number(i64::try_from(group.pending).unwrap_or(i64::MAX))) }
                        td.number { (group.lag.and_then(|lag| i64::try_from(lag).ok()).map_or_else(|| "–".to_owned(), number)) }
                        td { (seconds(desk, group.behind_seconds)) }
                    }
                }
                @if stream.groups.is_empty() {
                    tr data-key=(stream.name) {
                        td { (stream.name) }
                        td.number { (number(i64::try_from(stream.length).unwrap_or(i64::MAX))) }
                        td { (seconds(desk, stream.oldest_seconds)) }
                        td colspan="4" { @if stream.exists { "–" } @else { span.badge.warn { (desk.say(L::Missing)) } } }
                    }
                }
            } }
        } }
    }
}

fn process_table(desk: &Desk, processes: &[InstanceReport]) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { (desk.say(L::Process)) } th { (desk.say(L::State)) } th { (desk.say(L::Version)) } th { (desk.say(L::Since)) }
                th { (desk.say(L::LastHeard)) } th.number { (desk.say(L::BeingSent)) } th { (desk.say(L::Troubled)) }
            } }
            tbody { @for process in processes {
                tr data-key=(process.instance_id) {
                    td { (process.hostname) " " small.code { (process.instance_id) } }
                    td { (badge(desk, if process.is_alive { "running" } else { "stopped" })) }
                    td { (process.version) }
                    td { (time(desk, process.started_at)) }
                    td { (time(desk, process.heartbeat_at)) }
                    td.number { (number(process.sending)) }
                    td { @if process.troubled_actors.is_empty() { "–" } @else { (process.troubled_actors.join(", ")) } }
                }
            } }
        } }
    }
}
