//! The report as one page that needs nothing else: plain HTML, no script.

use maud::{DOCTYPE, Markup, PreEscaped, html};

use super::report::{COLUMNS, DrillReport, DrillRunReport};

const STYLE: &str = "
:root { color-scheme: light dark; --line: color-mix(in srgb, currentColor 20%, transparent) }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 76rem; margin: 2rem auto; padding: 0 1rem }
h1 { margin-bottom: 0 } h2 { display: inline; font-size: 1.1rem } .sums { display: flex; flex-wrap: wrap; gap: 1rem 2.5rem; padding: 0 }
.sums li { list-style: none } .sums b { display: block; font-size: 2rem; line-height: 1.2 }
table { border-collapse: collapse; margin: 1rem 0; font-variant-numeric: tabular-nums } .scroll { overflow-x: auto }
th, td { padding: .3rem .7rem; border-bottom: 1px solid var(--line); text-align: right }
th:nth-child(-n+2), td:nth-child(-n+2), .left td, .left th { text-align: left } code { overflow-wrap: anywhere }
details { border-top: 1px solid var(--line); padding: .6rem 0 } summary { cursor: pointer } .small { font-size: .9rem }
.clean { color: light-dark(#06612b, #7fd6a2) } .failed { color: light-dark(#a30d0d, #ff9c9c); font-weight: bold }";

/// The whole page.
pub(super) fn page(report: &DrillRunReport) -> String {
    let title = format!("judge-relay {}: failure drills", report.version);
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width";
                title { (title) }
                style { (PreEscaped(STYLE)) }
            }
            body {
                h1 { (title) }
                p.small {
                    (report.made_at) " UTC, " (report.profile) " build, " (report.cores) " cores, "
                    "one machine for everything: stores, controller, replicas and load."
                }
                (outcome(report.ok))
                (sums(report))
                (summary(report))
                @for why in &report.left_out { p { "Not run: " (why) } }
                @for drill in &report.drills { (section(drill)) }
            }
        }
    };
    page.into_string()
}

fn outcome(ok: bool) -> Markup {
    html! {
        @if ok { p.clean { "Everything is as promised." } } @else { p.failed { "Something is not as promised." } }
    }
}

/// What all drills together have shown.
fn sums(report: &DrillRunReport) -> Markup {
    let sum = |of: fn(&DrillReport) -> u64| report.drills.iter().map(of).sum::<u64>();
    html! {
        ul.sums {
            li { b { (sum(|drill| drill.submissions)) } "submissions" }
            li { b { (sum(|drill| drill.faults.len() as u64)) } "faults injected" }
            li { b { (sum(|drill| drill.lost)) } "lost" }
            li { b { (sum(|drill| drill.doubled)) } "doubled" }
        }
    }
}

fn summary(report: &DrillRunReport) -> Markup {
    html! {
        div.scroll {
            table {
                thead { tr { @for (heading, _) in COLUMNS { th scope="col" { (heading) } } } }
                @for drill in &report.drills {
                    tr class=(if drill.ok { "clean" } else { "failed" }) {
                        td { a href={ "#" (drill.drill) } { (drill.drill) } }
                        @for (_, cell) in &COLUMNS[1..] { td { (cell(drill)) } }
                    }
                }
            }
        }
        p.small {
            "Lost: promised by a 202, or in the tables, and without an end. "
            "Doubled: an effect that was made more often than once. "
            "Judged again: jobs that the judge got beyond those that were asked for; "
            "at-least-once delivery allows them. "
            "Recovery: from the end of the last fault to the last verdict."
        }
    }
}

fn section(drill: &DrillReport) -> Markup {
    html! {
        details id=(drill.drill) open[!drill.ok] {
            summary { h2 { (drill.drill) } " " (drill.boundary) }
            p { (drill.what) }
            (outcome(drill.ok))
            p {
                "Seed " (drill.seed) ", " (drill.replicas) " replicas, " (drill.submissions) " submissions, "
                (drill.judged) " judged, " (drill.parked) " parked."
            }
            @if !drill.violations.is_empty() {
                h3 { "What is wrong" }
                ul { @for violation in &drill.violations { li { (violation) } } }
            }
            @for run in &drill.repeated_runs { p { "Repeated: " (run) } }
            @if let Some(logs) = &drill.logs { p { "Logs of the replicas: " code { (logs) } } }
            (measurements(drill))
        }
    }
}

fn measurements(drill: &DrillReport) -> Markup {
    html! {
        @if !drill.recoveries.is_empty() {
            h3 { "Seconds until an actor works again" }
            table {
                thead { tr { th { "actor" } th { "after a panic" } th { "a stop" } th { "a hang" } } }
                @for row in super::restart::table(&drill.recoveries) { tr { @for cell in row { td { (cell) } } } }
            }
        }
        @if !drill.figures.is_empty() {
            h3 { "Measured" }
            table.left {
                @for figure in &drill.figures { tr { td { (figure.name) } td { (figure.value) " " (figure.unit) } } }
            }
        }
        @if !drill.faults.is_empty() {
            h3 { "Faults" }
            div.scroll {
                table.left {
                    thead { tr { th { "at" } th { "judged by then" } th { "what" } } }
                    @for fault in &drill.faults {
                        tr { td { (format!("{:.1} s", fault.at_seconds)) } td { (fault.judged) } td { (fault.what) } }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn service_output_cannot_become_markup() {
        let violations = vec!["answered 500: <script>alert(1)</script>".to_owned()];
        let drill = DrillReport { drill: "storm", violations, ..DrillReport::default() };
        let page = page(&DrillRunReport::of(vec![drill], Vec::new()));
        assert!(page.contains("&lt;script&gt;alert(1)") && !page.contains("<script"), "{page}");
        assert!(page.contains("Something is not as promised."));
    }
}
