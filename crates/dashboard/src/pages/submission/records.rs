//! The rows behind the history of a submission: attempts, callbacks and outbox rows.

use judge_relay_operations::reports::submissions::history::{attempt_name, close_reason};
use judge_relay_protocol::submission::AttemptState;
use judge_relay_store::reports::journey::{AttemptRow, IntentRow, Journey, ResultRow};
use maud::{Markup, html};

use super::cases::milliseconds;
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{badge, copyable, maybe_time, time, verbatim};

/// The three tables.
pub(super) fn tables(context: &PageContext, journey: &Journey) -> Markup {
    html! { (attempts(context, &journey.attempts)) (callbacks(context, &journey.results)) (deliveries(context, &journey.intents)) }
}

fn section(title: &str, heads: &[&str], rows: &[Markup]) -> Markup {
    html! {
        @if !rows.is_empty() {
            section {
                h3 { (title) }
                div.scroll { table { thead { tr { @for head in heads { th { (head) } } } } tbody { @for row in rows { (row) } } } }
            }
        }
    }
}

fn attempts(context: &PageContext, attempts: &[AttemptRow]) -> Markup {
    let heads = [L::Attempt, L::Generation, L::State, L::Status, L::Took, L::SentBy, L::Begun, L::Deadline, L::Answer];
    let row = |attempt: &AttemptRow| {
        html! { tr data-key=(attempt.judge_id) {
            td { (copyable(context, &attempt_name(attempt.judge_id))) @if attempt.is_rescue { " " span.badge { (context.label(L::Rescue)) } } }
            td { (attempt.generation) }
            td { (badge(context, state_of(attempt))) }
            td { (attempt.http_status.map_or_else(|| "–".to_owned(), |status| status.to_string())) }
            td.short { (milliseconds(attempt.answer_ms.map(i64::from))) } td { (verbatim(attempt.host.as_deref().unwrap_or("–"))) }
            td { (time(context, attempt.started_at)) } td { (time(context, attempt.deadline_at)) }
            td.wide {
                @if let Some(reason) = &attempt.close_reason { div { (context.phrase(&close_reason(reason))) } }
                @if let Some(answer) = &attempt.answer { div { (context.message(answer)) } }
            }
        } }
    };
    section(
        context.label(L::Attempts),
        &heads.map(|head| context.label(head)),
        &attempts.iter().map(row).collect::<Vec<_>>(),
    )
}

/// Elsewhere on these pages `accepted` is a verdict.
fn state_of(attempt: &AttemptRow) -> &str {
    if attempt.state == AttemptState::Accepted { "at_controller" } else { attempt.state.as_str() }
}

fn callbacks(context: &PageContext, results: &[ResultRow]) -> Markup {
    let heads = [L::Attempt, L::Outcome, L::Reason, L::CameBy, L::Received, L::Stored];
    let row = |result: &ResultRow| {
        html! { tr {
            td.code { (attempt_name(result.judge_id)) } td { (badge(context, &result.disposition)) }
            td.wide { (context.message(result.reason.as_deref().unwrap_or("–"))) } td.short { (context.preferences.word(&result.via)) }
            td { (time(context, result.received_at)) } td { (time(context, result.applied_at)) }
        } }
    };
    section(
        context.label(L::Callbacks),
        &heads.map(|head| context.label(head)),
        &results.iter().map(row).collect::<Vec<_>>(),
    )
}

fn deliveries(context: &PageContext, intents: &[IntentRow]) -> Markup {
    let heads = [L::Event, L::Generation, L::Cause, L::Destination, L::Written, L::Published, L::Entry, L::Error];
    let row = |intent: &IntentRow| {
        html! { tr {
            td.code { (intent.event_type) } td { (intent.generation) } td.short { (context.preferences.word(&intent.cause)) } td.code { (intent.destination) }
            td { (time(context, intent.occurred_at)) }
            td { @if intent.superseded_at.is_some() { (context.label(L::NotNeeded)) } @else { (maybe_time(context, intent.published_at)) } }
            td.code { (intent.stream_id.as_deref().unwrap_or("–")) }
            td.wide { (context.message(intent.last_error.as_deref().unwrap_or("–"))) }
        } }
    };
    section(
        context.label(L::Deliveries),
        &heads.map(|head| context.label(head)),
        &intents.iter().map(row).collect::<Vec<_>>(),
    )
}
