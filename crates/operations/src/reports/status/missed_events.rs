//! Notices about events that the consumers of a Redis stream haven't received.

use chrono::{SecondsFormat, TimeDelta};
use judge_relay_protocol::Destination;
use judge_relay_store::recovery::missed_events::MissedEvents;

use super::{Notice, NoticeCode as C};
use crate::common::phrase::Argument;
use crate::common::shell;

pub(super) fn problem(missed: &MissedEvents, tenant: &str) -> Notice {
    // Times are shown to the second, and a replay's period excludes its end.
    let from = missed.from;
    let until = missed.until + TimeDelta::seconds(1);
    let notice = |code, subject| Notice::new(code, [Argument::ExactTime(from), Argument::ExactTime(until), subject]);
    let group = Argument::Verbatim(format!("{}/{}", Destination::EVENTS, String::from_utf8_lossy(&missed.group)));
    let Some(id) = missed.id else { return notice(C::ResendWaiting, group) };
    let [start, end] = [from, until].map(|time| time.to_rfc3339_opts(SecondsFormat::Secs, true));
    let replay = shell::command(&format!("events replay --from {start} --to {end}"), tenant);
    match missed.own_events {
        Some(count) => notice(C::OwnEventsExpired, Argument::count(count)),
        None => notice(C::EventsMissed, group),
    }
    .with_commands([replay, format!("judge-relay data-loss acknowledge {id}")])
}
