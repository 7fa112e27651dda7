//! Writes CSV that is safe to open in a spreadsheet, and refused rows that can be corrected and read again.
//!
//! We don't use the `csv` crate's writer, because it would leave `a;=b` unquoted. A spreadsheet that splits at
//! semicolons would then find a formula in it.

use serde_json::json;

use super::row::{Original, Row};

/// The start of a CSV file. Without it, Excel does not read UTF-8.
pub const BOM: &str = "\u{feff}";

/// The first two columns of a file of refused rows.
pub(super) const ANNOTATIONS: [&str; 2] = ["refused_line", "refused_reason"];

/// A line of CSV with its CRLF. A cell that a spreadsheet would take for a formula gets a leading apostrophe.
pub fn csv_line(cells: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let guarded = |cell: &str| if is_formula(cell) { format!("'{cell}") } else { cell.to_owned() };
    exact_csv_line(cells.into_iter().map(|cell| guarded(cell.as_ref())))
}

/// A line of CSV with its CRLF, whose cells are unchanged.
pub(super) fn exact_csv_line(cells: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let escaped = |cell: &str| {
        // A spreadsheet may also split at semicolons and tabs.
        let quote = if cell.contains([',', ';', '\t', '"', '\r', '\n']) { "\"" } else { "" };
        format!("{quote}{}{quote}", cell.replace('"', "\"\""))
    };
    cells.into_iter().map(|cell| escaped(cell.as_ref())).collect::<Vec<_>>().join(",") + "\r\n"
}

/// It looks past apostrophes, so that removing one always restores the cell.
fn is_formula(cell: &str) -> bool {
    cell.trim_start_matches(['\'', ' ']).starts_with(['=', '+', '-', '@', '\t', '\r'])
}

pub(super) fn is_annotation(name: &str) -> bool {
    ANNOTATIONS.contains(&name)
}

/// Restores the original cells from a line of a file of refused rows.
pub(super) fn strip_annotations(cells: &mut Vec<String>) {
    if cells.len() > ANNOTATIONS.len() {
        cells.drain(..ANNOTATIONS.len());
    }
    for cell in cells.iter_mut().filter(|cell| cell.starts_with('\'') && is_formula(cell)) {
        cell.remove(0);
    }
}

pub(super) fn refused_header(header: &[String]) -> String {
    // A CR in the first line would be taken for the file's line end.
    let names = ANNOTATIONS.into_iter().chain(header.iter().map(String::as_str)).map(|name| name.replace('\r', ""));
    BOM.to_owned() + &csv_line(names)
}

impl Row {
    /// The row's line in a file of refused rows: its number, the reason and all that it contained.
    pub fn refused(&self, reason: &str) -> String {
        let fields: String = match &self.original {
            Original::Cells { cells, .. } => {
                return csv_line([self.line.to_string(), reason.to_owned()].iter().chain(cells));
            }
            Original::Damaged(text) => format!(",\"refused_text\":{}", json!(text)),
            Original::Fields(fields) => (fields.iter().filter(|(name, _)| !is_annotation(name)))
                .map(|(name, raw)| format!(",{}:{}", json!(name), raw.get().replace(['\r', '\n'], " ")))
                .collect(),
        };
        let [line_name, reason_name] = ANNOTATIONS;
        format!("{{\"{line_name}\":{},\"{reason_name}\":{}{fields}}}\n", self.line, json!(reason))
    }
}
