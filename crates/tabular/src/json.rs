//! JSON objects, one per line or in an array. Numbers keep their text, so large ids stay exact.
//!
//! `serde_json` parses each object. We step over the text between the objects ourselves, because its stream ends at the
//! first broken line and treats an array as a single value, which would have to fit into memory.

use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::columns::Columns;
use super::row::Original;
use super::text::{TOO_LONG, Text};
use super::{Column, Error, Notes, Row, folded, quoted};

/// The fields of an object in their order, repeated ones included.
#[derive(Default)]
struct Fields(Vec<(String, Box<RawValue>)>);

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Fields::default())
    }
}

impl<'de> Visitor<'de> for Fields {
    type Value = Fields;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Fields, A::Error> {
        while let Some(field) = map.next_entry()? {
            self.0.push(field);
        }
        Ok(self)
    }
}

fn without_punctuation(text: &str) -> &str {
    text.trim_start_matches(|c: char| c.is_whitespace() || "[],\u{1a}\u{feff}".contains(c))
}

/// Also the rule and the row count of psql.
fn is_comment(text: &str) -> bool {
    ["//", "#", "```", "--", "("].iter().any(|start| text.starts_with(start))
}

fn is_title(text: &Text<'_>) -> bool {
    text.line == 1 && text.rest().starts_with(char::is_alphabetic) && !text.first_line().contains('}')
}

pub(super) fn is_json(text: &str) -> bool {
    let mut lines =
        text.split(['\r', '\n']).map(without_punctuation).filter(|line| !line.is_empty() && !is_comment(line));
    let first = lines.next();
    // Database clients print the column's name first.
    if lines.next().is_some_and(|second| serde_json::from_str::<Fields>(second).is_ok()) {
        return true;
    }
    // A GUID in braces is not JSON.
    let opens_object = |rest: &str| rest.trim_start().chars().next().is_none_or(|next| "\"'}".contains(next));
    first.map_or(text.starts_with('['), |line| line.strip_prefix('{').is_some_and(opens_object))
}

/// JSON has no header, and any object may leave a field out. A mistyped `--column` would silently drop its values, so
/// its field must occur in the text that has been read ahead.
pub(super) fn check_mapped(start: &str, columns: &Columns) -> Result<(), Error> {
    let strings = || start.split('"').filter(|part| part.len() < 256).filter_map(|part| value(&format!("\"{part}\"")));
    let occurs = |header: &str| {
        let names = [header, header.rsplit('.').next().unwrap_or_default()].map(folded);
        strings().any(|string| names.contains(&folded(&string)))
    };
    match columns.mapped().find(|header| start.contains('{') && !occurs(header)) {
        Some(header) => Err(Error::Format(format!(
            "--column: the first rows have no field {}. Correct the name, or add the field to the first row as null",
            quoted(header)
        ))),
        None => Ok(()),
    }
}

pub(super) fn next(text: &mut Text<'_>, columns: &Columns, notes: &mut Notes) -> Result<Option<Row>, Error> {
    loop {
        match text.rest().len() - without_punctuation(text.rest()).len() {
            0 if is_comment(text.rest()) || is_title(text) => {
                // Lines that end in another way than the first are part of this one.
                let joined = text.first_line().trim_start_matches(|c| c != '\r' && c != '\n');
                check_single(text.line, joined, columns)?;
                notes.skip(text.line);
                text.skip_line()?;
            }
            0 => break,
            bytes => text.advance(bytes)?,
        }
    }
    let (line, mut objects) = (text.line, serde_json::Deserializer::from_str(text.rest()).into_iter::<Fields>());
    match objects.next() {
        None => Ok(None),
        Some(Ok(fields)) => {
            let (length, row) = (objects.byte_offset(), row(line, fields, columns, notes));
            if !columns.are_complete(&row.values) {
                check_single(line, &text.rest()[..length], columns)?;
            }
            text.advance(length)?;
            Ok(Some(row))
        }
        Some(Err(error)) => {
            let problem = if error.is_eof() && !text.is_complete {
                TOO_LONG.to_owned()
            } else if error.is_data() {
                "the line must be a JSON object".to_owned()
            } else {
                format!("the row is not valid JSON: {error} of the row")
            };
            check_single(line, text.first_line(), columns)?;
            let original = Original::Damaged(text.first_line().trim_end().to_owned());
            text.skip_line()?;
            Ok(Some(Row::new(line, columns, Vec::new(), original, Some(problem))))
        }
    }
}

/// Fails if there is a row inside text that is about to be refused or skipped as one.
fn check_single(line: u64, text: &str, columns: &Columns) -> Result<(), Error> {
    /// Bounds the time, because each try may read the whole text.
    const TRIES: usize = 2_000;
    let starts = text.match_indices('{').map(|(at, _)| at).filter(|at| *at > 0);
    let mut objects = starts.map(|at| &text[at..]).filter(|rest| rest[1..].trim_start().starts_with('"')).take(TRIES);
    let is_row = |rest: &str| match serde_json::Deserializer::from_str(rest).into_iter::<Fields>().next() {
        Some(Ok(fields)) => columns.are_complete(&row(line, fields, columns, &mut Notes::default()).values),
        _ => false,
    };
    if !objects.any(is_row) {
        return Ok(());
    }
    Err(Error::Format(format!(
        "line {line} is no valid row, but has swallowed what look like other rows. Correct it, or export one object \
         per line: jq -c '.rows[]' takes them out of a field called rows"
    )))
}

fn row(line: u64, Fields(fields): Fields, columns: &Columns, notes: &mut Notes) -> Row {
    let (mut names, mut texts) = (Vec::new(), Vec::new());
    let mut add = |name: String, raw: &RawValue| {
        names.push(name);
        texts.push(value(raw.get()));
    };
    for (name, raw) in &fields {
        // The fields of a nested object are columns such as `scope.contest`.
        let nested =
            (raw.get().starts_with('{') && !columns.takes_object(name)).then(|| serde_json::from_str(raw.get()));
        match nested {
            Some(Ok(Fields(nested))) => nested.iter().for_each(|(inner, raw)| add(format!("{name}.{inner}"), raw)),
            _ => add(name.clone(), raw),
        }
    }
    let positions = columns.locate(&names);
    for (_, name) in names.iter().enumerate().filter(|(at, _)| !positions.of_columns.contains(&Some(*at))) {
        notes.ignore(name);
    }
    let column_value = |(position, column): (&Option<usize>, &Column)| {
        let text = texts[(*position)?].as_deref()?;
        Some(if column.is_untrimmed { text } else { text.trim() }.to_owned())
    };
    let values = positions.of_columns.iter().zip(columns.all).map(column_value).collect();
    Row::new(line, columns, values, Original::Fields(fields), positions.duplicate)
}

fn value(raw: &str) -> Option<String> {
    if !raw.starts_with('"') {
        return (raw != "null").then(|| raw.to_owned());
    }
    // This fails for half of a surrogate pair.
    let text = serde_json::from_str(raw).unwrap_or_else(|_| super::text::INVALID.to_string());
    (!text.trim().is_empty()).then_some(text)
}
