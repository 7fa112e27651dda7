//! The first page: what is wrong and what to do about it, then the journey of all submissions as it flows, lanes, controller, actors.

use maud::{Markup, html};

use super::super::super::admin::letter_reads::whose;
use super::super::super::error::ApiError;
use super::super::desk::Desk;
use super::super::labels::Label as L;
use super::super::layout::Page;
use super::super::parts::{maybe_time, number, span};
use super::super::problems::{self, Facts};
use super::{actors, charts, lanes};
use crate::actors::steward::told;
use crate::protocol::controller::Availability;
use crate::store::attempts;
use crate::store::statistics::{self, Span, Statistics};
use crate::telemetry::{METRICS, by_label};

/// What this process last read of tables and streams, a few seconds ago at most. None: it could not be read.
#[derive(Clone, Debug, Default)]
struct Gauges {
    outbox: Option<Depth>,
    streams: Option<Depth>,
    spilled: Option<Depth>,
    events: Option<Depth>,
    attempts: Vec<(String, f64)>,
}

/// How many wait, and for how long the oldest has.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Depth {
    count: f64,
    oldest_seconds: f64,
}

impl Gauges {
    fn read() -> Gauges {
        let (rows, ages) = (by_label(&METRICS.outbox_pending), by_label(&METRICS.outbox_oldest_seconds));
        let (lengths, stream_ages) = (by_label(&METRICS.stream_length), by_label(&METRICS.stream_oldest_seconds));
        let is_lane = |name: &str| name.starts_with("judge:");
        Gauges {
            outbox: depth(&rows, &ages, is_lane),
            streams: depth(&lengths, &stream_ages, is_lane),
            spilled: depth(&lengths, &stream_ages, |name| name == "results"),
            events: depth(&rows, &ages, |name| name == "events"),
            attempts: by_label(&METRICS.attempts_live),
        }
    }
}

/// For how long the oldest submission has waited in PostgreSQL, by what this process last read. None: it could not read all its numbers.
pub(in crate::http) fn oldest_seconds() -> Option<f64> {
    let gauges = Gauges::read();
    gauges.streams.and(gauges.outbox).map(|depth| depth.oldest_seconds)
}

fn depth(counts: &[(String, f64)], ages: &[(String, f64)], is_meant: impl Fn(&str) -> bool) -> Option<Depth> {
    let of = |values: &[(String, f64)]| -> Vec<f64> {
        values.iter().filter(|(name, _)| is_meant(name)).map(|(_, value)| *value).collect()
    };
    let counts = of(counts);
    let oldest_seconds = of(ages).into_iter().fold(0.0, f64::max);
    (!counts.is_empty()).then(|| Depth { count: counts.iter().sum(), oldest_seconds })
}

/// The page.
pub(super) async fn page(desk: &Desk) -> Result<Page, ApiError> {
    let api = &desk.api;
    let facts = desk.caller.view(api.store(Facts::read(&api.pool, whose(&desk.caller), oldest_seconds())).await?);
    let statistics = api.store(statistics::read(&api.pool, Span::Hour, None)).await?;
    let oldest_attempt = api.store(attempts::oldest_live_seconds(&api.pool)).await?;
    let own: Vec<_> = desk.caller.view(api.registry.snapshot()).into_iter().map(told).collect();
    let body = html! {
        div.lead { h1 { (desk.say(L::Overview)) } }
        (problems::list(desk, &facts.problems_for(desk.look)))
        (flow(desk, &facts, &statistics, oldest_attempt))
        section.sheet.bare { h2 { (desk.say(L::Lanes)) } (lanes::table(desk, &facts.lanes)) }
        div.pair {
            section.sheet { h2 { (desk.say(L::Controller)) } (controller(desk, &facts)) }
            section.sheet.bare { h2 { (desk.say(L::ActorsHere)) } (actors::short(desk, &own)) }
        }
    };
    Ok(Page::live(desk.say(L::Overview), body))
}

/// A part of the journey.
struct Stage<'a> {
    label: L,
    count: Option<f64>,
    oldest_seconds: Option<f64>,
    /// What of the statistics tells how fast it goes.
    passes: Option<statistics::Stage>,
    /// More that is known of it.
    more: Vec<(L, String)>,
    /// The actors whose dead letters belong here.
    boundaries: &'a [&'a str],
}

fn flow(desk: &Desk, facts: &Facts, statistics: &Statistics, oldest_attempt: Option<f64>) -> Markup {
    let gauges = Gauges::read();
    let waiting = |label, depth: Option<Depth>, passes, boundaries| Stage {
        label,
        passes,
        count: depth.map(|depth| depth.count),
        oldest_seconds: depth.map(|depth| depth.oldest_seconds),
        more: Vec::new(),
        boundaries,
    };
    let attempts =
        |state: &str| gauges.attempts.iter().find(|(name, _)| name == state).map_or(0.0, |(_, count)| *count);
    let at_controller = Stage {
        label: L::AtTheController,
        passes: Some(statistics::Stage::Judge),
        count: gauges.outbox.map(|_| gauges.attempts.iter().map(|(_, count)| count).sum()),
        oldest_seconds: Some(oldest_attempt.unwrap_or(0.0)),
        more: vec![
            (L::BeingSent, number(attempts("sending") as i64)),
            (L::Ambiguous, number(attempts("ambiguous") as i64)),
        ],
        boundaries: &["JudgeDispatcher", "Reconciler", "CallbackVerifier"],
    };
    let mut outbox = waiting(
        L::WaitingInPostgresql,
        gauges.outbox,
        Some(statistics::Stage::Submit),
        &["OutboxPoller", "StreamPublisher"] as &[&str],
    );
    outbox.more.push((L::HeldForTheJudge, number(facts.controller.held)));
    let mut events = waiting(L::EventsToPublish, gauges.events, Some(statistics::Stage::Verdict), &[]);
    events.more.push((L::Quarantine, number(facts.quarantined)));
    let stages = [
        outbox,
        waiting(L::InTheStreams, gauges.streams, Some(statistics::Stage::Post), &["PelReaper"]),
        at_controller,
        waiting(L::ResultsToApply, gauges.spilled, Some(statistics::Stage::Apply), &["ResultApplier"]),
        events,
    ];
    html! { ol.flow aria-label=(desk.say(L::Journey)) { @for one in &stages { (stage(desk, one, facts, statistics)) } } }
}

fn stage(desk: &Desk, stage: &Stage<'_>, facts: &Facts, statistics: &Statistics) -> Markup {
    let passed = stage.passes.and_then(|passes| statistics.stages.iter().find(|one| one.stage == passes));
    let failures =
        facts.letters.iter().filter(|group| stage.boundaries.contains(&&*group.boundary)).map(|group| group.count);
    let failures: i64 = failures.sum();
    html! {
        li {
            h2 { (desk.say(stage.label)) }
            div.big { @if let Some(count) = stage.count { (number(count as i64)) } @else { "–" } }
            dl {
                @if let Some(seconds) = stage.oldest_seconds {
                    dt { (desk.say(L::Oldest)) }
                    dd { @if seconds > 0.0 { (span(desk.look, chrono::TimeDelta::seconds(seconds as i64))) } @else { "–" } }
                }
                @if let Some(passed) = passed {
                    dt { (desk.say(L::LastHour)) } dd { a href=(desk.to("charts")) { (number(passed.figures.passed)) } }
                    @if let Some(most) = passed.figures.p95 { dt { (desk.say(L::MostWithin)) } dd { (charts::duration(desk, most.ms)) } }
                }
                @for (label, value) in &stage.more { dt { (desk.say(*label)) } dd { (value) } }
                @if !stage.boundaries.is_empty() {
                    dt { (desk.say(L::Failures)) }
                    dd { @if failures > 0 { a.alarm href=(desk.to("dead-letters")) { (number(failures)) } } @else { "0" } }
                }
            }
        }
    }
}

fn controller(desk: &Desk, facts: &Facts) -> Markup {
    let controller = &facts.controller;
    let state = match controller.state {
        Availability::Available => L::Available,
        Availability::Unreachable => L::NotReached,
        Availability::Rejecting => L::Rejecting,
        Availability::Silent => L::Silent,
        Availability::Failing => L::JudgersFail,
    };
    let is_available = controller.state == Availability::Available;
    html! {
        dl.facts {
            div { dt { (desk.say(L::State)) } dd { span.badge.good[is_available].bad[!is_available] { (desk.say(state)) } } }
            div { dt { (desk.say(L::LastHeard)) } dd { (maybe_time(desk, controller.last_heard_at)) } }
            div { dt { (desk.say(L::Unstarted)) } dd { (number(controller.unstarted)) } }
            div { dt { (desk.say(L::HeldForTheJudge)) } dd { (number(controller.held)) } }
            @if let Some(undelivered) = controller.undelivered { div { dt { (desk.say(L::Undelivered)) } dd { (number(undelivered)) } } }
        }
        @match controller.judgers.as_deref() {
            None => p.quiet { (desk.say(L::JudgersUnknown)) },
            Some([]) => p { (desk.say(L::NoJudger)) },
            Some(judgers) => div.scroll.judgers tabindex="0" { table {
                thead { tr { th { (desk.say(L::Judger)) } th.number { (desk.say(L::JudgerLoad)) } } }
                tbody { @for judger in judgers {
                    tr { td { (judger.name) } td.number { (number(judger.load)) " / " (number(judger.capacity)) } }
                } }
            } },
        }
    }
}
