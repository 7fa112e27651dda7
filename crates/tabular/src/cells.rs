//! Splits one record of delimited text into cells.
//!
//! We don't use the `csv` crate here, because it would misread three kinds of files without reporting an error:
//!
//! * An unclosed quote joins all the rows up to the next quote.
//! * In `a, "b, c"`, the space turns the quotes into text, so the second cell is split in two.
//! * It doesn't translate the backslash escapes of `mysql -B`, `INTO OUTFILE` and PostgreSQL's `COPY`.
//!
//! Correcting for these means parsing each record a second time, which takes as much code as splitting it.

use super::{Escapes, Quotes};

#[derive(Clone, Copy, Debug)]
pub(super) struct Dialect {
    pub(super) separator: u8,
    pub(super) line_end: u8,
    /// `None` until the first backslash.
    pub(super) escapes: Option<Escapes>,
    /// `None` until the first cell that starts with a quote.
    pub(super) quotes: Option<Quotes>,
}

#[derive(Default)]
pub(super) struct Record {
    pub(super) cells: Vec<String>,
    /// Its bytes in the text, with the line end.
    pub(super) length: usize,
    pub(super) quoted_cells: usize,
    /// Does a cell start with a quote that is not closed at its end?
    pub(super) has_unclosed_quote: bool,
    /// Does a quoted cell have content that writers enclose in quotes?
    has_needed_quotes: bool,
    /// Is there a quote in a cell that is not quoted?
    pub(super) has_bare_quote: bool,
}

pub(super) fn can_separate(byte: u8) -> bool {
    byte == b'\t' || byte.is_ascii_punctuation() && !b"\"\\".contains(&byte)
}

impl Dialect {
    /// The record at the start of the text, with its cells trimmed.
    pub(super) fn split(self, text: &str) -> Record {
        let mut record = self.split_exactly(text);
        for cell in &mut record.cells {
            *cell = cell.trim_matches(|c: char| c.is_whitespace() || "\0\u{1a}\u{feff}".contains(c)).to_owned();
        }
        record
    }

    /// The record at the start of the text.
    pub(super) fn split_exactly(self, text: &str) -> Record {
        let (mut record, mut rest) = (Record::default(), text);
        loop {
            let opened = rest.trim_start_matches([' ', '\u{feff}']).strip_prefix('"');
            let opened = opened.filter(|_| self.quotes != Some(Quotes::None));
            let (cell, after) = if let Some((cell, after)) = opened.and_then(|inner| self.quoted(inner)) {
                record.quoted_cells += 1;
                record.has_needed_quotes |= cell.is_empty() || cell.contains(['"', ',', ';', '\t', '|', '\r', '\n']);
                (cell, after)
            } else {
                let (mut cell, after) = self.until(rest, [self.separator, self.line_end]);
                if after.starts_with('\n') && cell.ends_with('\r') {
                    cell.pop();
                }
                record.has_unclosed_quote |= opened.is_some();
                record.has_bare_quote |= cell.contains('"') && !cell.starts_with("=\"");
                (cell, after)
            };
            record.cells.push(cell);
            rest = after.get(1..).unwrap_or_default();
            if after.as_bytes().first() != Some(&self.separator) {
                return Record { length: text.len() - rest.len(), ..record };
            }
        }
    }

    /// Database clients write tabs and bars without quoting, so a value may start with a quote there.
    pub(super) fn may_be_unquoted(self) -> bool {
        b"\t|".contains(&self.separator)
    }

    /// Does the record have a quote that its writer should have closed?
    pub(super) fn has_stray_quote(self, record: &Record) -> bool {
        // INTO OUTFILE without ENCLOSED BY quotes nothing either.
        let is_outfile = record.quoted_cells == 0 && self.escapes == Some(Escapes::Backslash);
        record.has_unclosed_quote && !self.may_be_unquoted() && !is_outfile
    }

    /// The cell after an opening quote and the text after it, if a closing quote ends the cell.
    fn quoted(self, mut rest: &str) -> Option<(String, &str)> {
        let mut cell = String::new();
        loop {
            let (part, after) = self.until(rest, [b'"'; 2]);
            cell.push_str(&part);
            rest = after.strip_prefix('"')?;
            let Some(after) = rest.strip_prefix('"') else { break };
            cell.push('"');
            rest = after;
        }
        let rest = rest.trim_start_matches(|c| c == ' ' || c == '\r' && self.line_end != b'\r');
        rest.bytes().next().is_none_or(|next| next == self.separator || next == self.line_end).then_some((cell, rest))
    }

    /// The unescaped text before the first of two bytes, and the text from there on.
    fn until(self, mut rest: &str, [one, other]: [u8; 2]) -> (String, &str) {
        let escape = if self.escapes == Some(Escapes::Backslash) { b'\\' } else { one };
        let mut cell = String::new();
        loop {
            let end = rest.bytes().position(|byte| byte == one || byte == other || byte == escape);
            let (part, after) = rest.split_at(end.unwrap_or(rest.len()));
            cell.push_str(part);
            let Some(mut escaped) = after.strip_prefix('\\').map(str::chars) else { return (cell, after) };
            cell.extend(match escaped.next() {
                Some('N') => None,
                Some('n') => Some('\n'),
                Some('r') => Some('\r'),
                Some('t') => Some('\t'),
                Some('0') => Some('\0'),
                Some('b') => Some('\u{8}'),
                Some('v') => Some('\u{b}'),
                Some('f') => Some('\u{c}'),
                itself => itself,
            });
            rest = escaped.as_str();
        }
    }

    /// What the backslashes in a sample mean, if it shows that.
    pub(super) fn detect_escapes(self, sample: &str) -> Option<Escapes> {
        let separator = char::from(self.separator);
        let cells = || sample.split([separator, '\r', '\n']);
        let has_cell = |start: &str| cells().any(|cell| cell.starts_with(start));
        let (mut escaped, mut characters) = (std::collections::BTreeSet::new(), sample.chars());
        while characters.any(|character| character == '\\') {
            escaped.extend(characters.next());
        }
        let is_escape = |c: &char| *c == separator || "\\Nnrt0bvf\"\r\n".contains(*c);
        // JSON shows it best: by its first quote if the cell is quoted, and otherwise by the quotes in its strings.
        let has_bare_json = has_cell("{");
        let doubles_quotes = has_cell("\"{\"\"") || self.has_unescaped_program(sample);
        if doubles_quotes || !escaped.iter().all(is_escape) || has_bare_json && escaped.contains(&'"') {
            return Some(Escapes::None);
        }
        if has_cell("\"{\\\"") || cells().any(|cell| cell == "\\N") {
            return Some(Escapes::Backslash);
        }
        if separator != '\t' {
            let is_needed = self.split(sample).has_unclosed_quote && escaped.contains(&'"');
            return Some(if is_needed { Escapes::Backslash } else { Escapes::None });
        }
        let is_from_mysql = if has_bare_json { sample.contains("\\\\\"") } else { cells().any(|cell| cell == "NULL") };
        (is_from_mysql || escaped.iter().all(|c| *c == '\\')).then_some(Escapes::Backslash)
    }

    /// Is the sample valid CSV up to a cell with several lines and doubled quotes? A writer that escapes with
    /// backslashes has no such cell.
    fn has_unescaped_program(self, mut sample: &str) -> bool {
        while !sample.is_empty() {
            let record = self.split_exactly(sample);
            if record.has_unclosed_quote || record.has_bare_quote {
                return false;
            }
            if record.cells.iter().any(|cell| cell.contains('\n') && cell.replace("\\\"", "").contains('"')) {
                return true;
            }
            sample = &sample[record.length..];
        }
        false
    }

    /// What the quotes in a sample mean. `rows` without a quoted cell came before it.
    pub(super) fn detect_quotes(
        self,
        mut sample: &str,
        mut rows: usize,
        swallows_rows: impl Fn(&str, &Record) -> bool,
    ) -> Quotes {
        // Writers that use backslashes enclose every text or none. One quoted cell in a row may be a nickname.
        let is_escaped = self.escapes == Some(Escapes::Backslash);
        let (mut enclosed, mut needed, mut bare) = (0, 0, 0);
        while !sample.is_empty() {
            let record = self.split(sample);
            let (text, rest) = sample.split_at(record.length);
            rows += usize::from(record.cells.len() > 1);
            if swallows_rows(text, &record) {
                bare += 1;
            } else {
                enclosed += usize::from(record.quoted_cells > usize::from(is_escaped));
                needed += usize::from(record.has_needed_quotes);
                bare += usize::from(record.has_bare_quote);
            }
            sample = rest;
        }
        if 4 * enclosed > 3 * rows || !is_escaped && needed > bare { Quotes::Csv } else { Quotes::None }
    }
}
