//! Text as Windows and older editors save it, converted to what programs on Linux expect.

use std::borrow::Cow;
use std::str::Utf8Error;

use judge_relay_judging::encoding::{Decoder, Encoding};

/// Settings or a source with LF in place of each CR, if they have no other line end.
pub fn with_line_feeds(text: &str) -> String {
    if text.trim_end().contains('\n') { text.to_owned() } else { text.replace('\r', "\n") }
}

/// A text as an upload would store it in a case.
pub fn as_test_data(text: String) -> String {
    let Some(mut converter) = DataConverter::for_file(text.as_bytes(), None) else { return text };
    String::from_utf8_lossy(&converter.convert(text.as_bytes(), true)).into_owned()
}

/// Converts one file of test data, chunk by chunk: CRLF becomes LF, and text in a known encoding becomes UTF-8.
pub struct DataConverter {
    /// The length of a byte order mark that is still to be dropped.
    mark: usize,
    /// `None` if the bytes need no decoding.
    decoder: Option<Decoder>,
    /// The last chunk ended with CR.
    holds_return: bool,
    pub has_changed: bool,
}

/// Whether the start of a file is text in UTF-16. Binary data may begin like a byte order mark by chance.
fn is_utf_16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> bool {
    let (units, rest) = bytes.as_chunks();
    let mut characters = char::decode_utf16(units.iter().copied().map(unit)).take(4096);
    let begins_with_latin = units.first().is_some_and(|first| (1..=0xff).contains(&unit(*first)));
    begins_with_latin || (rest.is_empty() && characters.all(|character| character.is_ok_and(|c| c != '\0')))
}

impl DataConverter {
    /// `None` for a binary file: one with a zero byte in its first chunk. A file without a byte order mark is decoded
    /// from the `code_page`, if there is one.
    pub fn for_file(first_chunk: &[u8], code_page: Option<Encoding>) -> Option<DataConverter> {
        let (mark, encoding) = match first_chunk {
            [0xff, 0xfe, rest @ ..] if is_utf_16(rest, u16::from_le_bytes) => (0, Encoding::marked(first_chunk)),
            [0xfe, 0xff, rest @ ..] if is_utf_16(rest, u16::from_be_bytes) => (0, Encoding::marked(first_chunk)),
            _ if first_chunk.contains(&0) => return None,
            [0xef, 0xbb, 0xbf, ..] => (3, None),
            _ => (0, code_page),
        };
        let decoder = encoding.map(Encoding::new_decoder);
        Some(DataConverter { has_changed: mark > 0 || decoder.is_some(), mark, decoder, holds_return: false })
    }

    pub fn convert<'a>(&mut self, chunk: &'a [u8], is_last: bool) -> Cow<'a, [u8]> {
        let chunk = &chunk[std::mem::take(&mut self.mark)..];
        let bytes = match &mut self.decoder {
            None => Cow::Borrowed(chunk),
            Some(decoder) => {
                let mut text = String::new();
                decoder.append(chunk, is_last, &mut text, |_| char::REPLACEMENT_CHARACTER);
                Cow::Owned(text.into_bytes())
            }
        };
        if !self.holds_return && !bytes.contains(&b'\r') {
            return bytes;
        }
        let mut converted = Vec::with_capacity(bytes.len() + 1);
        for &byte in bytes.iter() {
            match (std::mem::replace(&mut self.holds_return, byte == b'\r'), byte) {
                (true, b'\n') => self.has_changed = true,
                (true, _) => converted.push(b'\r'),
                (false, _) => {}
            }
            if byte != b'\r' {
                converted.push(byte);
            }
        }
        if is_last && self.holds_return {
            converted.push(b'\r');
        }
        Cow::Owned(converted)
    }
}

/// Finds out, chunk by chunk, whether a file is UTF-8.
#[derive(Default)]
pub struct Utf8Check {
    /// The bytes from the first incomplete or invalid character on.
    rest: Vec<u8>,
}

impl Utf8Check {
    /// Passes the complete characters on to `inspect`.
    pub fn feed(&mut self, chunk: &[u8], inspect: impl FnOnce(&str)) {
        // An incomplete character has fewer bytes, so with more the file has failed.
        if self.rest.len() < 4 {
            self.rest.extend_from_slice(chunk);
            let before_error = |error: Utf8Error| str::from_utf8(&self.rest[..error.valid_up_to()]);
            let valid = str::from_utf8(&self.rest).or_else(before_error).unwrap_or_default();
            inspect(valid);
            let length = valid.len();
            self.rest.drain(..length);
        }
    }

    pub fn has_passed(&self) -> bool {
        self.rest.is_empty()
    }
}
