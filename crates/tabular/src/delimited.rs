//! Delimited text: finds the header and the separator, and tells rows from titles, rules and totals.
//!
//! A stray quote or backslash can join several rows into one that looks valid. Such a record ends the reading.

use std::cmp::Reverse;

use super::cells::{Dialect, Record, can_separate};
use super::columns::Columns;
use super::row::Original;
use super::text::{TOO_LONG, Text};
use super::time::is_time;
use super::{Error, Escapes, Notes, Quotes, Row, TableOptions, folded, is_digits, quoted, write};

const SEPARATORS: &[u8] = b",\t;|";
/// The header must be among this many first lines.
pub(super) const HEADER_LINES: usize = 50;
const TOTALS: &[&str] =
    &["total", "totals", "grandtotal", "subtotal", "sum", "summe", "gesamt", "合计", "总计", "汇总"];
/// Missing values besides `NULL` and `\N`. In a required column they are text: a user may be called null.
const OPTIONAL_NULLS: &[&str] = &["null", "(null)", "(NULL)", "<null>", "[NULL]", "NaN", "nan", "None", "N/A", "-"];

type IsTime = fn(&str) -> bool;

pub(super) struct Table {
    dialect: Dialect,
    pub(super) header: Vec<String>,
    positions: Vec<Option<usize>>,
    /// Is it a file of refused rows? We wrote it, so the options that describe the original's form do not apply.
    is_annotated: bool,
    /// Has the user confirmed that quoted cells may contain anything?
    trusts_quotes: bool,
    /// The number of rows so far.
    rows: usize,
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
        let trusted = options.quotes.filter(|quotes| *quotes == Quotes::Csv);
        let own = TableOptions { escapes: Some(Escapes::None), quotes: trusted, ..TableOptions::default() };
        let options = if is_annotated { &own } else { options };
        let separators = options.separator.or(declared_separator(text)?).map_or(SEPARATORS.to_vec(), |one| vec![one]);
        let base = Dialect {
            separator: separators[0],
            line_end: text.line_end,
            escapes: options.escapes,
            quotes: options.quotes,
        };
        let dialects: Vec<Dialect> = separators.into_iter().map(|separator| Dialect { separator, ..base }).collect();
        let (titles, mut dialect) = if options.header.is_empty() {
            find_header(text, columns, &dialects).unwrap_or((0, base))
        } else {
            (0, fitting(text, options.header.len(), &dialects).unwrap_or(base))
        };
        let start: usize = text.lines().take(titles).map(str::len).sum();
        let mut header = Record::default();
        if options.header.is_empty() {
            header = dialect.split(&text.rest()[start..]);
        } else {
            header.cells.clone_from(&options.header);
        }
        if header.quoted_cells > 0 || !dialect.may_be_unquoted() {
            dialect.quotes.get_or_insert(Quotes::Csv);
        }
        let mut names = std::mem::take(&mut header.cells);
        if is_annotated {
            write::strip_annotations(&mut names);
        }
        let positions = check_header(&names, columns).map_err(Error::Format)?;
        for (_, name) in names.iter().enumerate().filter(|(at, _)| !positions.contains(&Some(*at))) {
            notes.ignore(name);
        }
        let table =
            Table { dialect, header: names, positions, is_annotated, trusts_quotes: trusted.is_some(), rows: 0 };
        table.skip_titles(text, titles, columns, notes)?;
        table.check_single(text, &header)?;
        text.advance(header.length)?;
        Ok(table)
    }

    fn skip_titles(
        &self,
        text: &mut Text<'_>,
        lines: usize,
        columns: &Columns,
        notes: &mut Notes,
    ) -> Result<(), Error> {
        let header_line = text.line + lines as u64;
        for _ in 0..lines {
            let cells = self.dialect.split(text.first_line()).cells;
            let values = self.values(&cells, columns);
            // A title may be a label and a time.
            if self.looks_like_row(&cells, Some(is_time))
                && columns.are_complete(&values)
                && values.iter().flatten().count() > 2
            {
                return Err(Error::Format(format!(
                    "line {} looks like a row, but the header is in line {header_line}. Move the header to the top, or \
                     read the two parts as two files",
                    text.line
                )));
            }
            if text.first_line().contains(char::is_alphanumeric) {
                notes.skip(text.line);
            }
            text.skip_line()?;
        }
        Ok(())
    }

    pub(super) fn describe(&self) -> String {
        let escapes = if self.dialect.escapes == Some(Escapes::Backslash) { " with backslash escapes" } else { "" };
        let quotes = if self.dialect.quotes == Some(Quotes::None) { ", quotes are text" } else { "" };
        format!("cells separated by {:?}{escapes}{quotes}", char::from(self.dialect.separator))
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
            if self.dialect.quotes.is_none() && (record.quoted_cells > 0 || record.has_unclosed_quote) {
                let swallows_rows = |text: &str, record: &Record| self.swallows_rows(text, record);
                self.dialect.quotes = Some(self.dialect.detect_quotes(text.rest(), self.rows, swallows_rows));
                continue;
            }
            self.check_single(text, &record)?;
            if self.is_reordered_header(&record.cells) {
                return Err(Error::Format(format!(
                    "line {line} is another header with the columns in a new order. Read the two parts as two files"
                )));
            }
            let is_cut = record.length == text.rest().len() && !text.is_complete;
            let has_stray_quote = self.dialect.has_stray_quote(&record);
            let mut cells = self.without_annotations(record.cells);
            self.restore_untrimmed(&mut cells, text.rest(), columns);
            text.advance(record.length)?;
            let problem = if is_cut {
                text.skip_line()?;
                Some(TOO_LONG.to_owned())
            } else if cells.iter().all(|cell| cell.chars().all(|c| "-+=:` ".contains(c))) || cells == self.header {
                continue;
            } else if has_stray_quote {
                Some("a quote is not closed at the end of its cell; write a quote inside a cell as \"\"".to_owned())
            } else {
                self.width_problem(&cells)
            };
            let values = self.values(&cells, columns);
            let is_partial = columns.all.iter().zip(&values).any(|(column, value)| column.required && value.is_none());
            let first = cells.iter().find(|cell| !cell.is_empty()).map_or("", String::as_str);
            // A user may be called Sum.
            let is_total = is_partial && TOTALS.contains(&&*folded(first)) && !cells.iter().any(|cell| is_date(cell));
            if cells.len() == 1 && is_row_count(first) || is_total {
                notes.skip(line);
                continue;
            }
            self.rows += 1;
            let original = Original::Cells { cells, separator: self.dialect.separator };
            return Ok(Some(Row::new(line, columns, values, original, problem)));
        }
        Ok(None)
    }

    /// Gives the cell of an untrimmed column its white space back, unless the record pads its other cells too.
    fn restore_untrimmed(&self, cells: &mut [String], text: &str, columns: &Columns) {
        let column = columns.all.iter().position(|column| column.is_untrimmed);
        let Some(position) = column.and_then(|column| self.positions[column]) else { return };
        // A repeated header must still be recognised.
        if cells.get(position).is_none_or(|cell| cell.is_empty() || *cell == self.header[position]) {
            return;
        }
        let mut exact = self.without_annotations(self.dialect.split_exactly(text).cells);
        let untrimmed = exact.swap_remove(position);
        if !exact.iter().any(|cell| cell.starts_with(' ')) {
            cells[position] = untrimmed;
        }
    }

    /// Joined exports have one. The rows after it would give their values to the wrong columns.
    fn is_reordered_header(&self, cells: &[String]) -> bool {
        cells.len() == self.header.len() && cells != self.header && self.header.iter().all(|name| cells.contains(name))
    }

    fn without_annotations(&self, mut cells: Vec<String>) -> Vec<String> {
        if self.is_annotated {
            write::strip_annotations(&mut cells);
        }
        cells
    }

    fn values(&self, cells: &[String], columns: &Columns) -> Vec<Option<String>> {
        (self.positions.iter().zip(columns.all))
            .map(|(position, column)| value(cells.get((*position)?)?, column.required))
            .collect()
    }

    /// The number of columns up to the last that has a name.
    fn width(&self) -> usize {
        self.header.iter().rposition(|name| !name.is_empty()).map_or(0, |last| last + 1)
    }

    fn fits(&self, cells: &[String]) -> bool {
        let named = self.width();
        (named..=self.header.len()).contains(&cells.len()) && cells[named..].iter().all(String::is_empty)
    }

    /// A missing or extra cell may have moved values into other columns.
    fn width_problem(&self, cells: &[String]) -> Option<String> {
        (!self.fits(cells)).then(|| {
            let advice = "give each column one cell, and quote cells that contain the separator";
            format!("the row has {} cells and the header {}; {advice}", cells.len(), self.width())
        })
    }

    /// A line of a program may have the right number of commas, but hardly a time between them. `time` recognises the times that
    /// the rows are known to have.
    fn looks_like_row(&self, cells: &[String], time: Option<IsTime>) -> bool {
        // Where quotes are stray, separators in values are not quoted either.
        let is_near = (self.width().max(3) - 1..=self.header.len() + 2).contains(&cells.len());
        let has_time = || cells.iter().any(|cell| time.unwrap_or(is_time)(cell.trim_matches(['"', ' '])));
        if self.fits(cells) { time.is_none() || has_time() } else { is_near && has_time() }
    }

    /// Do two lines in the text of a record look like rows?
    fn swallows_rows(&self, text: &str, record: &Record) -> bool {
        let lines = || text.split(['\r', '\n']).filter(|line| !line.is_empty());
        if lines().nth(1).is_none() || self.trusts_quotes && record.quoted_cells > 0 {
            return false;
        }
        let kinds: [IsTime; 2] = [is_date, is_time];
        let time = kinds.into_iter().find(|kind| record.cells.iter().any(|cell| kind(cell)));
        let reads_as_row =
            |dialect: Dialect, line| self.looks_like_row(&self.without_annotations(dialect.split(line).cells), time);
        // A writer that leaves a stray quote may have escaped nothing else either.
        let literal = Dialect { escapes: Some(Escapes::None), quotes: Some(Quotes::None), ..self.dialect };
        let is_row = |line| reads_as_row(self.dialect, line) || record.quoted_cells > 0 && reads_as_row(literal, line);
        lines().filter(|line| is_row(*line)).nth(1).is_some()
    }

    /// Fails if the record at the start of the text has swallowed rows.
    fn check_single(&self, text: &Text<'_>, record: &Record) -> Result<(), Error> {
        let own = &text.rest()[..record.length];
        if !self.swallows_rows(own, record) {
            return Ok(());
        }
        let cause = if !own.trim_end().contains(char::from(text.line_end)) {
            "The lines of the file end in different ways. Convert them all to LF or CRLF"
        } else if record.quoted_cells > 0 {
            "Correct the quote that opens it, or pass --quotes none if the file does not quote its cells. If the cell \
             is right, pass --quotes csv"
        } else {
            "A backslash at the end of the line escapes the line break. Double it, or pass --escapes none"
        };
        Err(Error::Format(format!("a cell in line {} has swallowed what look like other rows. {cause}", text.line)))
    }
}

/// A time that is more than a number.
fn is_date(cell: &str) -> bool {
    cell.contains(':') && is_time(cell)
}

/// Consumes Excel's line `sep=;`.
pub(super) fn declared_separator(text: &mut Text<'_>) -> Result<Option<u8>, Error> {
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
