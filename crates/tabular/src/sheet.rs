//! A whole table of another program, for changing some of its cells. No value is trimmed or interpreted.

use judge_relay_judging::encoding::{Encoding, InvalidText};

use super::cells::Dialect;
use super::delimited::{HEADER_LINES, declared_separator};
use super::text::{INVALID, Text};
use super::{BOM, Error, Escapes, Quotes, write};

const SEPARATORS: &[u8] = b",;\t";
/// A line with fewer values, above the header, is a title.
const HEADER_CELLS_MIN: usize = 4;
const QUOTING: &str = "write a quote inside a cell as \"\"";

/// A table without its titles and empty rows.
#[derive(Clone, Debug)]
pub struct Sheet {
    /// It ends at the last column that has a name.
    pub header: Vec<String>,
    /// The rows below the header.
    pub rows: Vec<SheetRow>,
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
    /// Detects the separator. Any damaged row is an error.
    pub fn read(content: &[u8]) -> Result<Sheet, Error> {
        Sheet::read_at_most(content, None, usize::MAX)
    }

    /// The same, but it refuses more cells than this. The named encoding applies unless the file is valid UTF-8.
    pub fn read_at_most(content: &[u8], named: Option<Encoding>, cells_max: usize) -> Result<Sheet, Error> {
        let too_large = || Error::Format(format!("it has more than {cells_max} cells; remove rows or columns"));
        let mut text = Text::new(Box::new(content), Some(Encoding::of(content, named)))?;
        let separators = declared_separator(&mut text)?.map_or(SEPARATORS.to_vec(), |one| vec![one]);
        // A row is split before its cells can be counted. Half of the separators may be within texts.
        if text.rest().bytes().filter(|byte| separators.contains(byte)).count() / 2 > cells_max {
            return Err(too_large());
        }
        let dialect = skip_to_header(&mut text, &separators)?;
        let mut records = Records { text, dialect, last_multiline: None };
        let header = records.next_cells()?;
        let mut rows = Vec::new();
        while !records.text.rest().is_empty() {
            let line = records.text.line;
            let mut cells = records.next_cells()?;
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
        Ok(Sheet { header, rows })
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

/// The header and the rows of a sheet.
struct Records<'a> {
    text: Text<'a>,
    dialect: Dialect,
    /// Where the latest record with several lines begins.
    last_multiline: Option<u64>,
}

impl Records<'_> {
    /// Consumes a record, and returns its cells without the empty ones at its end.
    fn next_cells(&mut self) -> Result<Vec<String>, Error> {
        let line = self.text.line;
        let record = self.dialect.split_exactly(self.text.rest());
        let mut cells = record.cells;
        if record.length == self.text.rest().len() && !self.text.is_complete {
            return Err(Error::Format(format!("line {line} is longer than 4 MiB; remove its largest value")));
        }
        if cells.iter().any(|cell| cell.contains(INVALID)) {
            return Err(Error::Encoding(InvalidText { line: line as usize, encoding: self.text.encoding }));
        }
        if record.has_unclosed_quote {
            return Err(Error::Format(format!(
                "line {line} has a quote that is not closed at the end of its cell; {QUOTING}"
            )));
        }
        if cells.iter().any(|cell| cell.contains(char::from(self.text.line_end))) {
            self.last_multiline = Some(line);
        }
        // An unclosed quote can end at the opening quote of a later cell. That cell's closing quote is then left over.
        if let Some(opened) = self.last_multiline.filter(|_| record.has_bare_quote) {
            return Err(Error::Format(format!(
                "line {line} has a stray quote, so the quoted cell in line {opened} may have swallowed rows; {QUOTING}"
            )));
        }
        self.text.advance(record.length)?;
        cells.truncate(cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1));
        Ok(cells)
    }
}
