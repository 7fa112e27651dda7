//! One submission: its current status and next step, then its history.

use maud::{Markup, html};
use serde_json::Value;

use super::super::super::error::ApiError;
use super::super::super::reads::{self, SubmissionAnswer};
use super::super::super::report;
use super::super::super::timeline::{TimelineEvent, attempt_name};
use super::super::context::PageContext;
use super::super::labels::{Label as L, happened};
use super::super::layout::Page;
use super::super::parts::{Button, badge, maybe_time, number, time, verdict};
use super::rejudges::otherwise;
use crate::store::reports::{AttemptRow, IntentRow, ResultRow};

/// Renders the page.
pub(super) async fn page(context: &PageContext, id: &str) -> Result<Page, ApiError> {
    let journey = reads::journey(&context.api, &context.caller, id).await?;
    let answer = SubmissionAnswer::of(&context.caller, &journey, report::bounded(&context.api, &journey).await?);
    let lanes = context.api.lane_names().await?;
    let name = answer.summary.external_id.clone().unwrap_or_else(|| answer.summary.id.to_string());
    let body = html! {
        div.lead {
            div {
                h1 { (context.label(L::Submission)) " " (name) " " (badge(context, &answer.summary.state)) " "
                    @if answer.summary.verdict.is_some() { (verdict(context, answer.summary.verdict.as_deref())) }
                    @if answer.summary.excluded_at.is_some() { " " (badge(context, "excluded")) } }
                @if answer.summary.external_id.is_some() { p.quiet { span.code { (answer.summary.id) } } }
            }
            (buttons(context, &answer, &name))
        }
        (current_status(context, &answer))
        section.sheet { (facts(context, &answer)) }
        @if answer.report_truncated { (super::json::truncation_notice(context, &whole_report(context, &answer))) }
        div.pair { (cases(context, &answer)) (texts(context, &answer)) }
        section.sheet { h2 { (context.label(L::Timeline)) } (timeline(context, &answer.timeline)) }
        (attempts(context, &journey.attempts))
        (callbacks(context, &journey.results))
        (deliveries(context, &journey.intents))
        @if context.may_operate() { section.sheet { (with_changes(context, &answer, &name, &lanes)) } }
    };
    Ok(Page::live(name, body))
}

fn buttons(context: &PageContext, answer: &SubmissionAnswer, name: &str) -> Markup {
    let state = answer.summary.state.as_str();
    let call = |verb| format!("admin/submissions/{}:{verb}", answer.summary.id);
    let is_stuck = state == "parked" || place(answer) == "quarantined";
    let button = |verb, labels, looks| Button { looks, ..Button::plain(context, call(verb), labels, name) }.of(context);
    html! {
        div.bar {
            @if is_stuck { (button("redrive", [L::Redrive, L::RedriveOne, L::RedriveAsks], "")) }
            (button("rejudge", [L::Rejudge, L::RejudgeOne, L::RejudgeOneAsks], "plain"))
            @match state {
                "cancelled" => {},
                "judged" if answer.summary.excluded_at.is_some() => (button("include", [L::Include, L::IncludeOne, L::IncludeAsks], "plain")),
                "judged" => (button("exclude", [L::Exclude, L::ExcludeOne, L::ExcludeAsks], "danger with-reason")),
                _ if answer.summary.verdict.is_some() => (button("cancel", [L::CancelIt, L::CancelRejudge, L::CancelRejudgeAsks], "danger")),
                _ => (button("cancel", [L::CancelIt, L::CancelOne, L::CancelAsks], "danger")),
            }
        }
    }
}

fn with_changes(context: &PageContext, answer: &SubmissionAnswer, name: &str, lanes: &[String]) -> Markup {
    let url = context.api(&format!("admin/submissions/{}:rejudge", answer.summary.id));
    let button = html! { div { button.plain { (context.label(L::Rejudge)) } } };
    let confirm = context.named(L::RejudgeOne, name);
    html! { form.act.stack data-url=(url) data-confirm=(confirm) data-ask=(context.label(L::RejudgeOneAsks)) { (otherwise(context, lanes, false, &button)) } }
}

/// The stage as the API writes it.
fn place(answer: &SubmissionAnswer) -> String {
    match serde_json::to_value(answer.place.stage) {
        Ok(Value::String(word)) => word,
        _ => String::new(),
    }
}

fn current_status(context: &PageContext, answer: &SubmissionAnswer) -> Markup {
    let place = &answer.place;
    html! {
        section.sheet.where {
            h2 { (context.label(L::WhereIsIt)) " " (badge(context, &self::place(answer))) }
            dl.facts {
                div { dt { (context.label(L::WhoHoldsIt)) } dd { (place.holder) } }
                div { dt { (context.label(L::WhatNext)) } dd { (place.next) } }
                @if let Some(at) = place.next_at { div { dt { (context.label(L::When)) } dd { (time(context, at)) } } }
            }
        }
    }
}

fn facts(context: &PageContext, answer: &SubmissionAnswer) -> Markup {
    let summary = &answer.summary;
    let milliseconds =
        |value: Option<i64>| value.map_or_else(|| "–".to_owned(), |value| format!("{} ms", number(value)));
    let memory =
        summary.memory_max_bytes.map_or_else(|| "–".to_owned(), |bytes| format!("{} KiB", number(bytes / 1024)));
    let list = |name: &str, value: &str| context.to(&format!("submissions?{name}={}", escaped(value)));
    html! {
        dl.facts {
            div { dt { (context.label(L::Problem)) } dd { a href=(list("problem_id", &summary.problem_id)) { (summary.problem_id) } } }
            div { dt { (context.label(L::User)) } dd { a href=(list("user_id", &summary.user_id)) { (summary.user_id) } } }
            @if let Some(contest) = &summary.scope.contest {
                div { dt { (context.label(L::Contest)) } dd { a href=(list("contest_id", contest)) { (contest) } } }
            }
            div { dt { (context.label(L::Lane)) } dd { (summary.lane) } }
            div { dt { (context.label(L::Generation)) } dd { (summary.generation) } }
            div { dt { (context.label(L::AttemptsUsed)) } dd { (answer.attempts_used) } }
            div { dt { (context.label(L::LongestCase)) } dd { (milliseconds(summary.time_max_ms)) } }
            div { dt { (context.label(L::Memory)) } dd { (memory) } }
            div { dt { (context.label(L::Submitted)) } dd { (time(context, summary.created_at)) } }
            div { dt { (context.label(L::JudgedAt)) } dd { (maybe_time(context, summary.judged_at)) } }
            @if let Some(at) = summary.excluded_at {
                div { dt { (context.label(L::Excluded)) } dd { (time(context, at)) " " (summary.exclusion_reason.as_deref().unwrap_or_default()) } }
            }
        }
    }
}

fn escaped(value: &str) -> String {
    url::form_urlencoded::byte_serialize(value.as_bytes()).collect()
}

fn timeline(context: &PageContext, events: &[TimelineEvent]) -> Markup {
    let word = |event: &TimelineEvent| happened(event.event, context.preferences.language);
    html! { ol.line { @for event in events { li { (time(context, event.at)) b { (word(event)) } span { (event.detail) } } } } }
}

fn cases(context: &PageContext, answer: &SubmissionAnswer) -> Markup {
    let shown = |value: &Option<serde_json::Number>| value.as_ref().map_or_else(|| "–".to_owned(), ToString::to_string);
    html! {
        @if !answer.cases.is_empty() {
            section.sheet.bare {
                h2 { (context.label(L::Cases)) }
                div.scroll { table {
                    thead { tr { th { "#" } th { (context.label(L::Verdict)) } th.number { "ms" } th.number { (context.label(L::Bytes)) } th { (context.label(L::Message)) } } }
                    tbody { @for (at, case) in answer.cases.iter().enumerate() { tr {
                        td { (at + 1) } td { (case.kind.as_deref().unwrap_or("–")) }
                        td.number { (shown(&case.time)) } td.number { (shown(&case.memory)) }
                        td { (case.extra_message.as_deref().unwrap_or_default()) }
                    } } }
                } }
            }
        }
    }
}

/// The route that has as much of the report as the reader may see.
fn whole_report(context: &PageContext, answer: &SubmissionAnswer) -> String {
    let id = answer.summary.id;
    if context.may_operate() {
        format!("admin/submissions/{id}/report")
    } else {
        format!("submissions/{id}?report=full")
    }
}

/// Links to the request and the report, for operators only.
fn texts(context: &PageContext, answer: &SubmissionAnswer) -> Markup {
    let to = |text| context.to(&format!("submissions/{}/{text}", answer.summary.id));
    html! {
        @if context.may_operate() || answer.compile_message.is_some() {
            section.sheet {
                @if let Some(message) = &answer.compile_message { h2 { (context.label(L::Compiler)) } pre.code { (message) } }
                @if context.may_operate() {
                    h2 { (context.label(L::Texts)) }
                    p { a href=(to("request")) { (context.label(L::Request)) }
                        @if answer.summary.verdict.is_some() { " · " a href=(to("report")) { (context.label(L::Report)) } } }
                }
            }
        }
    }
}

fn section(title: &str, heads: &[&str], rows: &[Markup]) -> Markup {
    html! {
        @if !rows.is_empty() {
            section.sheet.bare {
                h2 { (title) }
                div.scroll { table { thead { tr { @for head in heads { th { (head) } } } } tbody { @for row in rows { (row) } } } }
            }
        }
    }
}

fn attempts(context: &PageContext, attempts: &[AttemptRow]) -> Markup {
    let heads = [L::Attempt, L::Generation, L::State, L::Status, L::Took, L::SentBy, L::Begun, L::Deadline, L::Answer];
    let row = |attempt: &AttemptRow| {
        let took = attempt.answer_ms.map_or_else(|| "–".to_owned(), |ms| format!("{} ms", number(ms)));
        let said = [attempt.close_reason.as_deref(), attempt.answer.as_deref()];
        html! { tr data-key=(attempt.judge_id) {
            td.code { (attempt_name(attempt.judge_id)) @if attempt.is_rescue { " " span.badge { (context.label(L::Rescue)) } } }
            td { (attempt.generation) }
            td { (badge(context, state_of(attempt))) @if attempt.purpose != "live" { " " (attempt.purpose) } }
            td { (attempt.http_status.map_or_else(|| "–".to_owned(), |status| status.to_string())) }
            td.short { (took) } td { (attempt.host.as_deref().unwrap_or("–")) }
            td { (time(context, attempt.started_at)) } td { (time(context, attempt.deadline_at)) }
            td.wide { (said.into_iter().flatten().collect::<Vec<_>>().join(": ")) }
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
    if attempt.state == "accepted" { "at_controller" } else { &attempt.state }
}

fn callbacks(context: &PageContext, results: &[ResultRow]) -> Markup {
    let heads = [L::Attempt, L::Outcome, L::Reason, L::CameBy, L::Received, L::Stored];
    let row = |result: &ResultRow| {
        html! { tr {
            td.code { (attempt_name(result.judge_id)) } td { (badge(context, &result.disposition)) }
            td.wide { (result.reason.as_deref().unwrap_or("–")) } td { (result.via) }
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
            td { (intent.event_type) } td { (intent.generation) } td { (intent.cause) } td { (intent.destination) }
            td { (time(context, intent.occurred_at)) }
            td { @if intent.superseded_at.is_some() { (context.label(L::NotNeeded)) } @else { (maybe_time(context, intent.published_at)) } }
            td.code { (intent.stream_id.as_deref().unwrap_or("–")) }
            td.wide { (intent.last_error.as_deref().unwrap_or("–")) }
        } }
    };
    section(
        context.label(L::Deliveries),
        &heads.map(|head| context.label(head)),
        &intents.iter().map(row).collect::<Vec<_>>(),
    )
}
