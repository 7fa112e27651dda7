//! Splits one record of delimited text into cells.
//!
//! The `csv` crate knows no escapes outside quotes, which MySQL writes, and lets an unclosed quote swallow later rows.

use super::Escapes;

#[derive(Clone, Copy, Debug)]
pub(super) struct Dialect {
    pub(super) separator: u8,
    pub(super) line_end: u8,
    /// `None` until the first backslash.
    pub(super) escapes: Option<Escapes>,
}

#[derive(Default)]
pub(super) struct Record {
    pub(super) cells: Vec<String>,
    /// Its bytes in the text, with the line end.
    pub(super) length: usize,
    pub(super) has_stray_quote: bool,
}

pub(super) fn can_separate(byte: u8) -> bool {
    byte == b'\t' || byte.is_ascii_punctuation() && !b"\"\\".contains(&byte)
}

impl Dialect {
    /// The record at the start of the text.
    pub(super) fn split(self, text: &str) -> Record {
        let (mut record, mut rest, mut has_quoted_cell) = (Record::default(), text, false);
        loop {
            let opened = rest.trim_start_matches([' ', '\u{feff}']).strip_prefix('"');
            let closed = opened.and_then(|inner| self.quoted(inner));
            // Database clients write tabs and bars without quoting, so a value may start with a quote there.
            record.has_stray_quote |= opened.is_some() && closed.is_none() && !b"\t|".contains(&self.separator);
            has_quoted_cell |= closed.is_some();
            let (cell, after) = closed.unwrap_or_else(|| self.until(rest, [self.separator, self.line_end]));
            record.cells.push(cell.trim_matches(|c: char| c.is_whitespace() || "\0\u{1a}\u{feff}".contains(c)).into());
            rest = after.get(1..).unwrap_or_default();
            if after.as_bytes().first() != Some(&self.separator) {
                // INTO OUTFILE without ENCLOSED BY quotes nothing either.
                record.has_stray_quote &= has_quoted_cell || self.escapes != Some(Escapes::Backslash);
                return Record { length: text.len() - rest.len(), ..record };
            }
        }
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
        if has_cell("\"{\"\"") || !escaped.iter().all(is_escape) || has_bare_json && escaped.contains(&'"') {
            return Some(Escapes::None);
        }
        if has_cell("\"{\\\"") || cells().any(|cell| cell == "\\N") {
            return Some(Escapes::Backslash);
        }
        if separator != '\t' {
            let is_needed = self.split(sample).has_stray_quote && escaped.contains(&'"');
            return Some(if is_needed { Escapes::Backslash } else { Escapes::None });
        }
        let is_from_mysql = if has_bare_json { sample.contains("\\\\\"") } else { cells().any(|cell| cell == "NULL") };
        (is_from_mysql || escaped.iter().all(|c| *c == '\\')).then_some(Escapes::Backslash)
    }
}
