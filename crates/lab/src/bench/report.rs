//! Formats bench results, figures with their baselines, as a table and as JSON.

use serde::{Deserialize, Serialize};

use super::curve::Curve;
use super::machine::Machine;
use super::targets::{self, Judgement};
use super::{BenchSettings, compare, median};

/// Everything that was measured in one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BenchReport {
    /// The machine that was measured.
    pub machine: Machine,
    /// The sizes that were used.
    pub options: BenchSettings,
    /// The figures, part by part.
    pub figures: Vec<Figure>,
    /// How some of them change with the size of something.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub curves: Vec<Curve>,
}

/// A measurement and its baseline from the same run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Figure {
    /// Its name for machines, the same in every version: `<part>/<measure>`. What ends with `per_second` is better when it is higher,
    /// everything else when it is lower.
    pub id: String,
    /// Its name for people, with the unit.
    pub name: String,
    /// The median of the rounds.
    pub figure: f64,
    /// The median of the baseline's rounds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub floor: Option<f64>,
    /// The figure divided by its baseline. With rounds it is the median of their ratios, because a slow phase of the
    /// machine affects both sides of a round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ratio: Option<f64>,
    /// The size of what it was measured beside, where a target depends on that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<u64>,
    /// A note needed to interpret it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Each round.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rounds: Vec<f64>,
    /// Each round of the baseline.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub floor_rounds: Vec<f64>,
}

impl Figure {
    /// A figure that has no baseline.
    pub(super) fn alone(id: &str, name: &str, figure: f64) -> Figure {
        Figure { id: id.to_owned(), name: name.to_owned(), figure, ..Figure::default() }
    }

    /// A figure beside its baseline.
    pub(super) fn beside(id: &str, name: &str, figure: f64, floor: f64) -> Figure {
        Figure { floor: Some(floor), ratio: Some(ratio(figure, floor)), ..Figure::alone(id, name, figure) }
    }

    /// A figure that was measured in rounds, each with its baseline.
    pub(super) fn in_rounds(id: &str, name: &str, rounds: Vec<f64>, floor_rounds: Vec<f64>) -> Figure {
        let ratios: Vec<f64> = rounds.iter().zip(&floor_rounds).map(|(round, floor)| ratio(*round, *floor)).collect();
        let figure = Figure::beside(id, name, median(&rounds), median(&floor_rounds));
        Figure { ratio: Some(median(&ratios)), rounds, floor_rounds, ..figure }
    }

    /// The same with a remark.
    pub(super) fn note(self, note: impl Into<String>) -> Figure {
        Figure { note: Some(note.into()), ..self }
    }

    /// The same with the size of what it was measured beside.
    pub(super) fn scale(self, scale: usize) -> Figure {
        Figure { scale: Some(scale as u64), ..self }
    }
}

/// What the table shows besides the figures.
#[derive(Default)]
pub struct Shown<'a> {
    /// An earlier report to compare with.
    pub earlier: Option<&'a BenchReport>,
    /// Whether to show which targets are met.
    pub targets: bool,
}

impl BenchReport {
    /// The targets that apply to the measured figures.
    pub fn judgements(&self) -> Vec<Judgement> {
        self.figures.iter().flat_map(targets::judge).collect()
    }

    /// The table, aligned for a terminal.
    pub fn table(&self, shown: &Shown<'_>) -> String {
        let rows = if self.figures.is_empty() { Vec::new() } else { self.rows(shown) };
        let columns = rows.first().map_or(0, |row| row.cells.len());
        let width = |column: usize| rows.iter().map(|row| row.cells[column].chars().count()).max().unwrap_or(0);
        let widths: Vec<usize> = (0..columns).map(width).collect();
        let mut text = String::new();
        for row in &rows {
            let mut line = String::new();
            for (column, (cell, width)) in row.cells.iter().zip(&widths).enumerate() {
                // Names and targets are words, all others are numbers.
                let is_text = column == 0 || shown.targets && column + 1 == columns;
                line.push_str(&if is_text { format!("{cell:<width$}  ") } else { format!("{cell:>width$}  ") });
            }
            text.push_str(line.trim_end());
            text.push('\n');
            row.notes.iter().for_each(|note| text.push_str(&format!("    {note}\n")));
        }
        for curve in &self.curves {
            text.push_str(&format!("\n{}", curve.table()));
        }
        let mut text = judge_relay_base::table::fitted(&text);
        text.push_str(&format!("\n{FLOORS}\n{}", self.machine));
        if let Some(earlier) = shown.earlier {
            text.push_str(&format!("\n\n{}", compare::differences(self, earlier)));
        }
        text
    }

    /// The table's rows, the heading first.
    pub(super) fn rows(&self, shown: &Shown<'_>) -> Vec<Row> {
        let heading = ["", "figure", "floor", "ratio"].into_iter();
        let heading = heading.chain(shown.earlier.map(|_| "now/then")).chain(shown.targets.then_some("target"));
        let mut rows = vec![Row { cells: heading.map(str::to_owned).collect(), notes: Vec::new() }];
        for figure in &self.figures {
            let optional = |number: Option<f64>| number.map_or("-".to_owned(), print);
            let ratio = figure.ratio.map_or("-".to_owned(), |ratio| format!("{ratio:.2}"));
            let mut cells = vec![figure.name.clone(), print(figure.figure), optional(figure.floor), ratio];
            if let Some(earlier) = shown.earlier {
                let change = compare::change(figure, earlier);
                cells.push(change.map_or("-".to_owned(), |change| format!("{change:.2}")));
            }
            if shown.targets {
                let judged: Vec<String> = targets::judge(figure).iter().map(ToString::to_string).collect();
                cells.push(judged.join("; "));
            }
            rows.push(Row { cells, notes: figure.note.iter().cloned().collect() });
        }
        rows
    }
}

/// A line of the table and what is said below it.
pub(super) struct Row {
    pub(super) cells: Vec<String>,
    pub(super) notes: Vec<String>,
}

const FLOORS: &str = "A floor is a baseline: the same work in the simplest fast way, in the same run; `judge-relay bench --help` names each. Medians of all rounds; of speeds and waiting times the ratio is the median of the rounds' own.";

/// A quotient that JSON can hold: zero when there is nothing to divide by.
pub(super) fn ratio(of: f64, to: f64) -> f64 {
    if to > 0.0 { of / to } else { 0.0 }
}

/// Formats a number with its significant decimals.
pub(super) fn print(number: f64) -> String {
    match number.abs() {
        size if size >= 99.95 || size.fract() == 0.0 => count(number),
        size if size >= 9.995 => format!("{number:.1}"),
        size if size >= 0.9995 => format!("{number:.2}"),
        _ => format!("{number:.3}"),
    }
}

/// Formats an integer with thousands separators.
pub(super) fn count(number: f64) -> String {
    let digits = format!("{number:.0}");
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) && !text.ends_with('-') {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_the_decimals_that_say_something() {
        let printed = [0.0, 0.0312, 1.0, 2.349, 15.04, 99.96, 999.4, 1_234_567.0].map(print);
        assert_eq!(printed, ["0", "0.031", "1", "2.35", "15.0", "100", "999", "1,234,567"]);
        assert_eq!(count(-123_456.0), "-123,456");
    }

    #[test]
    fn a_slow_round_of_one_side_moves_the_ratio_no_more_than_a_slow_round_of_both() {
        let figure = Figure::in_rounds("relay/per_second", "relay", vec![90.0, 40.0, 85.0], vec![100.0, 50.0, 70.0]);
        assert_eq!((figure.figure, figure.floor, figure.ratio), (85.0, Some(70.0), Some(0.9)));
        assert_eq!((figure.rounds.len(), figure.floor_rounds.len()), (3, 3));
    }

    #[test]
    fn every_line_of_the_table_is_aligned_and_a_debug_build_is_warned_of() {
        let figures = vec![
            Figure::beside("relay/per_second", "relay, events/s", 1_000.0, 10_000.0).note("alone"),
            Figure::alone("idle/processor_percent", "idle, % of a core", 0.5),
        ];
        let machine = Machine { profile: "debug".to_owned(), ..Machine::default() };
        let report = BenchReport { machine, options: BenchSettings::default(), figures, curves: Vec::new() };
        let table = report.table(&Shown::default());
        let lines: Vec<&str> = table.lines().collect();
        assert_eq!(lines[0].len(), lines[1].len(), "{table}");
        assert!(lines[1].ends_with("1,000  10,000   0.10"), "{table}");
        assert_eq!(lines[2], "    alone");
        assert_eq!(lines[3].len(), lines[1].len(), "{table}");
        assert!(table.contains("say nothing about speed"), "{table}");
        let judged = report.table(&Shown { targets: true, earlier: Some(&report) });
        assert!(judged.contains("not met") && judged.contains("met") && judged.contains("1.00"), "{judged}");
    }
}
