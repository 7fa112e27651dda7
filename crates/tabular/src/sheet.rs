//! A whole table of another program, for changing some of its cells. No value is trimmed or interpreted.

use std::io::Read;

use super::cells::{Dialect, Record};
use super::delimited::{HEADER_LINES, declared_separator};
use super::text::{INVALID, Text};
use super::{BOM, Error, Escapes, Quotes, write};

const SEPARATORS: &[u8] = b",;\t";
/// A line with fewer values, above the header, is a title.
const HEADER_CELLS_MIN: usize = 4;

/// A table without its titles and empty rows.
#[derive(Clone, Debug)]
pub struct Sheet {
    /// It ends at the last column that has a name.
    pub header: Vec<String>,
    /// The rows below the header.
    pub rows: Vec<SheetRow>,
    /// If the encoding is a guess: the first word that depends on it.
    pub guessed_word: Option<String>,
}

/// A row of a [`Sheet`].
#[derive(Clone, Debug)]
pub struct SheetRow {
    /// The line of the file in which it begins.
    pub line: u64,
    /// As many as the header has.
    pub cells: Vec<String>,
}

impl Sheet {
    /// Detects the encoding and the separator. Any damaged row is an error.
    pub fn read(input: impl Read) -> Result<Sheet, Error> {
        Sheet::read_at_most(input, usize::MAX)
    }

    /// The same, but it refuses more cells than this.
    pub fn read_at_most(input: impl Read, cells_max: usize) -> Result<Sheet, Error> {
        let too_large = || Error::Format(format!("it has more than {cells_max} cells; remove rows or columns"));
        let mut text = Text::new(Box::new(input), None)?;
        let separators = declared_separator(&mut text)?.map_or(SEPARATORS.to_vec(), |one| vec![one]);
        // A row is split before its cells can be counted. Half of the separators may be within texts.
        if text.rest().bytes().filter(|byte| separators.contains(byte)).count() / 2 > cells_max {
            return Err(too_large());
        }
        let dialect = skip_to_header(&mut text, &separators)?;
        let header = next_cells(&mut text, dialect)?;
        let mut rows = Vec::new();
        while !text.rest().is_empty() {
            let line = text.line;
            let mut cells = next_cells(&mut text, dialect)?;
            if cells.len() > header.len() {
                return Err(Error::Format(format!(
                    "line {line} has {} cells and the header {}; remove the cells that have no column",
                    cells.len(),
                    header.len()
                )));
            }
            if cells.iter().any(|cell| !is_blank(cell)) {
                // Excel may leave out the empty cells at the end of a row.
                cells.resize(header.len(), String::new());
                rows.push(SheetRow { line, cells });
            }
            if (rows.len() + 1) * header.len() > cells_max {
                return Err(too_large());
            }
        }
        Ok(Sheet { header, rows, guessed_word: text.guessed_sample })
    }

    /// In UTF-8, with commas. No cell is guarded against formulas, because the other program must get its own back.
    pub fn to_csv(&self) -> String {
        let rows = std::iter::once(&self.header).chain(self.rows.iter().map(|row| &row.cells));
        rows.fold(BOM.to_owned(), |text, cells| text + &write::exact_csv_line(cells))
    }
}

fn is_blank(cell: &str) -> bool {
    cell.trim().is_empty()
}

/// Consumes the titles, and returns the dialect in which the header has the most values.
fn skip_to_header(text: &mut Text<'_>, separators: &[u8]) -> Result<Dialect, Error> {
    let line_end = text.line_end;
    let dialect = |separator| Dialect { separator, line_end, escapes: Some(Escapes::None), quotes: Some(Quotes::Csv) };
    for _ in 0..HEADER_LINES {
        let values = |dialect: &Dialect| dialect.split(text.rest()).cells.iter().filter(|cell| !is_blank(cell)).count();
        let best = separators.iter().copied().map(dialect).max_by_key(values);
        if let Some(best) = best.filter(|best| values(best) >= HEADER_CELLS_MIN) {
            return Ok(best);
        }
        text.skip_line()?;
    }
    Err(Error::Format("the file has no header of a table; it must be CSV, with commas, semicolons or tabs".to_owned()))
}

/// Consumes a row, and returns its cells without the empty ones at its end.
fn next_cells(text: &mut Text<'_>, dialect: Dialect) -> Result<Vec<String>, Error> {
    let Record { mut cells, length, has_unclosed_quote, .. } = dialect.split_exactly(text.rest());
    let problem = if length == text.rest().len() && !text.is_complete {
        "is longer than 4 MiB; remove its largest value"
    } else if has_unclosed_quote {
        "has a quote that is not closed at the end of its cell; write a quote inside a cell as \"\""
    } else if cells.iter().any(|cell| cell.contains(INVALID)) {
        "has bytes that are no text in the file's encoding; save the sheet as \"CSV UTF-8\""
    } else {
        text.advance(length)?;
        cells.truncate(cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1));
        return Ok(cells);
    };
    Err(Error::Format(format!("line {} {problem}", text.line)))
}
