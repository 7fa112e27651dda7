//! What the gradebooks of all platforms have in common, and how their cells are read.

use judge_relay_judging::problem::scoring::Points;
use judge_relay_tabular::{Sheet, quoted};

use crate::grades::assignment::{Cell, Student};

/// What a sheet has about one assignment.
pub(super) struct Contents {
    pub columns: Columns,
    pub maximum: Points,
    pub students: Vec<Student>,
}

pub(super) struct Columns {
    pub grade: usize,
    pub has_decimal_comma: bool,
    /// The columns that the new file leaves out, because importing them would overwrite other work.
    pub left_out: Vec<usize>,
    /// The columns whose texts the platform's import does not store. Students write some of them.
    pub ignored: Vec<usize>,
}

/// What selects the column.
#[derive(Clone, Copy)]
pub struct ColumnChoice<'a> {
    /// The value of `--column`.
    pub name: Option<&'a str>,
    pub problem: &'a str,
}

pub(super) fn read_grade(cell: &str) -> Cell {
    match parse_points(cell) {
        Some(points) => Cell::Points(points),
        None if cell.trim().is_empty() => Cell::Empty,
        None => Cell::Text(cell.to_owned()),
    }
}

/// Keeps a spreadsheet from taking the cell for a formula. A lone `-` is Moodle's "never".
pub(super) fn guard_formula(cell: &mut String) {
    if cell.trim_start().starts_with(['=', '+', '-', '@']) && cell != "-" {
        cell.insert(0, '\'');
    }
}

/// Reads `12`, `12.50`, `12,50` and `1,000.00`. As in Canvas, the last separator is the decimal one.
pub(super) fn parse_points(cell: &str) -> Option<Points> {
    // Some languages put a space between the thousands.
    let cell = cell.trim().replace([' ', '\u{a0}', '\u{202f}'], "");
    let (whole, fraction) = cell.rsplit_once(['.', ',']).unwrap_or((&cell, "0"));
    let whole = whole.replace(['.', ','], "");
    parse_digits(&whole).and(parse_digits(fraction))?;
    format!("{whole}.{fraction}").parse::<f64>().ok()?.try_into().ok()
}

pub(super) fn parse_digits(text: &str) -> Option<u64> {
    text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse().ok()).flatten()
}

pub(super) fn has_decimal_comma(cell: &str) -> bool {
    cell.rfind(',') > cell.rfind('.')
}

pub(super) fn is_empty_or_points(cell: &str) -> bool {
    cell.trim().is_empty() || parse_points(cell).is_some()
}

pub(super) fn is_same_name(one: &str, other: &str) -> bool {
    one.trim().to_lowercase() == other.trim().to_lowercase()
}

/// The names of these columns, for a message.
pub(super) fn column_names(sheet: &Sheet, columns: impl IntoIterator<Item = usize>) -> String {
    columns.into_iter().map(|column| quoted(&sheet.header[column])).collect::<Vec<_>>().join(", ")
}
