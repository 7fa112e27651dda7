//! Text as Windows and older editors save it, converted to what programs on Linux expect.

use std::borrow::Cow;

use encoding_rs::{Decoder, Encoding};

/// A source or a file of settings, with LF and without a byte order mark. An encoding other than Unicode is guessed.
pub fn decode(bytes: &[u8]) -> String {
    let text = match (Encoding::for_bom(bytes), str::from_utf8(bytes)) {
        (Some((encoding, _)), _) => encoding.decode(bytes).0,
        (None, Ok(text)) => Cow::Borrowed(text),
        (None, Err(_)) => {
            let mut detector = chardetng::EncodingDetector::new();
            detector.feed(bytes, true);
            // A short comment fits many encodings. The hint prefers Windows-1252 or GBK among them.
            let country = if looks_western(bytes) { b"fr" } else { b"cn" };
            detector.guess(Some(country), false).decode(bytes).0
        }
    };
    text.replace("\r\n", "\n")
}

/// Whether most bytes beyond ASCII stand alone, or as a pair within a word. Chinese has two for each character.
fn looks_western(bytes: &[u8]) -> bool {
    let is_letter = u8::is_ascii_alphabetic;
    let accents = bytes.windows(4).map(|window| match window {
        [0..0x80, 0x80..=0xff, 0..0x80, _] => 1,
        [before, 0x80..=0xff, 0x80..=0xff, after] if is_letter(before) && is_letter(after) => 2,
        _ => 0,
    });
    2 * accents.sum::<usize>() > bytes.iter().filter(|byte| !byte.is_ascii()).count()
}

/// Converts one file of test data, chunk by chunk: CRLF becomes LF, UTF-16 becomes UTF-8, and a byte order mark goes.
pub struct DataConverter {
    /// The length of a UTF-8 byte order mark that is still to be dropped.
    mark: usize,
    utf_16: Option<Decoder>,
    /// The last chunk ended with CR.
    holds_return: bool,
    pub has_changed: bool,
}

impl DataConverter {
    /// `None` for a binary file: one with a zero byte in its first chunk.
    pub fn for_file(first_chunk: &[u8]) -> Option<DataConverter> {
        let (mark, utf_16) = match first_chunk {
            [0xff, 0xfe, 1..=0xff, 0, ..] => (0, Some(encoding_rs::UTF_16LE.new_decoder())),
            [0xfe, 0xff, 0, 1..=0xff, ..] => (0, Some(encoding_rs::UTF_16BE.new_decoder())),
            _ if first_chunk.contains(&0) => return None,
            [0xef, 0xbb, 0xbf, ..] => (3, None),
            _ => (0, None),
        };
        Some(DataConverter { has_changed: mark > 0 || utf_16.is_some(), mark, utf_16, holds_return: false })
    }

    pub fn convert<'a>(&mut self, chunk: &'a [u8], is_last: bool) -> Cow<'a, [u8]> {
        let mut bytes = Cow::Borrowed(&chunk[std::mem::take(&mut self.mark)..]);
        if let Some(decoder) = &mut self.utf_16 {
            // With this capacity the decoder takes the whole chunk.
            let mut text = String::with_capacity(decoder.max_utf8_buffer_length(chunk.len()).unwrap_or_default());
            let (_is_done, _read, _has_replaced) = decoder.decode_to_string(chunk, &mut text, is_last);
            bytes = Cow::Owned(text.into_bytes());
        }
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
