//! A chart over time, as SVG.
//!
//! Positions are percentages and colours are CSS classes, so a chart fits any width and theme while its text keeps its
//! size. charts-rs draws for one size in pixels and one theme. `charts.js` shows the values under the pointer.

use std::fmt::Write;

use chrono::{DateTime, DurationRound, NaiveTime, TimeDelta, Utc};
use judge_relay_store::reports::statistics::markers::{Marker, MarkerKind};
use judge_relay_store::reports::statistics::{Point, Statistics};
use maud::{Markup, html};

use super::context::PageContext;
use super::labels::{Label as L, fill};
use super::parts::{duration, rate};
use super::preferences::Preferences;

/// More labels on the time axis would overlap on a phone.
const TIME_TICKS_MAX: i64 = 6;
/// The distances between those labels, in minutes.
const TIME_TICKS: [i64; 13] = [1, 2, 5, 10, 15, 30, 60, 120, 240, 360, 720, 2_880, 10_080];

/// What the values measure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unit {
    PerMinute,
    Milliseconds,
}

/// A row of values, one for each point in time.
pub(super) struct Series {
    pub(super) name: String,
    /// The end of the CSS class that has its colour.
    pub(super) colour: &'static str,
    /// Bars instead of a line.
    pub(super) has_bars: bool,
    pub(super) values: Vec<Option<f64>>,
}

/// The time axis and the markers, which the charts of a page share.
pub(super) struct Timeline<'a> {
    pub(super) statistics: &'a Statistics,
    pub(super) markers: &'a [Marker],
}

impl Timeline<'_> {
    fn points(&self) -> &[Point] {
        self.statistics.stages.first().map_or(&[], |stage| &stage.points)
    }

    fn step(&self) -> TimeDelta {
        TimeDelta::seconds(self.statistics.step_seconds.into())
    }

    /// Draws a chart with its legend.
    pub(super) fn chart(&self, context: &PageContext, title: &str, unit: Unit, series: &[Series]) -> Markup {
        let (reader, points) = (context.preferences, self.points());
        let (Some(first), Some(last)) = (points.first(), points.last()) else { return html! {} };
        let (from, to) = (first.from, last.from + self.step());
        let x =
            |at: DateTime<Utc>| format!("{:.2}%", 100.0 * (at - from).as_seconds_f64() / (to - from).as_seconds_f64());
        let highest = series.iter().flat_map(|one| &one.values).flatten().copied().fold(0.0, f64::max);
        let (scale, unit_name) = match unit {
            Unit::PerMinute => (1.0, L::PerMinute),
            Unit::Milliseconds if highest < 2_000.0 => (1.0, L::InMilliseconds),
            Unit::Milliseconds if highest < 180_000.0 => (1_000.0, L::InSeconds),
            Unit::Milliseconds => (60_000.0, L::InMinutes),
        };
        let ticks = value_ticks(highest / scale);
        let top = ticks.last().copied().unwrap_or(1.0);
        let markers = || self.markers.iter().filter(|marker| (from..to).contains(&marker.at));
        let mut kinds: Vec<MarkerKind> = markers().map(|marker| marker.kind).collect();
        kinds.sort_unstable();
        kinds.dedup();
        html! { figure.chart {
            div.plot { svg role="img" tabindex="0" aria-label=(context.named(L::ChartKeys, title)) data-points=(self.tooltips(context, unit, series)) {
                @for tick in &ticks {
                    @let y = format!("{:.2}%", 100.0 - 100.0 * tick / top);
                    line x1="0" x2="100%" y1=(y) y2=(y) {}
                    text.value x="-8" y=(y) dy="0.35em" text-anchor="end" { (rate(*tick)) }
                }
                @for (at, label) in time_ticks(reader, from, to) {
                    line x1=(x(at)) x2=(x(at)) y1="100%" y2="103%" {}
                    text.time x=(x(at)) y="100%" dy="1.5em" text-anchor="middle" { (label) }
                }
                svg viewBox={ "0 0 " (points.len()) " 100" } preserveAspectRatio="none" {
                    @for one in series { (shape(one, top * scale)) }
                }
                @for marker in markers() {
                    g.marker {
                        line x1=(x(marker.at)) x2=(x(marker.at)) y1="0" y2="100%" {}
                        text x=(x(marker.at)) y="-4" text-anchor="middle" { (looks(marker.kind).0) }
                    }
                }
            } }
            figcaption {
                @for one in series { span class={ "legend series-" (one.colour) @if one.has_bars { " bars" } } { (one.name) } }
                @for kind in kinds { (marker_name(context, kind)) }
                span { (context.label(unit_name)) " · " (reader.offset(last.from)) }
            }
        } }
    }

    /// For each point its time, its values and its markers, as JSON.
    fn tooltips(&self, context: &PageContext, unit: Unit, series: &[Series]) -> String {
        let reader = context.preferences;
        let line = |name: &str, value: &str| fill(context.label(L::ConditionAndValue), &[name, value]);
        let tooltip = |(index, point): (usize, &Point)| {
            let end = point.from + self.step();
            let mut lines =
                vec![format!("{} – {}", reader.local(point.from).format("%m-%d %H:%M"), reader.time_as(end, "%H:%M"))];
            lines.extend(series.iter().map(|one| match (one.values[index], unit) {
                (None, _) => line(&one.name, "–"),
                (Some(value), Unit::PerMinute) => line(&one.name, &context.named(L::RatePerMinute, &rate(value))),
                (Some(value), Unit::Milliseconds) => line(&one.name, &duration(reader, value)),
            }));
            for marker in self.markers.iter().rev().filter(|marker| (point.from..end).contains(&marker.at)) {
                lines.push(line(context.label(looks(marker.kind).1), &marker.name));
            }
            serde_json::Value::from(lines)
        };
        self.points().iter().enumerate().map(tooltip).collect::<serde_json::Value>().to_string()
    }
}

/// The symbol and name of a kind of marker.
const fn looks(kind: MarkerKind) -> (&'static str, L) {
    match kind {
        MarkerKind::Version => ("◆", L::NewVersion),
        MarkerKind::Pause => ("■", L::LanePaused),
        MarkerKind::Resume => ("▲", L::LaneResumed),
        MarkerKind::Rejudge => ("●", L::Rejudge),
    }
}

/// A kind of marker, with its symbol.
pub(super) fn marker_name(context: &PageContext, kind: MarkerKind) -> Markup {
    let (symbol, name) = looks(kind);
    html! { span.nowrap { span aria-hidden="true" { (symbol) " " } (context.label(name)) } }
}

/// The bars or the line of a series, in a box of one unit per point and a height of 100.
fn shape(series: &Series, top: f64) -> Markup {
    let (mut path, mut dots) = (String::new(), String::new());
    let has_value = |index: Option<usize>| index.and_then(|index| *series.values.get(index)?).is_some();
    for (index, value) in series.values.iter().enumerate() {
        let Some(value) = value else { continue };
        let y = 100.0 - 100.0 * value / top;
        _ = match (series.has_bars, has_value(index.checked_sub(1)), has_value(Some(index + 1))) {
            (true, ..) if *value == 0.0 => Ok(()),
            (true, ..) => write!(path, "M{index}.1 100V{y:.1}h.8V100z"),
            (false, true, _) => write!(path, "L{index}.5 {y:.1}"),
            (false, false, true) => write!(path, "M{index}.5 {y:.1}"),
            // A value without neighbours would not be visible as a line.
            (false, false, false) => write!(dots, "M{index}.5 {y:.1}h0"),
        };
    }
    html! { g class={ "series-" (series.colour) } {
        @if !path.is_empty() { path class=(if series.has_bars { "bars" } else { "curve" }) d=(path) {} }
        @if !dots.is_empty() { path.curve.dots d=(dots) {} }
    } }
}

/// Up to five round numbers, from 0 to at least `highest`.
fn value_ticks(highest: f64) -> Vec<f64> {
    let highest = if highest > 0.0 { highest.max(0.04) } else { 1.0 };
    let power = 10_f64.powf((highest / 4.0).log10().floor());
    let step = [1.0, 2.0, 5.0].map(|factor| factor * power).into_iter().find(|step| step * 4.0 >= highest);
    let step = step.unwrap_or(10.0 * power);
    (0..=(highest / step).ceil() as u32).map(|tick| f64::from(tick) * step).collect()
}

/// Round times on the reader's clock, with their labels. Midnight shows the date.
fn time_ticks(reader: Preferences, from: DateTime<Utc>, to: DateTime<Utc>) -> Vec<(DateTime<Utc>, String)> {
    let fits = |minutes: &i64| (to - from).num_minutes() <= minutes * TIME_TICKS_MAX;
    let step = TimeDelta::minutes(TIME_TICKS.into_iter().find(fits).unwrap_or(TIME_TICKS[TIME_TICKS.len() - 1]));
    let Ok(first) = reader.local(from).naive_local().duration_trunc(step) else { return Vec::new() };
    let clock_times = std::iter::successors(Some(first), |at| at.checked_add_signed(step));
    // A time that a clock change skips gets no label.
    let times = clock_times.filter_map(|at| reader.zone.instant(at).earliest());
    let label = |at: DateTime<Utc>| {
        let local = reader.local(at);
        (at, local.format(if local.time() == NaiveTime::MIN { "%m-%d" } else { "%H:%M" }).to_string())
    };
    times.skip_while(|at| *at < from).take_while(|at| *at < to).map(label).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_value_axis_has_round_numbers_and_covers_the_highest_value() {
        let labels = |highest| value_ticks(highest).into_iter().map(rate).collect::<Vec<_>>().join(" ");
        assert_eq!(labels(0.0), "0 0.5 1");
        assert_eq!(labels(0.004), "0 0.01 0.02 0.03 0.04");
        assert_eq!(labels(7.0), "0 2 4 6 8");
        assert_eq!(labels(400.0), "0 100 200 300 400");
        assert_eq!(labels(401.0), "0 200 400 600");
    }

    #[test]
    fn the_time_axis_follows_the_readers_clock() {
        let labels = |zone: &str, from: &str, hours| {
            let reader = Preferences { zone: zone.parse().expect("a zone"), ..Preferences::DEFAULT };
            let from: DateTime<Utc> = from.parse().expect("a time");
            let ticks = time_ticks(reader, from, from + TimeDelta::hours(hours));
            ticks.into_iter().map(|(_, label)| label).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(labels("Asia/Kolkata", "2030-01-31T16:00:00Z", 6), "22:00 23:00 02-01 01:00 02:00 03:00");
        assert_eq!(labels("Europe/Berlin", "2030-03-30T23:30:00Z", 4), "01:00 03:00 04:00 05:00");
        assert_eq!(labels("UTC", "2030-01-01T04:00:00Z", 30 * 24), "01-03 01-10 01-17 01-24 01-31");
    }

    #[test]
    fn a_line_has_gaps_where_nothing_was_measured() {
        let values = vec![Some(1.0), Some(2.0), None, Some(4.0)];
        let drawn = shape(&Series { name: String::new(), colour: "main", has_bars: false, values }, 4.0).into_string();
        assert!(drawn.contains(r#"d="M0.5 75.0L1.5 50.0""#) && drawn.contains(r#"d="M3.5 0.0h0""#), "{drawn}");
    }
}
