//! Writes measurements into a documentation page, between markers, leaving the other text unchanged.

use std::fs;
use std::path::Path;

use anyhow::{Context, bail};

use super::curve::Curve;
use super::picture;
use super::report::{BenchReport, Shown, print};

/// Renews the page and its pictures, which lie in a directory of the page's name beside it. What was not measured stays as it is.
///
/// Errors: a mark is missing, or a file cannot be read or written.
pub fn renew(page: &Path, report: &BenchReport) -> anyhow::Result<()> {
    let name = page.file_stem().and_then(|name| name.to_str()).context("the page has no name")?;
    let mut text = fs::read_to_string(page).with_context(|| format!("{} cannot be read", page.display()))?;
    if !report.figures.is_empty() {
        text = between(&text, "figures", &figures(report))?;
    }
    if let Some(plan) = capacity(report) {
        text = between(&text, "capacity", &plan)?;
    }
    let pictures = page.with_extension("");
    for curve in &report.curves {
        let word = curve.axis.word();
        text = between(&text, word, &section(curve, name, report))?;
        let file = pictures.join(format!("{word}.svg"));
        let written = fs::create_dir_all(&pictures).and_then(|()| fs::write(&file, picture::svg(curve)));
        written.with_context(|| format!("{} cannot be written", file.display()))?;
    }
    fs::write(page, text).with_context(|| format!("{} cannot be written", page.display()))
}

/// Replaces what is between `<!-- measured: name -->` and `<!-- end: name -->`.
fn between(text: &str, name: &str, new: &str) -> anyhow::Result<String> {
    let (begin, end) = (format!("<!-- measured: {name} -->"), format!("<!-- end: {name} -->"));
    let Some((before, rest)) = text.split_once(&begin) else { bail!("the page has no mark {begin}") };
    let Some((_, after)) = rest.split_once(&end) else { bail!("the page has no mark {end} after {begin}") };
    Ok(format!("{before}{begin}\n{}\n{end}{after}", new.trim_end()))
}

fn measured(report: &BenchReport) -> String {
    format!("Measured {}. {}\n", report.machine.measured(), report.machine.to_string().replace('\n', " "))
}

fn figures(report: &BenchReport) -> String {
    let mut text = format!("{}\n", measured(report));
    let rows = report.rows(&Shown { targets: true, earlier: None });
    for (number, row) in rows.iter().enumerate() {
        let note = if number == 0 { "note".to_owned() } else { row.notes.join("; ") };
        let cells = row.cells.iter().chain([&note]).map(|cell| cell.trim().replace('|', "\\|")).collect::<Vec<_>>();
        // Markdown drops the indentation that ties a detail to the figure above it.
        let indent = if row.cells.first().is_some_and(|name| name.starts_with(' ')) { "↳ " } else { "" };
        text.push_str(&format!("| {indent}{} |\n", cells.join(" | ")));
        if number == 0 {
            text.push_str("|---|--:|--:|--:|---|---|\n");
        }
    }
    text
}

/// Cores of PostgreSQL that are planned for.
const CORES: [u32; 5] = [2, 4, 8, 16, 32];
/// The sustained CPU utilisation to plan for; the rest is for peaks.
const USED: f64 = 0.7;

/// Extrapolates the capacity of larger installations from the cost per submission; `None` if that was not measured or is too small.
fn capacity(report: &BenchReport) -> Option<String> {
    let cost = |id: &str| {
        let figure = report.figures.iter().find(|figure| figure.id == format!("end_to_end/{id}"))?;
        (figure.figure > 0.0).then_some(figure.figure)
    };
    let (postgres, service, redis, wal) =
        (cost("postgres_ms")?, cost("service_ms")?, cost("redis_ms")?, cost("wal_bytes")?);
    let mut text = format!(
        "{}\nRedis works on one core: it allows {} submissions/s.\n\n\
         | cores of PostgreSQL | submissions/s | pods of one core | write-ahead log, MB/s |\n|--:|--:|--:|--:|\n",
        measured(report),
        print(USED * 1000.0 / redis)
    );
    for cores in CORES {
        let rate = USED * 1000.0 * f64::from(cores) / postgres;
        let (pods, megabytes) = ((rate * service / 1000.0 / USED).ceil(), rate * wal / 1e6);
        text.push_str(&format!("| {cores} | {} | {pods:.0} | {} |\n", print(rate), print(megabytes)));
    }
    Some(text)
}

fn section(curve: &Curve, page: &str, report: &BenchReport) -> String {
    let [rate, wait] = curve.axis.measures();
    let (label, word) = (curve.axis.label(), curve.axis.word());
    let mut text = format!("![{rate} and {wait}, by {label}]({page}/{word}.svg)\n\n{}\n", measured(report));
    text.push_str(&format!("| {label} | {rate} | {wait} |\n|--:|--:|--:|\n"));
    for point in &curve.points {
        text.push_str(&format!("| {} | {} | {} |\n", print(point.size), print(point.per_second), print(point.p99_ms)));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::super::{BenchSettings, Figure, Machine};
    use super::*;

    #[test]
    fn only_what_is_between_the_marks_changes() {
        let page = "# Title\n<!-- measured: a -->\nold\n<!-- end: a -->\nwords\n<!-- measured: b -->\nother\n<!-- end: b -->\n";
        let renewed = between(page, "a", "new\n").unwrap();
        assert_eq!(renewed, page.replace("old", "new"));
        assert_eq!(between(&renewed, "a", "new").unwrap(), renewed);
        let error = between(page, "c", "new").unwrap_err().to_string();
        assert!(error.contains("<!-- measured: c -->"), "{error}");
        assert!(between("<!-- end: a --><!-- measured: a -->", "a", "").is_err());
    }

    #[test]
    fn a_detail_is_indented_and_has_its_note_in_its_row() {
        let detail = Figure { note: Some("a|b".to_owned()), ..Figure::alone("part/cost", "  cost", 2.0) };
        let all = vec![Figure::alone("part/speed", "speed", 1.0), detail];
        let report = BenchReport {
            machine: Machine::default(),
            options: BenchSettings::default(),
            figures: all,
            curves: Vec::new(),
        };
        let text = figures(&report);
        assert!(text.ends_with("| speed | 1 | - | - |  |  |\n| ↳ cost | 2 | - | - |  | a\\|b |\n"), "{text}");
    }

    #[test]
    fn a_larger_installation_is_planned_by_what_a_submission_costs() {
        let costs = [("postgres_ms", 0.2), ("service_ms", 0.1), ("redis_ms", 0.05), ("wal_bytes", 5_000.0)];
        let figures = costs.map(|(id, cost)| Figure::alone(&format!("end_to_end/{id}"), "", cost)).to_vec();
        let mut report =
            BenchReport { machine: Machine::default(), options: BenchSettings::default(), figures, curves: Vec::new() };
        let text = capacity(&report).unwrap();
        // 8 cores at 70 %: 5,600 ms a second, 0.2 each.
        assert!(text.contains("| 8 | 28,000 | 4 | 140 |") && text.contains("allows 14,000"), "{text}");
        report.figures.pop();
        assert!(capacity(&report).is_none());
    }
}
