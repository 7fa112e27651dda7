//! Draws curves as self-contained SVG, with one panel for throughput and one for latency.

use maud::{Markup, html};

use super::curve::{Curve, Point};
use super::report::print;

const WIDTH: f64 = 760.0;
const PANEL: f64 = 190.0;
const LEFT: f64 = 70.0;
const RIGHT: f64 = 40.0;
const TOP: f64 = 46.0;
const GAP: f64 = 76.0;
const BOTTOM: f64 = 52.0;
/// Horizontal lines of a panel above its zero.
const LINES: u32 = 4;

const STYLE: &str = "text{font:13px system-ui,sans-serif;fill:#222}.title{font-weight:600}.axis{fill:#555}.grid{stroke:#ddd}.zero{stroke:#888}\
                     polyline{fill:none;stroke-width:2.5}.per-second{stroke:#0b62a4;fill:#0b62a4}.p99{stroke:#a4400b;fill:#a4400b}";

/// The whole chart. Sizes are evenly spaced, and both panels start at zero.
pub(super) fn svg(curve: &Curve) -> String {
    let height = TOP + PANEL + GAP + PANEL + BOTTOM;
    let [rate, wait] = curve.axis.measures();
    let label = curve.axis.label();
    let describe =
        |point: &Point| format!("{}: {} and {}", print(point.size), print(point.per_second), print(point.p99_ms));
    let points: Vec<String> = curve.points.iter().map(describe).collect();
    let picture = html! {
        svg xmlns="http://www.w3.org/2000/svg" viewBox={ "0 0 " (WIDTH) " " (height) }
            role="img" aria-labelledby="title description" {
            title #title { (rate) " and " (wait) ", by " (label) }
            desc #description { (points.join("; ")) }
            style { (STYLE) }
            rect width=(WIDTH) height=(height) fill="#fff" {}
            (panel(curve, TOP, rate, "per-second", |point| point.per_second))
            (panel(curve, TOP + PANEL + GAP, wait, "p99", |point| point.p99_ms))
            text x=(WIDTH / 2.0) y=(height - 10.0) text-anchor="middle" { (label) }
        }
    };
    picture.into_string()
}

fn panel(curve: &Curve, top: f64, title: &str, class: &str, value: fn(&Point) -> f64) -> Markup {
    let most = curve.points.iter().map(value).fold(0.0, f64::max);
    let step = round_step(most / f64::from(LINES));
    let y = |value: f64| format!("{:.1}", top + PANEL - value / (step * f64::from(LINES)) * PANEL);
    let places = curve.points.len().saturating_sub(1).max(1) as f64;
    let x = |index: usize| format!("{:.1}", LEFT + 30.0 + index as f64 / places * (WIDTH - LEFT - RIGHT - 60.0));
    let place = |(index, point): (usize, &Point)| format!("{},{}", x(index), y(value(point)));
    let corners: Vec<String> = curve.points.iter().enumerate().map(place).collect();
    html! {
        text.title x=(LEFT) y=(top - 22.0) { (title) }
        @for line in 0..=LINES {
            @let level = step * f64::from(line);
            line.(if line == 0 { "zero" } else { "grid" }) x1=(LEFT) x2=(WIDTH - RIGHT) y1=(y(level)) y2=(y(level)) {}
            text.axis x=(LEFT - 8.0) y=(y(level)) dy="4" text-anchor="end" { (print(level)) }
        }
        polyline class=(class) style="fill:none" points=(corners.join(" ")) {}
        @for (index, point) in curve.points.iter().enumerate() {
            circle class=(class) cx=(x(index)) cy=(y(value(point))) r="4" {}
            text x=(x(index)) y=(y(value(point))) dy="-9" text-anchor="middle" { (print(value(point))) }
            text.axis x=(x(index)) y=(top + PANEL + 18.0) text-anchor="middle" { (print(point.size)) }
        }
    }
}

/// The next of 1, 2, 2.5, 5 and 10 times a power of ten: lines at numbers that people can read.
fn round_step(least: f64) -> f64 {
    if least <= 0.0 {
        return 1.0;
    }
    let power = 10_f64.powf(least.log10().floor());
    let step = [1.0, 2.0, 2.5, 5.0].into_iter().map(|factor| factor * power).find(|step| *step >= least);
    step.unwrap_or(10.0 * power)
}

#[cfg(test)]
mod tests {
    use super::super::curve::Axis;
    use super::*;

    #[test]
    fn steps_are_round_and_large_enough() {
        let steps = [0.0, 0.3, 1.0, 1.1, 2.3, 30.0, 740.0].map(round_step);
        assert_eq!(steps, [1.0, 0.5, 1.0, 2.0, 2.5, 50.0, 1000.0]);
    }

    #[test]
    fn every_point_is_in_both_panels_and_the_lines_stay_inside() {
        let points = [(1.0, 1_000.0, 40.0), (2.0, 1_900.0, 30.0), (4.0, 0.0, 0.0)];
        let points = points.map(|(size, per_second, p99_ms)| Point { size, per_second, p99_ms }).to_vec();
        let picture = svg(&Curve { axis: Axis::Replicas, points });
        assert_eq!(picture.matches("<circle").count(), 6, "{picture}");
        for text in [">1,900<", ">30<", "replicas on one machine", "role=\"img\""] {
            assert!(picture.contains(text), "{text}: {picture}");
        }
        let heights = picture.split(" cy=\"").skip(1).filter_map(|rest| rest.split('"').next()?.parse::<f64>().ok());
        let heights: Vec<f64> = heights.collect();
        assert!(heights[..3].iter().all(|y| (TOP..=TOP + PANEL).contains(y)), "{heights:?}");
        // Every element that is opened is closed.
        let opened = picture.matches('<').count() - 2 * picture.matches("</").count() - picture.matches("/>").count();
        assert_eq!(opened, 0, "{picture}");
    }

    #[test]
    fn a_curve_of_one_point_is_a_picture_too() {
        let points = vec![Point { size: 1.0, per_second: 5.0, p99_ms: 2.0 }];
        let picture = svg(&Curve { axis: Axis::Batch, points });
        assert!(!picture.contains("NaN") && !picture.contains("inf"), "{picture}");
    }
}
