//! What the gradebooks of all platforms have in common, and how their cells are read.

use judge_relay_protocol::problem::scoring::Points;
use judge_relay_tabular::{Sheet, quoted};

/// Where a sheet has the grades of one assignment.
pub(super) struct Assignment {
    pub column: usize,
    pub maximum: Points,
    pub has_decimal_comma: bool,
    pub students: Vec<Student>,
}

impl Assignment {
    pub fn student(&self, number: u64) -> Option<&Student> {
        self.students.iter().find(|student| student.number == number)
    }
}

pub(super) struct Student {
    /// The index in the sheet's rows.
    pub row: usize,
    pub number: u64,
    /// The name and the id, for messages.
    pub label: String,
}

/// What selects the column.
#[derive(Clone, Copy)]
pub struct ColumnChoice<'a> {
    /// The value of `--column`.
    pub name: Option<&'a str>,
    pub problem: &'a str,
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
