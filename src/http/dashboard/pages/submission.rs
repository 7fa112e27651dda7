//! One submission: where it is now, who holds it, what happens next and when; then everything that happened.

use maud::{Markup, html};
use serde_json::Value;

use super::super::super::error::ApiError;
use super::super::super::reads::{self, SubmissionAnswer};
use super::super::super::report;
use super::super::super::timeline::{TimelineEvent, attempt_name};
use super::super::desk::Desk;
use super::super::labels::{Label as L, happened};
use super::super::layout::Page;
use super::super::parts::{Button, badge, maybe_time, number, time, verdict};
use super::rejudges::otherwise;
use crate::store::reports::{AttemptRow, IntentRow, ResultRow};

/// The page.
pub(super) async fn page(desk: &Desk, id: &str) -> Result<Page, ApiError> {
    let journey = reads::journey(&desk.api, &desk.caller, id).await?;
    let answer = SubmissionAnswer::of(&desk.caller, &journey, report::bounded(&desk.api, &journey).await?);
    let lanes = desk.api.lane_names().await?;
    let name = answer.summary.external_id.clone().unwrap_or_else(|| answer.summary.id.to_string());
    let body = html! {
        div.lead {
            div {
                h1 { (desk.say(L::Submission)) " " (name) " " (badge(desk, &answer.summary.state)) " "
                    @if answer.summary.verdict.is_some() { (verdict(desk, answer.summary.verdict.as_deref())) }
                    @if answer.summary.excluded_at.is_some() { " " (badge(desk, "excluded")) } }
                @if answer.summary.external_id.is_some() { p.quiet { span.code { (answer.summary.id) } } }
            }
            (buttons(desk, &answer, &name))
        }
        (whereabouts(desk, &answer))
        section.sheet { (facts(desk, &answer)) }
        @if answer.report_truncated { (super::json::truncation_notice(desk, &whole_report(desk, &answer))) }
        div.pair { (cases(desk, &answer)) (texts(desk, &answer)) }
        section.sheet { h2 { (desk.say(L::Timeline)) } (timeline(desk, &answer.timeline)) }
        (attempts(desk, &journey.attempts))
        (callbacks(desk, &journey.results))
        (deliveries(desk, &journey.intents))
        @if desk.may_operate() { section.sheet { (with_changes(desk, &answer, &name, &lanes)) } }
    };
    Ok(Page::live(name, body))
}

fn buttons(desk: &Desk, answer: &SubmissionAnswer, name: &str) -> Markup {
    let state = answer.summary.state.as_str();
    let call = |verb| format!("admin/submissions/{}:{verb}", answer.summary.id);
    let is_stuck = state == "parked" || place(answer) == "quarantined";
    let button = |verb, labels, looks| Button { looks, ..Button::plain(desk, call(verb), labels, name) }.of(desk);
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

fn with_changes(desk: &Desk, answer: &SubmissionAnswer, name: &str, lanes: &[String]) -> Markup {
    let url = desk.api(&format!("admin/submissions/{}:rejudge", answer.summary.id));
    let button = html! { div { button.plain { (desk.say(L::Rejudge)) } } };
    let confirm = desk.named(L::RejudgeOne, name);
    html! { form.act.stack data-url=(url) data-confirm=(confirm) data-ask=(desk.say(L::RejudgeOneAsks)) { (otherwise(desk, lanes, false, &button)) } }
}

/// The stage as the API writes it.
fn place(answer: &SubmissionAnswer) -> String {
    match serde_json::to_value(answer.place.stage) {
        Ok(Value::String(word)) => word,
        _ => String::new(),
    }
}

fn whereabouts(desk: &Desk, answer: &SubmissionAnswer) -> Markup {
    let place = &answer.place;
    html! {
        section.sheet.where {
            h2 { (desk.say(L::WhereIsIt)) " " (badge(desk, &self::place(answer))) }
            dl.facts {
                div { dt { (desk.say(L::WhoHoldsIt)) } dd { (place.holder) } }
                div { dt { (desk.say(L::WhatNext)) } dd { (place.next) } }
                @if let Some(at) = place.next_at { div { dt { (desk.say(L::When)) } dd { (time(desk, at)) } } }
            }
        }
    }
}

fn facts(desk: &Desk, answer: &SubmissionAnswer) -> Markup {
    let summary = &answer.summary;
    let milliseconds =
        |value: Option<i64>| value.map_or_else(|| "–".to_owned(), |value| format!("{} ms", number(value)));
    let memory =
        summary.memory_max_bytes.map_or_else(|| "–".to_owned(), |bytes| format!("{} KiB", number(bytes / 1024)));
    let list = |name: &str, value: &str| desk.to(&format!("submissions?{name}={}", escaped(value)));
    html! {
        dl.facts {
            div { dt { (desk.say(L::Problem)) } dd { a href=(list("problem_id", &summary.problem_id)) { (summary.problem_id) } } }
            div { dt { (desk.say(L::User)) } dd { a href=(list("user_id", &summary.user_id)) { (summary.user_id) } } }
            @if let Some(contest) = &summary.scope.contest {
                div { dt { (desk.say(L::Contest)) } dd { a href=(list("contest_id", contest)) { (contest) } } }
            }
            div { dt { (desk.say(L::Lane)) } dd { (summary.lane) } }
            div { dt { (desk.say(L::Generation)) } dd { (summary.generation) } }
            div { dt { (desk.say(L::AttemptsUsed)) } dd { (answer.attempts_used) } }
            div { dt { (desk.say(L::LongestCase)) } dd { (milliseconds(summary.time_max_ms)) } }
            div { dt { (desk.say(L::Memory)) } dd { (memory) } }
            div { dt { (desk.say(L::Submitted)) } dd { (time(desk, summary.created_at)) } }
            div { dt { (desk.say(L::JudgedAt)) } dd { (maybe_time(desk, summary.judged_at)) } }
            @if let Some(at) = summary.excluded_at {
                div { dt { (desk.say(L::Excluded)) } dd { (time(desk, at)) " " (summary.exclusion_reason.as_deref().unwrap_or_default()) } }
            }
        }
    }
}

fn escaped(value: &str) -> String {
    url::form_urlencoded::byte_serialize(value.as_bytes()).collect()
}

fn timeline(desk: &Desk, events: &[TimelineEvent]) -> Markup {
    let word = |event: &TimelineEvent| happened(event.event, desk.look.language);
    html! { ol.line { @for event in events { li { (time(desk, event.at)) b { (word(event)) } span { (event.detail) } } } } }
}

fn cases(desk: &Desk, answer: &SubmissionAnswer) -> Markup {
    let shown = |value: &Option<serde_json::Number>| value.as_ref().map_or_else(|| "–".to_owned(), ToString::to_string);
    html! {
        @if !answer.cases.is_empty() {
            section.sheet.bare {
                h2 { (desk.say(L::Cases)) }
                div.scroll { table {
                    thead { tr { th { "#" } th { (desk.say(L::Verdict)) } th.number { "ms" } th.number { (desk.say(L::Bytes)) } th { (desk.say(L::Message)) } } }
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
fn whole_report(desk: &Desk, answer: &SubmissionAnswer) -> String {
    let id = answer.summary.id;
    if desk.may_operate() { format!("admin/submissions/{id}/report") } else { format!("submissions/{id}?report=full") }
}

/// The way to the texts that only those see who may act.
fn texts(desk: &Desk, answer: &SubmissionAnswer) -> Markup {
    let to = |text| desk.to(&format!("submissions/{}/{text}", answer.summary.id));
    html! {
        @if desk.may_operate() || answer.compile_message.is_some() {
            section.sheet {
                @if let Some(message) = &answer.compile_message { h2 { (desk.say(L::Compiler)) } pre.code { (message) } }
                @if desk.may_operate() {
                    h2 { (desk.say(L::Texts)) }
                    p { a href=(to("request")) { (desk.say(L::Request)) }
                        @if answer.summary.verdict.is_some() { " · " a href=(to("report")) { (desk.say(L::Report)) } } }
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

fn attempts(desk: &Desk, attempts: &[AttemptRow]) -> Markup {
    let heads = [L::Attempt, L::Generation, L::State, L::Status, L::Took, L::SentBy, L::Begun, L::Deadline, L::Answer];
    let row = |attempt: &AttemptRow| {
        let took = attempt.answer_ms.map_or_else(|| "–".to_owned(), |ms| format!("{} ms", number(ms)));
        let said = [attempt.close_reason.as_deref(), attempt.answer.as_deref()];
        html! { tr data-key=(attempt.judge_id) {
            td.code { (attempt_name(attempt.judge_id)) @if attempt.is_rescue { " " span.badge { (desk.say(L::Rescue)) } } }
            td { (attempt.generation) }
            td { (badge(desk, state_of(attempt))) @if attempt.purpose != "live" { " " (attempt.purpose) } }
            td { (attempt.http_status.map_or_else(|| "–".to_owned(), |status| status.to_string())) }
            td.short { (took) } td { (attempt.host.as_deref().unwrap_or("–")) }
            td { (time(desk, attempt.started_at)) } td { (time(desk, attempt.deadline_at)) }
            td.wide { (said.into_iter().flatten().collect::<Vec<_>>().join(": ")) }
        } }
    };
    section(desk.say(L::Attempts), &heads.map(|head| desk.say(head)), &attempts.iter().map(row).collect::<Vec<_>>())
}

/// Elsewhere on these pages `accepted` is a verdict.
fn state_of(attempt: &AttemptRow) -> &str {
    if attempt.state == "accepted" { "at_controller" } else { &attempt.state }
}

fn callbacks(desk: &Desk, results: &[ResultRow]) -> Markup {
    let heads = [L::Attempt, L::Outcome, L::Reason, L::CameBy, L::Received, L::Stored];
    let row = |result: &ResultRow| {
        html! { tr {
            td.code { (attempt_name(result.judge_id)) } td { (badge(desk, &result.disposition)) }
            td.wide { (result.reason.as_deref().unwrap_or("–")) } td { (result.via) }
            td { (time(desk, result.received_at)) } td { (time(desk, result.applied_at)) }
        } }
    };
    section(desk.say(L::Callbacks), &heads.map(|head| desk.say(head)), &results.iter().map(row).collect::<Vec<_>>())
}

fn deliveries(desk: &Desk, intents: &[IntentRow]) -> Markup {
    let heads = [L::Event, L::Generation, L::Cause, L::Destination, L::Written, L::Published, L::Entry, L::Error];
    let row = |intent: &IntentRow| {
        html! { tr {
            td { (intent.event_type) } td { (intent.generation) } td { (intent.cause) } td { (intent.destination) }
            td { (time(desk, intent.occurred_at)) }
            td { @if intent.superseded_at.is_some() { (desk.say(L::NotNeeded)) } @else { (maybe_time(desk, intent.published_at)) } }
            td.code { (intent.stream_id.as_deref().unwrap_or("–")) }
            td.wide { (intent.last_error.as_deref().unwrap_or("–")) }
        } }
    };
    section(desk.say(L::Deliveries), &heads.map(|head| desk.say(head)), &intents.iter().map(row).collect::<Vec<_>>())
}
