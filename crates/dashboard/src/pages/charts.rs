//! Charts of throughput, failures and the latency of each stage, for a time range and a lane.

use std::ops::Range;

use chrono::{DateTime, TimeDelta, Utc};
use judge_relay_api::error::ApiError;
use judge_relay_api::query::{Parameters, problem};
use judge_relay_store::reports::statistics::markers::{self, MARKERS_MAX, Marker, MarkerKind};
use judge_relay_store::reports::statistics::{self, Figures, Point, Span, Stage, Statistics};
use maud::{Markup, html};

use crate::chart::{Series, Timeline, Unit, marker_name};
use crate::context::PageContext;
use crate::labels::Label as L;
use crate::layout::Page;
use crate::parts::{choice, number, tenant_field, time, time_input, upper_bound, verbatim};

/// The ranges that end now: the value of the parameter `span`, its label and its length.
const RANGES: [(&str, L, TimeDelta); 6] = [
    ("15m", L::QuarterHour, TimeDelta::minutes(15)),
    ("hour", L::Hour, TimeDelta::hours(1)),
    ("6h", L::SixHours, TimeDelta::hours(6)),
    ("day", L::Day, TimeDelta::days(1)),
    ("week", L::Week, TimeDelta::weeks(1)),
    ("month", L::Month, TimeDelta::days(30)),
];
/// A longer range would have more points than a chart has room for.
const RANGE_MAX: TimeDelta = TimeDelta::days(31);

/// What a chart counts: its name, its stage, its colour, and which of the stage's figures.
type Count = (L, Stage, &'static str, fn(&Figures) -> i64);

const THROUGHPUT: [Count; 3] = [
    (L::Submissions, Stage::Submit, "volume", Figures::live),
    (L::Verdicts, Stage::Verdict, "good", Figures::live),
    (L::RejudgeVerdicts, Stage::Verdict, "other", |figures| figures.rejudged),
];
const FAILURES: [Count; 4] = [
    (L::FailedToSend, Stage::Post, "warn", |figures| figures.failed),
    (L::FailedToJudge, Stage::Judge, "other", |figures| figures.failed),
    (L::FailedToApply, Stage::Apply, "main", |figures| figures.failed),
    (L::Parked, Stage::Verdict, "bad", |figures| figures.failed),
];

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let api = &context.api;
    let names = api.lane_names().await?;
    let lanes: Vec<&str> = names.iter().map(String::as_str).collect();
    let mut parameters = Parameters::of(&context.query);
    let (span, lane) = (parameters.word("span", &RANGES.map(|(word, ..)| word)), parameters.word("lane", &lanes));
    let (from, to) = (parameters.time("from"), parameters.time("to"));
    parameters.check()?;
    let (span, _, length) = RANGES.into_iter().find(|(word, ..)| Some(*word) == span.as_deref()).unwrap_or(RANGES[1]);
    let range = checked_range(from, to, length, context.now)?;
    let resolution = Span::finest_kept(context.now - range.start);
    let statistics = api.store(statistics::read_range(&api.pool, resolution, range.clone(), lane.as_deref())).await?;
    let markers = api.store(markers::list(&api.pool, range, &context.caller.tenant, lane.as_deref())).await?;
    let timeline = Timeline { statistics: &statistics, markers: &markers };
    let current = (from.is_none() && to.is_none()).then_some(span);
    let body = html! {
        div.lead {
            div { h1 { (context.label(L::Charts)) } p.quiet { (context.label(L::ChartsHelp)) " " (context.label(L::CountedUntil)) " " (time(context, statistics.counted_until)) } }
            nav.tabs aria-label=(context.label(L::TimeRange)) { @for (word, label, _) in RANGES {
                a href=(context.with(&[("span", word), ("from", ""), ("to", "")])) aria-current=[(current == Some(word)).then_some("true")] { (context.label(label)) }
            } }
        }
        (filters(context, &names))
        div.pair {
            section.sheet #throughput-chart {
                h2 { (context.label(L::Throughput)) }
                (totals(context, &statistics, &THROUGHPUT))
                (throughput(context, &timeline))
            }
            (latency(context, &timeline, L::Altogether, Stage::Verdict))
            (latency(context, &timeline, L::UntilSent, Stage::Post))
            (latency(context, &timeline, L::UntilJudged, Stage::Judge))
            (latency(context, &timeline, L::UntilApplied, Stage::Apply))
            (failures(context, &timeline))
        }
        @if !markers.is_empty() { (marker_table(context, &markers)) }
    };
    Ok(Page { is_live: to.is_none_or(|to| to > context.now), ..Page::still(context.label(L::Charts), body) })
}

pub(super) fn filters(context: &PageContext, lanes: &[String]) -> Markup {
    let lanes: Vec<&str> = lanes.iter().map(String::as_str).collect();
    let span = RANGES.into_iter().map(|(word, ..)| word).find(|word| *word == context.given("span"));
    html! {
        form.sheet.bar method="get" role="search" {
            (time_input(context, "from", L::RangeFrom))
            (time_input(context, "to", L::RangeTo))
            (choice(context, "lane", L::Lane, &lanes))
            input type="hidden" name="span" value=[span];
            (tenant_field(context))
            button { (context.label(L::Search)) }
        }
    }
}

/// The range to show. It never reaches into the future; without a start, it has the given length.
fn checked_range(
    from: Option<DateTime<Utc>>,
    to: Option<DateTime<Utc>>,
    length: TimeDelta,
    now: DateTime<Utc>,
) -> Result<Range<DateTime<Utc>>, ApiError> {
    let end = to.map_or(now, |to| to.min(now));
    let start = from.or_else(|| end.checked_sub_signed(length)).unwrap_or(end);
    let (field, rule) = if start >= now {
        ("from", "must be in the past")
    } else if now - start > TimeDelta::days(366) {
        (if from.is_some() { "from" } else { "to" }, "must be within the last year; older statistics are deleted")
    } else if start >= end {
        ("to", "must be later than from")
    } else if end - start > RANGE_MAX {
        ("to", "must be at most 31 days after from")
    } else {
        return Ok(start..end);
    };
    Err(ApiError::Invalid(vec![problem(field, rule)]))
}

fn values(statistics: &Statistics, stage: Stage, value: impl Fn(&Point) -> Option<f64>) -> Vec<Option<f64>> {
    statistics.stage(stage).into_iter().flat_map(|stage| &stage.points).map(value).collect()
}

fn series(context: &PageContext, statistics: &Statistics, &(name, stage, colour, count): &Count) -> Series {
    let values = values(statistics, stage, |point| statistics.per_minute(point.from, 1, count(&point.figures)));
    Series { name: context.label(name).to_owned(), colour, has_bars: stage == Stage::Submit, values }
}

/// Live submissions and verdicts per minute, and the verdicts of rejudges if there are any.
pub(super) fn throughput(context: &PageContext, timeline: &Timeline<'_>) -> Markup {
    let has_rejudges = timeline.statistics.stage(Stage::Verdict).is_some_and(|stage| stage.figures.rejudged > 0);
    let shown = THROUGHPUT.iter().filter(|(name, ..)| has_rejudges || *name != L::RejudgeVerdicts);
    let series: Vec<Series> = shown.map(|count| series(context, timeline.statistics, count)).collect();
    timeline.chart(context, context.label(L::Throughput), Unit::PerMinute, &series)
}

fn latency(context: &PageContext, timeline: &Timeline<'_>, title: L, stage: Stage) -> Markup {
    let (statistics, title) = (timeline.statistics, context.label(title));
    let whole = statistics.stage(stage).map(|stage| stage.figures.clone()).unwrap_or_default();
    let line = |name: &str, colour, values| Series { name: name.to_owned(), colour, has_bars: false, values };
    let series = [
        line("p50", "main", values(statistics, stage, |point| Some(point.figures.p50?.ms))),
        line("p95", "warn", values(statistics, stage, |point| Some(point.figures.p95?.ms))),
    ];
    html! { section.sheet data-key=(stage.as_str()) {
        h2 { (title) }
        dl.facts { @for (share, percentile) in [("50 %", whole.p50), ("95 %", whole.p95), ("99 %", whole.p99)] { div {
            dt { (context.named(L::Within, share)) }
            dd { (percentile.map_or_else(|| "–".to_owned(), |percentile| upper_bound(context.preferences, percentile))) }
        } } }
        (timeline.chart(context, title, Unit::Milliseconds, &series))
    } }
}

fn failures(context: &PageContext, timeline: &Timeline<'_>) -> Markup {
    let series = FAILURES.map(|count| series(context, timeline.statistics, &count));
    html! { section.sheet {
        h2 { (context.label(L::FailureRate)) }
        (totals(context, timeline.statistics, &FAILURES))
        (timeline.chart(context, context.label(L::FailureRate), Unit::PerMinute, &series))
    } }
}

fn totals(context: &PageContext, statistics: &Statistics, counts: &[Count]) -> Markup {
    html! { dl.facts { @for (name, stage, _, count) in counts {
        div { dt { (context.label(*name)) } dd { (number(statistics.stage(*stage).map_or(0, |stage| count(&stage.figures)))) } }
    } } }
}

fn marker_table(context: &PageContext, markers: &[Marker]) -> Markup {
    html! { section.sheet.bare #markers {
        h2 { (context.label(L::Markers)) }
        div.scroll { table.cards {
            thead { tr { @for head in [L::When, L::What, L::ToWhat, L::Who] { th { (context.label(head)) } } } }
            tbody { @for marker in markers { tr data-key=(marker.at) {
                @let subject = verbatim(&marker.name);
                td { (time(context, marker.at)) }
                td { (marker_name(context, marker.kind)) }
                td { @if marker.kind == MarkerKind::Rejudge { a href=(context.to(&format!("rejudges/{}", marker.subject))) { (subject) } } @else { (subject) } }
                td { (verbatim(marker.actor.as_deref().unwrap_or("–"))) }
            } } }
        } }
        @if i64::try_from(markers.len()) == Ok(MARKERS_MAX) { p.quiet { (context.named(L::MarkersAreCut, &number(MARKERS_MAX))) } }
    } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_ends_now_at_the_latest_and_has_at_most_a_month() {
        let now = DateTime::from_timestamp(1_800_000_000, 0).expect("a time");
        let hours = |from: Option<i64>, to: Option<i64>| {
            let at = |hours| now + TimeDelta::hours(hours);
            match checked_range(from.map(at), to.map(at), TimeDelta::hours(1), now) {
                Ok(range) => format!("{}..{}", (range.start - now).num_hours(), (range.end - now).num_hours()),
                Err(error) => error.problem_details().problems[0].rule.clone(),
            }
        };
        assert_eq!([hours(None, None), hours(None, Some(-5)), hours(Some(-5), Some(9))], ["-1..0", "-6..-5", "-5..0"]);
        assert_eq!(hours(Some(1), None), "must be in the past");
        assert_eq!(hours(Some(-1), Some(-2)), "must be later than from");
        assert_eq!(hours(Some(-32 * 24), None), "must be at most 31 days after from");
        assert!(hours(None, Some(-400 * 24)).starts_with("must be within the last year"));
    }
}
