//! The stages of the journey, each with its queue, rate and latency.

use judge_relay_base::telemetry::{METRICS, by_label};
use judge_relay_operations::reports::status::Facts;
use judge_relay_protocol::Destination;
use judge_relay_store::reports::statistics::{self, Statistics};
use maud::{Markup, html};

use crate::context::PageContext;
use crate::labels::Label as L;
use crate::parts::{number, span, upper_bound};

/// This process's latest gauges of tables and streams, a few seconds old at most. `None`: they could not be collected.
#[derive(Clone, Debug, Default)]
struct Gauges {
    outbox: Option<Depth>,
    streams: Option<Depth>,
    buffered: Option<Depth>,
    events: Option<Depth>,
    attempts: Vec<(String, f64)>,
}

/// The length of a queue and the age of its oldest item.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Depth {
    count: f64,
    oldest_seconds: f64,
}

impl Gauges {
    fn read() -> Gauges {
        let (rows, ages) = (by_label(&METRICS.outbox_pending), by_label(&METRICS.outbox_oldest_seconds));
        let (lengths, stream_ages) = (by_label(&METRICS.stream_length), by_label(&METRICS.stream_oldest_seconds));
        let is_lane = |name: &str| Destination::named(name).is_lane();
        Gauges {
            outbox: depth(&rows, &ages, is_lane),
            streams: depth(&lengths, &stream_ages, is_lane),
            buffered: depth(&lengths, &stream_ages, |name| name == "results"),
            events: depth(&rows, &ages, |name| name == "events"),
            attempts: by_label(&METRICS.attempts_live),
        }
    }
}

fn depth(counts: &[(String, f64)], ages: &[(String, f64)], is_meant: impl Fn(&str) -> bool) -> Option<Depth> {
    let of = |values: &[(String, f64)]| -> Vec<f64> {
        values.iter().filter(|(name, _)| is_meant(name)).map(|(_, value)| *value).collect()
    };
    let counts = of(counts);
    let oldest_seconds = of(ages).into_iter().fold(0.0, f64::max);
    (!counts.is_empty()).then(|| Depth { count: counts.iter().sum(), oldest_seconds })
}

/// A processing stage.
struct Stage<'a> {
    label: L,
    count: Option<f64>,
    oldest_seconds: Option<f64>,
    /// The statistics series that gives its rate.
    passes: Option<statistics::Stage>,
    /// The series that gives the time spent in it, if one does, and the label of that time.
    takes: Option<(statistics::Stage, L)>,
    /// Further details.
    more: Vec<(L, String)>,
    /// The actors whose dead letters belong here.
    boundaries: &'a [&'a str],
}

/// The list of stages.
pub(super) fn stages(
    context: &PageContext,
    facts: Option<&Facts>,
    statistics: Option<&Statistics>,
    oldest_attempt: Option<f64>,
) -> Markup {
    let gauges = Gauges::read();
    let waiting = |label, depth: Option<Depth>, passes, boundaries| Stage {
        label,
        passes,
        takes: None,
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
        takes: Some((statistics::Stage::Judge, L::MostWithin)),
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
    // This includes the time in the lane's stream, which holds only the front of the queue.
    outbox.takes = Some((statistics::Stage::Post, L::MostSentWithin));
    outbox.more.push((L::HeldForTheJudge, known(facts.map(|facts| facts.controller.held))));
    let mut events = waiting(L::EventsToPublish, gauges.events, Some(statistics::Stage::Verdict), &[]);
    events.more.push((L::Quarantine, known(facts.map(|facts| facts.quarantined))));
    let mut results = waiting(L::ResultsToApply, gauges.buffered, Some(statistics::Stage::Apply), &["ResultApplier"]);
    results.takes = Some((statistics::Stage::Apply, L::MostWithin));
    let stages = [
        outbox,
        waiting(L::InTheStreams, gauges.streams, Some(statistics::Stage::Post), &["PelReaper"]),
        at_controller,
        results,
        events,
    ];
    html! { ol.flow aria-label=(context.label(L::Journey)) { @for one in &stages { (stage(context, one, facts, statistics)) } } }
}

fn known(count: Option<i64>) -> String {
    count.map_or_else(|| "–".to_owned(), number)
}

/// A stage always has the same lines, so that nothing below it moves.
fn stage(context: &PageContext, stage: &Stage<'_>, facts: Option<&Facts>, statistics: Option<&Statistics>) -> Markup {
    let passed = stage.passes.and_then(|passes| statistics?.stage(passes));
    let most = stage.takes.and_then(|(takes, _)| statistics?.stage(takes)?.figures.p95);
    let failures: Option<i64> = facts.map(|facts| {
        facts
            .dead_letters
            .iter()
            .filter(|group| stage.boundaries.contains(&&*group.boundary))
            .map(|group| group.count)
            .sum()
    });
    let oldest = stage.oldest_seconds.filter(|seconds| *seconds > 0.0);
    html! {
        li {
            h3 { (context.label(stage.label)) }
            div.big { @if let Some(count) = stage.count { (number(count as i64)) } @else { "–" } }
            dl {
                dt { (context.label(L::Oldest)) }
                dd { @if let Some(seconds) = oldest { (span(context.preferences, chrono::TimeDelta::seconds(seconds as i64))) } @else { "–" } }
                dt { (context.label(L::LastHour)) }
                dd { @if let Some(passed) = passed { a href=(context.to("charts")) { (number(passed.figures.passed)) } } @else { "–" } }
                @if let Some((_, label)) = stage.takes {
                    dt { (context.label(label)) }
                    dd { @if let Some(most) = most { (upper_bound(context.preferences, most)) } @else { "–" } }
                }
                @for (label, value) in &stage.more { dt { (context.label(*label)) } dd { (value) } }
                @if !stage.boundaries.is_empty() {
                    dt { (context.label(L::Failures)) }
                    dd { @if failures > Some(0) { a.alarm href=(context.to("dead-letters")) { (known(failures)) } } @else { (known(failures)) } }
                }
            }
        }
    }
}
