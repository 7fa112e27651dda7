//! Delimited text: finds the header and the separator, and tells rows from titles, rules and totals.

use std::cmp::Reverse;

use super::cells::{Dialect, can_separate};
use super::columns::Columns;
use super::row::Original;
use super::text::{TOO_LONG, Text};
use super::{Error, Escapes, Notes, Row, TableOptions, folded, is_digits, quoted, write};

const SEPARATORS: &[u8] = b",\t;|";
/// The header must be among this many first lines.
const HEADER_LINES: usize = 50;
const TOTALS: &[&str] =
    &["total", "totals", "grandtotal", "subtotal", "sum", "summe", "gesamt", "合计", "总计", "汇总"];
/// Missing values besides `NULL` and `\N`. In a required column they are text: a user may be called null.
const OPTIONAL_NULLS: &[&str] = &["null", "(null)", "(NULL)", "<null>", "[NULL]", "NaN", "nan", "None", "N/A", "-"];

pub(super) struct Table {
    dialect: Dialect,
    pub(super) header: Vec<String>,
    positions: Vec<Option<usize>>,
    /// Is it a file of refused rows? We wrote it, so the options that describe the original's form do not apply.
    is_annotated: bool,
}

impl Table {
    /// Consumes the text up to the first row.
    pub(super) fn open(
        text: &mut Text<'_>,
        columns: &Columns,
        options: &TableOptions,
        notes: &mut Notes,
    ) -> Result<Table, Error> {
        let is_annotated = text.rest().trim_start_matches('"').starts_with(write::ANNOTATIONS[0]);
        let own = TableOptions { escapes: Some(Escapes::None), ..TableOptions::default() };
        let options = if is_annotated { &own } else { options };
        let separators = options.separator.or(declared_separator(text)?).map_or(SEPARATORS.to_vec(), |one| vec![one]);
        let base = Dialect { separator: separators[0], line_end: text.line_end, escapes: options.escapes };
        let dialects: Vec<Dialect> = separators.into_iter().map(|separator| Dialect { separator, ..base }).collect();
        let (dialect, mut header) = if options.header.is_empty() {
            let (titles, dialect) = find_header(text, columns, &dialects).unwrap_or((0, base));
            for _ in 0..titles {
                if text.first_line().contains(char::is_alphanumeric) {
                    notes.skip(text.line);
                }
                text.skip_line()?;
            }
            let header = dialect.split(text.rest());
            text.advance(header.length)?;
            (dialect, header.cells)
        } else {
            (fitting(text, options.header.len(), &dialects).unwrap_or(base), options.header.clone())
        };
        if is_annotated {
            write::strip_annotations(&mut header);
        }
        let positions = check_header(&header, columns).map_err(Error::Format)?;
        for (_, name) in header.iter().enumerate().filter(|(at, _)| !positions.contains(&Some(*at))) {
            notes.ignore(name);
        }
        Ok(Table { dialect, header, positions, is_annotated })
    }

    pub(super) fn describe(&self) -> String {
        let escapes = if self.dialect.escapes == Some(Escapes::Backslash) { " with backslash escapes" } else { "" };
        format!("cells separated by {:?}{escapes}", char::from(self.dialect.separator))
    }

    pub(super) fn next(
        &mut self,
        text: &mut Text<'_>,
        columns: &Columns,
        notes: &mut Notes,
    ) -> Result<Option<Row>, Error> {
        while !text.rest().is_empty() {
            let (line, record) = (text.line, self.dialect.split(text.rest()));
            if self.dialect.escapes.is_none() && text.rest()[..record.length].contains('\\') {
                self.dialect.escapes =
                    Some(self.dialect.detect_escapes(text.rest()).ok_or_else(|| unclear_escapes(line))?);
                continue;
            }
            let is_cut = record.length == text.rest().len() && !text.is_complete;
            text.advance(record.length)?;
            let mut cells = record.cells;
            if self.is_annotated {
                write::strip_annotations(&mut cells);
            }
            let problem = if is_cut {
                text.skip_line()?;
                Some(TOO_LONG.to_owned())
            } else if cells.iter().all(|cell| cell.chars().all(|c| "-+=:` ".contains(c))) || cells == self.header {
                continue;
            } else if record.has_stray_quote {
                Some("a quote is not closed at the end of its cell; write a quote inside a cell as \"\"".to_owned())
            } else {
                self.width_problem(&cells)
            };
            let values: Vec<_> = (self.positions.iter().zip(columns.all))
                .map(|(position, column)| value(cells.get((*position)?)?, column.required))
                .collect();
            let is_partial = columns.all.iter().zip(&values).any(|(column, value)| column.required && value.is_none());
            let first = cells.iter().find(|cell| !cell.is_empty()).map_or("", String::as_str);
            if cells.len() == 1 && is_row_count(first) || is_partial && TOTALS.contains(&&*folded(first)) {
                notes.skip(line);
                continue;
            }
            let original = Original::Cells { cells, separator: self.dialect.separator };
            return Ok(Some(Row::new(line, columns, values, original, problem)));
        }
        Ok(None)
    }

    /// A missing or extra cell may have moved values into other columns.
    fn width_problem(&self, cells: &[String]) -> Option<String> {
        let named = self.header.iter().rposition(|name| !name.is_empty()).map_or(0, |last| last + 1);
        let fits = (named..=self.header.len()).contains(&cells.len()) && cells[named..].iter().all(String::is_empty);
        (!fits).then(|| {
            let advice = "give each column one cell, and quote cells that contain the separator";
            format!("the row has {} cells and the header {named}; {advice}", cells.len())
        })
    }
}

/// Consumes Excel's line `sep=;`.
fn declared_separator(text: &mut Text<'_>) -> Result<Option<u8>, Error> {
    match *text.first_line().trim_matches(['"', '\r', '\n']).as_bytes() {
        [b's', b'e', b'p', b'=', separator] if can_separate(separator) => {
            text.skip_line()?;
            Ok(Some(separator))
        }
        _ => Ok(None),
    }
}

/// The number of lines before the one that names the most columns, and its dialect.
fn find_header(text: &Text<'_>, columns: &Columns, dialects: &[Dialect]) -> Option<(usize, Dialect)> {
    let (mut rest, mut candidates) = (text.rest(), Vec::new());
    for (number, line) in text.lines().take(HEADER_LINES).enumerate() {
        for dialect in dialects {
            let cells = dialect.split(rest).cells;
            let found = columns.locate(&cells).of_columns.iter().flatten().count();
            candidates.push(((Reverse(found), number, Reverse(cells.len())), *dialect));
        }
        rest = &rest[line.len()..];
    }
    candidates.into_iter().min_by_key(|(rank, _)| *rank).map(|((_, number, _), dialect)| (number, dialect))
}

/// For a file without a header: the dialect in which the first lines come closest to this many cells.
fn fitting(text: &Text<'_>, width: usize, dialects: &[Dialect]) -> Option<Dialect> {
    dialects.iter().copied().min_by_key(|dialect| {
        let readings = [*dialect, Dialect { escapes: Some(Escapes::Backslash), ..*dialect }];
        let distance = |line| readings.iter().map(|one| one.split(line).cells.len().abs_diff(width)).min();
        text.lines().take(HEADER_LINES).filter_map(distance).map(|cells| cells.min(2)).sum::<usize>()
    })
}

fn check_header(header: &[String], columns: &Columns) -> Result<Vec<Option<usize>>, String> {
    let positions = columns.locate(header);
    let mut missing = columns.missing(&positions).join(", ");
    if missing.is_empty() && positions.of_columns.iter().all(Option::is_none) {
        missing = columns.all.iter().map(|column| column.name).collect::<Vec<_>>().join(" or ");
    }
    if missing.is_empty() {
        return positions.duplicate.map_or(Ok(positions.of_columns), Err);
    }
    let found = header.iter().take(30).map(|name| quoted(name)).collect::<Vec<_>>().join(", ");
    Err(format!(
        "the header lacks {missing}; it has {found}. Map other names with --column NAME=HEADER. If the file has no \
         header row, name its columns with --header"
    ))
}

fn unclear_escapes(line: u64) -> Error {
    Error::Format(format!(
        "line {line} has a backslash that may be an escape or text. Pass --escapes backslash for a file from mysql -B, \
         INTO OUTFILE or COPY, and --escapes none for one from a spreadsheet or mysql --raw"
    ))
}

fn value(cell: &str, is_required: bool) -> Option<String> {
    // Exports for Excel write ="007" to keep the zeros.
    let cell = cell.strip_prefix("=\"").and_then(|inner| inner.strip_suffix('"')).unwrap_or(cell);
    let is_null = matches!(cell, "" | "NULL" | "\\N") || !is_required && OPTIONAL_NULLS.contains(&cell);
    (!is_null).then(|| cell.to_owned())
}

/// The last line of psql and mysql: `(3 rows)` in any language, or `3 rows in set`.
fn is_row_count(line: &str) -> bool {
    let bracketed = line.strip_prefix('(').filter(|_| line.ends_with(')'));
    let counted = bracketed.unwrap_or(line).split_once(' ');
    counted.is_some_and(|(count, rest)| is_digits(count) && (bracketed.is_some() || rest.starts_with("row")))
}
