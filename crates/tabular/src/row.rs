//! One row, and its values as text, ids and numbers.

use serde_json::value::RawValue;

use super::columns::Columns;
use super::text::INVALID;
use super::{Column, is_digits, plain, quoted};

/// A row of a file.
#[derive(Debug)]
pub struct Row {
    /// The line on which it starts, from 1.
    pub line: u64,
    /// Why its values cannot be trusted, and what to do. Check this first.
    pub problem: Option<String>,
    columns: &'static [Column],
    verbatim_ids: bool,
    pub(super) values: Vec<Option<String>>,
    pub(super) original: Original,
}

/// The whole row, for the file of refused rows.
#[derive(Debug)]
pub(super) enum Original {
    Cells { cells: Vec<String>, separator: u8 },
    Fields(Vec<(String, Box<RawValue>)>),
    Damaged(String),
}

impl Row {
    pub(super) fn new(
        line: u64,
        columns: &Columns,
        mut values: Vec<Option<String>>,
        original: Original,
        problem: Option<String>,
    ) -> Row {
        for (column, none) in &columns.nones {
            if let Some(value) = values.get_mut(*column) {
                value.take_if(|value| value == none);
            }
        }
        let problem = problem.or_else(|| {
            let mut strict = columns.all.iter().zip(&values).filter(|(column, _)| !column.is_lenient);
            let (column, _) = strict.find(|(_, value)| value.as_ref().is_some_and(|value| value.contains(INVALID)))?;
            let name = column.name;
            Some(format!("{name} is not valid in the file's encoding; correct it, or pass --encoding"))
        });
        Row { line, problem, columns: columns.all, verbatim_ids: columns.verbatim_ids, values, original }
    }

    /// A column's value without surrounding spaces; `None` if it is absent, empty or null.
    pub fn get(&self, column: &str) -> Option<&str> {
        self.values.get(self.columns.iter().position(|one| one.name == column)?)?.as_deref()
    }

    /// Does the value of a [lenient](Column::lenient) column have bytes that are invalid in the file's encoding?
    pub fn has_invalid_bytes(&self, column: &str) -> bool {
        self.get(column).is_some_and(|value| value.contains(INVALID))
    }

    /// Like [`Row::get`], but refuses what a spreadsheet makes of an id. The message names the column.
    pub fn id(&self, column: &str) -> Result<Option<&str>, String> {
        match self.get(column) {
            Some(id) if !self.verbatim_ids && is_reformatted(id) => Err(format!(
                "{column} {} looks reformatted by a spreadsheet or an export; export the id as text, or pass \
                 --verbatim-ids if it is right",
                quoted(id)
            )),
            id => Ok(id),
        }
    }

    /// A number that is not negative, optionally followed by one of these units in lower case.
    pub fn number(&self, column: &str, units: &[&str]) -> Result<Option<f64>, String> {
        let Some(value) = self.get(column) else { return Ok(None) };
        let text = plain(value).replace([' ', '\''], "");
        let text = units.iter().find_map(|unit| text.strip_suffix(unit)).unwrap_or(&text);
        if matches!(text, "-" | "--" | "n/a") {
            return Ok(None);
        }
        let separator = self.separator();
        let number = match (decimal(text, '.', ','), decimal(text, ',', '.')) {
            // Where the comma is the decimal mark, spreadsheets separate cells by semicolons.
            (Some(one), Some(other))
                if one != other && (separator == b';' || separator != b',' && text.contains(',')) =>
            {
                return Err(format!("{column} {} may be {one} or {other}; remove thousands separators", quoted(value)));
            }
            (one, other) => one.or(other).filter(|number| (0.0..1e15).contains(number)),
        };
        number.map(Some).ok_or_else(|| format!("{column} {} must be a number from 0, or empty", quoted(value)))
    }

    /// A number that often has a fraction, after a point or a comma; `None` if the value is no clear number. `3,125` is
    /// a fraction, but it is unclear in a column whose `highest` number is 3125 or more.
    pub fn decimal(&self, column: &str, highest: Option<f64>) -> Option<f64> {
        let text = plain(self.get(column)?);
        let with_point = decimal(&text, '.', ',');
        let with_comma = decimal(&text, ',', '.');
        let Some((one, other)) = with_point.zip(with_comma) else { return with_point.or(with_comma) };
        let usual_mark = if self.separator() == b';' { ',' } else { '.' };
        let is_clear = one == other || text.contains(usual_mark) || highest.is_none_or(|most| most < one.max(other));
        is_clear.then_some(one.min(other))
    }

    fn separator(&self) -> u8 {
        if let Original::Cells { separator, .. } = self.original { separator } else { b',' }
    }
}

fn decimal(text: &str, mark: char, thousands: char) -> Option<f64> {
    let (whole, fraction) = text.split_once(mark).unwrap_or((text, ""));
    if fraction.contains(thousands) || whole.contains(thousands) && !is_grouped(whole, thousands) {
        return None;
    }
    text.replace(thousands, "").replace(mark, ".").parse().ok().filter(|number: &f64| number.is_finite())
}

/// Is it a number such as 1,234,567?
fn is_grouped(text: &str, thousands: char) -> bool {
    text.split_once(thousands).is_some_and(|(first, rest)| {
        let starts_well = is_digits(first) && first.len() <= 3 && !first.starts_with('0');
        starts_well && rest.split(thousands).all(|group| group.len() == 3 && is_digits(group))
    })
}

/// `1850E1` and `2.10` are plausible ids of problems; `1.2E+15`, `12.0` and `1,234` are not.
fn is_reformatted(id: &str) -> bool {
    const STARTS: [&str; 9] = ["#N/A", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#NUM!", "####", "{\"", "[\""];
    let is_scientific =
        id.contains(['e', 'E']) && id.contains(['+', '.', ',']) && id.replace(',', ".").parse::<f64>().is_ok();
    let is_float =
        id.split_once(['.', ',']).is_some_and(|(whole, rest)| is_digits(whole) && matches!(rest, "0" | "00"));
    is_scientific || is_float || is_grouped(id, ',') || STARTS.iter().any(|start| id.starts_with(start))
}
