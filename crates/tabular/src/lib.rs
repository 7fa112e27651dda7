//! Reads the tables that spreadsheets and database tools export. See this crate's README.md.

mod cells;
mod columns;
mod delimited;
mod json;
mod named_zone;
mod options;
mod row;
mod sheet;
mod status;
mod text;
mod time;
mod write;

use std::collections::BTreeSet;
use std::fmt;
use std::io::Read;

pub use columns::Column;
pub use named_zone::{NamedZone, UnknownZone};
pub use options::{DateOrder, Escapes, Quotes, StatusCodes, TableOptions};
pub use row::Row;
pub use sheet::{Sheet, SheetRow};
pub use time::Zone;
pub use write::{BOM, csv_line};

use judge_relay_judging::encoding::InvalidText;

use self::columns::Columns;
use self::delimited::Table;
pub use self::status::status_named;
use self::text::Text;

/// Why a file cannot be read any further.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The input failed.
    #[error("the file cannot be read: {0}")]
    Io(#[from] std::io::Error),
    /// The file is in another encoding, or it's damaged.
    #[error("{0}; save the file as UTF-8, or name its encoding with --encoding")]
    Encoding(InvalidText),
    /// The cause, and what to do.
    #[error("{0}")]
    Format(String),
}

/// What the reader has detected and left out, for the user to check.
#[derive(Clone, Debug, Default, serde::Serialize)]
pub struct Notes {
    /// Format and encoding.
    pub format: String,
    /// The first columns of the file that are not used.
    pub ignored_columns: BTreeSet<String>,
    /// How many lines were taken for titles, totals or comments.
    pub skipped: u64,
    /// The first of those lines.
    pub skipped_lines: Vec<u64>,
}

impl Notes {
    const LISTED_MAX: usize = 50;

    fn ignore(&mut self, column: &str) {
        if self.ignored_columns.len() < Self::LISTED_MAX && !column.is_empty() && !write::is_annotation(column) {
            self.ignored_columns.insert(column.chars().take(64).collect());
        }
    }

    fn skip(&mut self, line: u64) {
        self.skipped += 1;
        if self.skipped_lines.len() < Self::LISTED_MAX {
            self.skipped_lines.push(line);
        }
    }
}

impl fmt::Display for Notes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Format: {}", self.format)?;
        if !self.ignored_columns.is_empty() {
            let names: Vec<String> = self.ignored_columns.iter().map(|name| quoted(name)).collect();
            write!(f, "\nIgnored columns (--column maps them): {}", names.join(", "))?;
        }
        if self.skipped > 0 {
            let lines: Vec<String> = self.skipped_lines.iter().map(u64::to_string).collect();
            let more = if self.skipped > lines.len() as u64 { ", …" } else { "" };
            write!(f, "\nLines skipped as titles, totals or comments ({}): {}{more}", self.skipped, lines.join(", "))?;
        }
        Ok(())
    }
}

/// The rows of a file. An error ends them; a damaged row does not.
pub struct Reader<'a> {
    text: Text<'a>,
    columns: Columns,
    /// `None` for JSON and for an empty file.
    table: Option<Table>,
    notes: Notes,
    has_failed: bool,
}

impl<'a> Reader<'a> {
    /// Detects the format and reads the header. An empty file has no rows.
    pub fn new(input: impl Read + 'a, columns: &'static [Column], options: &TableOptions) -> Result<Self, Error> {
        let columns = Columns::new(columns, options)?;
        let (mut text, mut notes) = (Text::new(Box::new(input), options.encoding)?, Notes::default());
        text.check_assumed_encoding()?;
        let table = if text.rest().trim().is_empty() || json::is_json(text.rest()) {
            json::check_mapped(text.rest(), &columns)?;
            None
        } else {
            Some(Table::open(&mut text, &columns, options, &mut notes)?)
        };
        Ok(Reader { text, columns, table, notes, has_failed: false })
    }

    /// The notes on the rows so far.
    pub fn notes(&self) -> Notes {
        let format = self.table.as_ref().map_or_else(|| "JSON".to_owned(), Table::describe);
        Notes { format: format!("{format}, {}", self.text.encoding), ..self.notes.clone() }
    }

    /// The extension and the first line of a file for [`Row::refused`]. It can be read with the same options.
    pub fn refused_file(&self) -> (&'static str, String) {
        self.table.as_ref().map_or(("jsonl", String::new()), |table| ("csv", write::refused_header(&table.header)))
    }

    /// The line at which reading continues, or has failed; `None` at the end of the input.
    pub fn line(&self) -> Option<u64> {
        (!self.text.rest().is_empty()).then_some(self.text.line)
    }

    /// Passes over the remaining rows, and returns the number of the last line.
    pub fn last_line(mut self) -> u64 {
        self.text.skip_to_end()
    }

    /// About how many bytes of the input the rows so far have taken.
    pub fn bytes_read(&self) -> u64 {
        self.text.position()
    }
}

impl Iterator for Reader<'_> {
    type Item = Result<Row, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        let row = self.text.check_assumed_encoding().and_then(|()| match &mut self.table {
            Some(table) => table.next(&mut self.text, &self.columns, &mut self.notes),
            None => json::next(&mut self.text, &self.columns, &mut self.notes),
        });
        self.has_failed = row.is_err();
        row.transpose()
    }
}

/// A value for a message: quoted, escaped and of limited length.
pub fn quoted(value: &str) -> String {
    let start: String = value.chars().take(60).collect();
    format!("{start:?}{}", if start.len() < value.len() { "…" } else { "" })
}

/// Replaces full-width characters and no-break spaces, and converts to lower case.
fn plain(text: &str) -> String {
    use unicode_normalization::UnicodeNormalization;
    if text.is_ascii() { text.to_ascii_lowercase() } else { text.nfkc().flat_map(char::to_lowercase).collect() }
}

/// The form in which names are compared: letters and digits only, if there are any.
fn folded(name: &str) -> String {
    let mut folded = plain(name.trim());
    if folded.contains(char::is_alphanumeric) {
        folded.retain(char::is_alphanumeric);
    }
    folded
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}
