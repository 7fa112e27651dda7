//! The history of a submission, and the API's sentences about it in the reader's language and time zone.

use std::collections::BTreeMap;

use chrono::{DateTime, SecondsFormat, Utc};
use judge_relay_operations::submissions::history::{Happened, TimelineEvent};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::{Label as L, happened};
use crate::parts::verbatim;

/// The lengths of a time and of an attempt's name inside a sentence.
const TIME_BYTES: usize = "2030-01-31T12:00:00.000Z".len();
const ATTEMPT_BYTES: usize = 32;

/// Translates a sentence of the API with `translations/history.tsv`, which puts names between “ and ”.
pub(super) fn sentence(context: &PageContext, english: &str) -> Markup {
    let text = context.message(english);
    let (mut rest, mut parts, mut plain) = (&*text, Vec::new(), String::new());
    while let Some(character) = rest.chars().next() {
        let is_inside_word = plain.ends_with(|before: char| before.is_ascii_alphanumeric());
        if let Some((length, value)) = if is_inside_word { None } else { leading_value(context, rest) } {
            parts.push((std::mem::take(&mut plain), value));
            rest = &rest[length..];
        } else {
            plain.push(character);
            rest = &rest[character.len_utf8()..];
        }
    }
    html! { @for (before, value) in parts { (before) (value) } (plain) }
}

/// The time, attempt or quoted name that a text begins with: its length, and how it is shown.
fn leading_value(context: &PageContext, text: &str) -> Option<(usize, Markup)> {
    if text.starts_with('“') {
        let length = text.find('”')?;
        return Some((length, verbatim(&text[..length])));
    }
    if text.bytes().take_while(u8::is_ascii_hexdigit).count() == ATTEMPT_BYTES {
        return Some((
            ATTEMPT_BYTES,
            html! { code title=(text[..ATTEMPT_BYTES]) { "…" (text[ATTEMPT_BYTES - 8..ATTEMPT_BYTES]) } },
        ));
    }
    let at = DateTime::parse_from_rfc3339(text.get(..TIME_BYTES)?).ok()?;
    Some((TIME_BYTES, clock(context, at.to_utc(), "%H:%M:%S")))
}

/// A time of day, with the date unless it is today.
fn clock(context: &PageContext, at: DateTime<Utc>, format: &str) -> Markup {
    let day = |at| context.preferences.local(at).date_naive();
    html! { time datetime=(at.to_rfc3339_opts(SecondsFormat::Millis, true)) {
        @if day(at) != day(context.now) { (day(at)) " " }
        (context.preferences.time_as(at, format))
    } }
}

/// Why an attempt ended, if all that followed was a retry. `events` reach from its dispatch to the next one.
fn retry_reason(events: &[TimelineEvent]) -> Option<&str> {
    use Happened::{Answered, AttemptClosed, Callback, Claimed, Dispatched, DueAgain, Progress, Published};
    let is_routine = |event: &TimelineEvent| {
        matches!(
            event.event,
            Answered | AttemptClosed | Callback | Claimed | Dispatched | DueAgain | Progress | Published
        )
    };
    let (_, reason) = events.iter().find(|event| event.event == AttemptClosed)?.detail.split_once(": ")?;
    (events.iter().all(is_routine) && reason != "rejudged").then_some(reason)
}

/// The events, oldest first. Consecutive failed attempts are folded into one line; the latest attempt never is.
pub(super) fn list(context: &PageContext, events: &[TimelineEvent]) -> Markup {
    let mut attempts: Vec<&[TimelineEvent]> = events.chunk_by(|_, next| next.event != Happened::Dispatched).collect();
    let latest = attempts.pop().unwrap_or_default();
    html! { ol.history {
        @for group in attempts.chunk_by(|one, next| retry_reason(one).is_some() && retry_reason(next).is_some()) {
            @if retry_reason(group[0]).is_some() { (folded(context, group)) } @else { (lines(context, group[0])) }
        }
        (lines(context, latest))
    } }
}

fn folded(context: &PageContext, attempts: &[&[TimelineEvent]]) -> Markup {
    let mut reasons: BTreeMap<&str, usize> = BTreeMap::new();
    for reason in attempts.iter().filter_map(|events| retry_reason(events)) {
        *reasons.entry(reason).or_default() += 1;
    }
    html! { li.repeated { details {
        summary {
            (context.named(L::FailedAttempts, &attempts.len().to_string()))
            @for (reason, count) in reasons { " " span.badge.warn { (close_reason(context, reason)) " × " (count) } }
        }
        ol.history { @for events in attempts { (lines(context, events)) } }
    } } }
}

fn close_reason(context: &PageContext, reason: &str) -> String {
    match reason {
        "door" => context.label(L::AttemptNotTaken).to_owned(),
        "deadline" | "probe" => context.label(L::AttemptHadNoResult).to_owned(),
        _ => context.preferences.word(reason),
    }
}

fn lines(context: &PageContext, events: &[TimelineEvent]) -> Markup {
    html! { @for event in events {
        @let is_bad = matches!(event.event, Happened::Parked | Happened::Quarantined | Happened::AttemptClosed);
        li.event.bad[is_bad].good[event.event == Happened::Applied] {
            b { (happened(event.event, context.preferences.language)) }
            span { (sentence(context, &event.detail)) }
            (clock(context, event.at, "%H:%M:%S%.3f"))
        }
    } }
}
