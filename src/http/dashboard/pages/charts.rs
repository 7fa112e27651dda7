//! SVG charts of throughput, failures and latency per stage for the last hour, day or month.

use chrono::TimeDelta;
use maud::{Markup, html};

use super::super::super::error::ApiError;
use super::super::super::paging::Parameters;
use super::super::context::PageContext;
use super::super::labels::{Label as L, fill};
use super::super::layout::Page;
use super::super::parts::{choice, number, one_of, span, time};
use crate::store::lanes;
use crate::store::statistics::{self, Bin, Figures, Point, Span, Stage, StageStatistics, Statistics};

/// In SVG units; the browser scales the charts to the available width.
const HEIGHT: f64 = 100.0;

/// Renders the page.
pub(super) async fn page(context: &PageContext) -> Result<Page, ApiError> {
    let api = &context.api;
    let lanes: Vec<String> = api.store(lanes::list(&api.pool)).await?.into_iter().map(|lane| lane.name).collect();
    let names: Vec<&str> = lanes.iter().map(String::as_str).collect();
    let mut parameters = Parameters::of(&context.query, &["span", "lane", "tenant"]);
    let asked = (parameters.word("span", &Span::ALL.map(Span::as_str)), parameters.word("lane", &names));
    let (word, lane) = parameters.checked(asked).map_err(ApiError::Invalid)?;
    let chosen = Span::ALL.into_iter().find(|one| Some(one.as_str()) == word.as_deref()).unwrap_or(Span::Hour);
    let found = api.store(statistics::read(&api.pool, chosen, lane.as_deref())).await?;
    let body = html! {
        div.lead { div { h1 { (context.label(L::Charts)) } p.quiet { (context.label(L::ChartsHelp)) " " (context.label(L::CountedUntil)) " " (time(context, found.counted_until)) } } }
        form.sheet.bar method="get" {
            (one_of(context, "span", L::Since, &Span::ALL.map(Span::as_str)))
            (choice(context, "lane", L::Lane, &names))
            button { (context.label(L::Search)) }
        }
        div.pair { @for stage in &found.stages { (sheet(context, &found, stage)) } }
    };
    Ok(Page::live(context.label(L::Charts), body))
}

fn title(stage: Stage) -> L {
    match stage {
        Stage::Submit => L::TakenIn,
        Stage::Post => L::UntilSent,
        Stage::Judge => L::UntilJudged,
        Stage::Apply => L::UntilApplied,
        Stage::Verdict => L::Altogether,
    }
}

fn sheet(context: &PageContext, all: &Statistics, stage: &StageStatistics) -> Markup {
    let figures = &stage.figures;
    html! {
        section.sheet data-key=(stage.stage.as_str()) {
            h2 { (context.label(title(stage.stage))) }
            dl.facts {
                div { dt { (context.label(L::Passed)) } dd { (number(figures.passed)) } }
                @if figures.failed > 0 { div { dt { (context.label(L::Failed)) } dd.alarm { (number(figures.failed)) } } }
                @for (share, percentile) in [("50 %", figures.p50), ("95 %", figures.p95), ("99 %", figures.p99)] {
                    @if let Some(percentile) = percentile {
                        div { dt { (fill(context.label(L::Within), &[share])) } dd { (duration(context, percentile.ms)) } }
                    }
                }
            }
            (columns(context, all, &stage.points))
            @if !stage.histogram.is_empty() { (histogram(context, &stage.histogram)) }
        }
    }
}

/// Formats a duration in a suitable unit.
pub(super) fn duration(context: &PageContext, ms: f64) -> String {
    match ms {
        ..100.0 => format!("{ms:.1} ms"),
        ..1_000.0 => format!("{ms:.0} ms"),
        ..60_000.0 => format!("{:.1} s", ms / 1_000.0),
        _ => span(context.preferences, TimeDelta::seconds((ms / 1_000.0) as i64)),
    }
}

fn drawing(columns: usize, label: &str, inner: Markup) -> Markup {
    html! {
        svg.chart role="img" aria-label=(label) viewBox={ "0 0 " (columns.max(1)) " " (HEIGHT) } preserveAspectRatio="none" { (inner) }
    }
}

fn column(class: &str, at: usize, from: f64, height: f64) -> Markup {
    html! { rect.(class) x=(format!("{:.2}", at as f64 + 0.1)) width="0.8" y=(format!("{from:.2}")) height=(format!("{height:.2}")) {} }
}

/// One column per point, with failures stacked on successes.
fn columns(context: &PageContext, all: &Statistics, points: &[Point]) -> Markup {
    let total = |figures: &Figures| figures.passed + figures.failed;
    let highest = points.iter().map(|point| total(&point.figures)).max().unwrap_or(0);
    let scale = HEIGHT / highest.max(1) as f64;
    let step = span(context.preferences, TimeDelta::seconds(all.step_seconds.into()));
    let label = fill(context.label(L::AtMost), &[&number(highest), &step]);
    let inner = html! {
        @for (at, point) in points.iter().enumerate() {
            @if total(&point.figures) > 0 {
                g {
                    title { (point.from.format("%m-%d %H:%M UTC")) ": " (point.figures.passed) @if point.figures.failed > 0 { " / " (point.figures.failed) } }
                    (column("passed", at, HEIGHT - point.figures.passed as f64 * scale, point.figures.passed as f64 * scale))
                    (column("failed", at, HEIGHT - total(&point.figures) as f64 * scale, point.figures.failed as f64 * scale))
                }
            }
        }
    };
    html! { (drawing(points.len(), &label, inner)) p.quiet { (label) } }
}

/// The latency histogram, from the lowest to the highest non-empty bin.
fn histogram(context: &PageContext, bins: &[Bin]) -> Markup {
    let highest = bins.iter().map(|bin| bin.count).max().unwrap_or(1).max(1);
    let (first, last) =
        (bins.first().map_or(0.0, |bin| bin.from_ms), bins.last().map_or(0.0, |bin| bin.to_ms.unwrap_or(bin.from_ms)));
    let label = format!("{} … {}", duration(context, first), duration(context, last));
    let inner = html! {
        @for (at, bin) in bins.iter().enumerate() {
            g {
                title { (duration(context, bin.from_ms)) " …: " (bin.count) }
                (column("took", at, HEIGHT - bin.count as f64 * HEIGHT / highest as f64, bin.count as f64 * HEIGHT / highest as f64))
            }
        }
    };
    html! { (drawing(bins.len(), &label, inner)) p.quiet { (context.label(L::HowLong)) ": " (label) } }
}
