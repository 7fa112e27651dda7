//! Text as Windows and older editors save it, converted to what programs on Linux expect.

use std::borrow::Cow;
use std::str::Utf8Error;

use encoding_rs::Decoder;

use crate::source_encoding;

/// A source or a file of settings, with LF and without a byte order mark.
pub fn decode(bytes: &[u8]) -> String {
    source_encoding::of(bytes).decode(bytes).0.replace("\r\n", "\n")
}

/// Like [`decode`], but a file in UTF-8 stays exactly as it is.
pub fn decode_unless_utf_8(bytes: Vec<u8>) -> String {
    if source_encoding::of(&bytes) != encoding_rs::UTF_8 {
        return decode(&bytes);
    }
    String::from_utf8(bytes).unwrap_or_else(|error| decode(error.as_bytes()))
}

/// Settings or a source with LF in place of each CR, if they have no other line end.
pub fn with_line_feeds(text: &str) -> String {
    if text.trim_end().contains('\n') { text.to_owned() } else { text.replace('\r', "\n") }
}

/// A text as an upload would store it in a case.
pub fn as_test_data(text: String) -> String {
    let Some(mut converter) = DataConverter::for_file(text.as_bytes()) else { return text };
    String::from_utf8_lossy(&converter.convert(text.as_bytes(), true)).into_owned()
}

/// Converts one file of test data, chunk by chunk: CRLF becomes LF, and text with a byte order mark becomes UTF-8.
pub struct DataConverter {
    /// The length of a byte order mark that is still to be dropped.
    mark: usize,
    form: Form,
    /// The last chunk ended with CR.
    holds_return: bool,
    pub has_changed: bool,
}

enum Form {
    Bytes,
    Utf16(Decoder),
    /// With the function that reads one character. No chunk ends within one.
    Utf32(fn([u8; 4]) -> u32),
}

/// Whether the start of a file is text in UTF-16. Binary data may begin like a byte order mark by chance.
fn is_utf_16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> bool {
    let (units, rest) = bytes.as_chunks();
    let mut characters = char::decode_utf16(units.iter().copied().map(unit)).take(4096);
    let begins_with_latin = units.first().is_some_and(|first| (1..=0xff).contains(&unit(*first)));
    begins_with_latin || (rest.is_empty() && characters.all(|character| character.is_ok_and(|c| c != '\0')))
}

impl DataConverter {
    /// `None` for a binary file: one with a zero byte in its first chunk.
    pub fn for_file(first_chunk: &[u8]) -> Option<DataConverter> {
        let (mark, form) = match first_chunk {
            [0xff, 0xfe, 0, 0, _, _, 0..=0x10, 0, ..] if first_chunk.len().is_multiple_of(4) => {
                (4, Form::Utf32(u32::from_le_bytes))
            }
            [0, 0, 0xfe, 0xff, 0, 0..=0x10, ..] if first_chunk.len().is_multiple_of(4) => {
                (4, Form::Utf32(u32::from_be_bytes))
            }
            [0xff, 0xfe, rest @ ..] if is_utf_16(rest, u16::from_le_bytes) => {
                (2, Form::Utf16(encoding_rs::UTF_16LE.new_decoder_without_bom_handling()))
            }
            [0xfe, 0xff, rest @ ..] if is_utf_16(rest, u16::from_be_bytes) => {
                (2, Form::Utf16(encoding_rs::UTF_16BE.new_decoder_without_bom_handling()))
            }
            _ if first_chunk.contains(&0) => return None,
            [0xef, 0xbb, 0xbf, ..] => (3, Form::Bytes),
            _ => (0, Form::Bytes),
        };
        Some(DataConverter { has_changed: mark > 0, mark, form, holds_return: false })
    }

    pub fn convert<'a>(&mut self, chunk: &'a [u8], is_last: bool) -> Cow<'a, [u8]> {
        let chunk = &chunk[std::mem::take(&mut self.mark)..];
        let bytes = match &mut self.form {
            Form::Bytes => Cow::Borrowed(chunk),
            Form::Utf16(decoder) => {
                // With this capacity the decoder takes the whole chunk.
                let mut text = String::with_capacity(decoder.max_utf8_buffer_length(chunk.len()).unwrap_or_default());
                let (_is_done, _read, _has_replaced) = decoder.decode_to_string(chunk, &mut text, is_last);
                Cow::Owned(text.into_bytes())
            }
            Form::Utf32(number) => {
                let character = |unit: &[u8; 4]| char::from_u32(number(*unit)).unwrap_or(char::REPLACEMENT_CHARACTER);
                Cow::Owned(chunk.as_chunks().0.iter().map(character).collect::<String>().into_bytes())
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
