//! The files of the `cutover` commands: exports of the old pipeline, and lists for a spreadsheet.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use judge_relay_base::table::table;
use judge_relay_tabular::{BOM, Column, Notes, Reader, Row, TableOptions, csv_line};
use serde::Serialize;
use serde_json::Value;

/// Reading stops after so many invalid rows.
const PROBLEMS_MAX: usize = 20;

/// Reads and checks a whole file, so that a command changes nothing if a row is invalid. `-` is standard input.
pub(super) fn read<T>(
    path: &Path,
    columns: &'static [Column],
    options: &TableOptions,
    mut parse: impl FnMut(&Row) -> Result<T, String>,
) -> Result<(Vec<T>, Notes), String> {
    let failed = |error: &dyn std::fmt::Display| format!("Nothing was changed. {}: {error}", path.display());
    let input: Box<dyn Read> = match path.to_str() {
        Some("-") => Box::new(std::io::stdin()),
        _ => Box::new(File::open(path).map_err(|error| failed(&error))?),
    };
    let (mut values, mut problems) = (Vec::new(), Vec::new());
    let mut reader = Reader::new(input, columns, options).map_err(|error| failed(&error))?;
    for row in reader.by_ref() {
        let row = row.map_err(|error| failed(&error))?;
        match row.problem.clone().map_or_else(|| parse(&row), Err) {
            Ok(value) => values.push(value),
            Err(problem) => problems.push(format!("line {}: {}", row.line, judge_relay_base::visible::line(&problem))),
        }
        if problems.len() == PROBLEMS_MAX {
            break;
        }
    }
    if problems.is_empty() {
        Ok((values, reader.notes()))
    } else {
        Err(failed(&format!("correct these rows:\n{}", problems.join("\n"))))
    }
}

/// The output of a command whose file is unusable.
pub(super) fn unusable(why: String) -> super::CommandOutput {
    super::CommandOutput { json: serde_json::json!({ "refused": why }), text: why, is_done: false }
}

fn cells(fields: &[&str], row: &impl Serialize) -> Vec<String> {
    let row = serde_json::json!(row);
    let cell = |field: &&str| match &row[*field] {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    };
    fields.iter().map(cell).collect()
}

/// A table of these JSON fields.
pub(super) fn table_of(fields: &[&str], rows: &[impl Serialize]) -> String {
    table(fields, &rows.iter().map(|row| cells(fields, row)).collect::<Vec<_>>())
}

/// Writes these JSON fields as CSV. It never overwrites a file, which could be the export that was just read.
pub(super) fn write_csv(path: &Path, fields: &[&str], rows: &[impl Serialize]) -> Result<(), String> {
    let mut text = format!("{BOM}{}", csv_line(fields));
    text.extend(rows.iter().map(|row| csv_line(cells(fields, row))));
    crate::output::write_new(path, text.as_bytes()).map(drop).map_err(|error| {
        format!("{} cannot be written: {error}. Run the command again with another --csv.", path.display())
    })
}
