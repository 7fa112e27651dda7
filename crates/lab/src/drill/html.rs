//! The report as one page that needs nothing else: plain HTML, no script.

use std::fmt::Write as _;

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
    let mut page = String::new();
    let (class, word) = outcome(report.ok);
    let title = format!("judge-relay {}: failure drills", report.version);
    let machine = format!(
        "{} UTC, {} build, {} cores, one machine for everything: stores, controller, replicas and load.",
        report.made_at, report.profile, report.cores
    );
    // Writing into a string cannot fail.
    write!(
        page,
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">\
         <title>{title}</title><style>{STYLE}</style></head><body>\n<h1>{title}</h1>\n<p class=\"small\">{machine}</p>\n\
         <p class=\"{class}\">{word}</p>\n",
    )
    .ok();
    sums(&mut page, report);
    summary(&mut page, report);
    page.push_str(
        "<p class=\"small\">Lost: promised by a 202, or in the tables, and without an end. Doubled: an effect that was made more often than once. \
         Judged again: jobs that the judge got beyond those that were asked for; at-least-once delivery allows them. Recovery: from the end \
         of the last fault to the last verdict.</p>\n",
    );
    for why in &report.left_out {
        writeln!(page, "<p>Not run: {}</p>", escaped(why)).ok();
    }
    report.drills.iter().for_each(|drill| section(&mut page, drill));
    page.push_str("</body></html>\n");
    page
}

fn outcome(ok: bool) -> (&'static str, &'static str) {
    if ok { ("clean", "Everything is as promised.") } else { ("failed", "Something is not as promised.") }
}

/// What all drills together have shown.
fn sums(page: &mut String, report: &DrillRunReport) {
    let sum = |of: fn(&DrillReport) -> u64| report.drills.iter().map(of).sum::<u64>();
    let sums = [
        ("submissions", sum(|drill| drill.submissions)),
        ("faults injected", sum(|drill| drill.faults.len() as u64)),
        ("lost", sum(|drill| drill.lost)),
        ("doubled", sum(|drill| drill.doubled)),
    ];
    let items: String = sums.iter().map(|(name, sum)| format!("<li><b>{sum}</b>{name}</li>")).collect();
    writeln!(page, "<ul class=\"sums\">{items}</ul>").ok();
}

fn summary(page: &mut String, report: &DrillRunReport) {
    let heads: String = COLUMNS.iter().map(|(heading, _)| format!("<th scope=\"col\">{heading}</th>")).collect();
    writeln!(page, "<div class=\"scroll\"><table><thead><tr>{heads}</tr></thead><tbody>").ok();
    for drill in &report.drills {
        let cells = COLUMNS.iter().skip(1).map(|(_, cell)| format!("<td>{}</td>", escaped(&cell(drill))));
        let name = format!("<td><a href=\"#{0}\">{0}</a></td>", drill.drill);
        writeln!(page, "<tr class=\"{}\">{name}{}</tr>", outcome(drill.ok).0, cells.collect::<String>()).ok();
    }
    page.push_str("</tbody></table></div>\n");
}

fn section(page: &mut String, drill: &DrillReport) {
    let (class, word) = outcome(drill.ok);
    write!(
        page,
        "<details id=\"{0}\"{1}>\n<summary><h2>{0}</h2> {2}</summary>\n<p>{3}</p>\n<p class=\"{class}\">{word}</p>\n\
         <p>Seed {4}, {5} replicas, {6} submissions, {7} judged, {8} parked.</p>\n",
        drill.drill,
        if drill.ok { "" } else { " open" },
        escaped(drill.boundary),
        escaped(drill.what),
        drill.seed,
        drill.replicas,
        drill.submissions,
        drill.judged,
        drill.parked,
    )
    .ok();
    if !drill.violations.is_empty() {
        let items: String = drill.violations.iter().map(|text| format!("<li>{}</li>\n", escaped(text))).collect();
        write!(page, "<h3>What is wrong</h3>\n<ul>\n{items}</ul>\n").ok();
    }
    for run in &drill.repeated_runs {
        writeln!(page, "<p>Repeated: {}</p>", escaped(&run.to_string())).ok();
    }
    if let Some(logs) = &drill.logs {
        writeln!(page, "<p>Logs of the replicas: <code>{}</code></p>", escaped(logs)).ok();
    }
    if !drill.recoveries.is_empty() {
        let row =
            |cells: [String; 4]| format!("<tr><td>{}</td></tr>\n", cells.map(|cell| escaped(&cell)).join("</td><td>"));
        let rows: String = super::restart::table(&drill.recoveries).into_iter().map(row).collect();
        write!(
            page,
            "<h3>Seconds until an actor works again</h3>\n<table><thead><tr><th>actor</th><th>after a panic</th><th>a stop</th><th>a hang</th></tr></thead>\
             <tbody>\n{rows}</tbody></table>\n"
        )
        .ok();
    }
    if !drill.figures.is_empty() {
        let row = |figure: &super::report::DrillFigure| {
            format!("<tr><td>{}</td><td>{} {}</td></tr>\n", escaped(&figure.name), figure.value, figure.unit)
        };
        let rows: String = drill.figures.iter().map(row).collect();
        write!(page, "<h3>Measured</h3>\n<table class=\"left\"><tbody>\n{rows}</tbody></table>\n").ok();
    }
    if !drill.faults.is_empty() {
        let row = |fault: &super::report::Injected| {
            format!(
                "<tr><td>{:.1} s</td><td>{}</td><td>{}</td></tr>\n",
                fault.at_seconds,
                fault.judged,
                escaped(&fault.what)
            )
        };
        let rows: String = drill.faults.iter().map(row).collect();
        write!(
            page,
            "<h3>Faults</h3>\n<div class=\"scroll\"><table class=\"left\"><thead><tr><th>at</th><th>judged by then</th><th>what</th></tr></thead>\
             <tbody>\n{rows}</tbody></table></div>\n"
        )
        .ok();
    }
    page.push_str("</details>\n");
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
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
