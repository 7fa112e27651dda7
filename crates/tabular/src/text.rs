//! Decodes the input into a sliding window of text, and counts its lines.

use std::io::{self, Read};

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE};

use super::Error;

/// The window holds at least this much, unless the input ends. A row must fit into it.
const WINDOW_BYTES: usize = 4 << 20;
const CHUNK_BYTES: u64 = 256 << 10;

/// Stands for bytes that are invalid in the encoding. It is a noncharacter, because old sources do contain U+FFFD.
pub(super) const INVALID: char = '\u{fdd0}';

/// The problem of a row that does not fit into the window.
pub(super) const TOO_LONG: &str = "the row is longer than 4 MiB and was cut off; export it without its largest value";

const UNSUPPORTED: &[(&[u8], &str)] = &[
    (
        b"PK\x03\x04",
        "a workbook (.xlsx, .ods) or a ZIP archive; save the sheet as \"CSV UTF-8\", or unpack the archive",
    ),
    (b"\xd0\xcf\x11\xe0", "an Excel workbook (.xls); save the sheet as \"CSV UTF-8\""),
    (b"\x1f\x8b", "compressed with gzip; unpack it with gunzip or zcat"),
    (b"\xff\xfe\0\0", "in UTF-32; save it as UTF-8"),
    (b"\0\0\xfe\xff", "in UTF-32; save it as UTF-8"),
    (b"<?xml", "XML; export CSV or JSON Lines"),
];

pub(super) struct Text<'a> {
    input: Box<dyn Read + 'a>,
    /// `None` while the input has been ASCII, which may last for most of a file.
    decoder: Option<Decoder>,
    /// If the encoding is a guess: the first text that depends on it.
    pub(super) guessed_sample: Option<String>,
    window: String,
    start: usize,
    /// Does the window reach the end of the input?
    pub(super) is_complete: bool,
    /// LF, or CR in a file from an old Mac. Elsewhere a lone CR is data: `mysql -B` does not escape it.
    pub(super) line_end: u8,
    /// The number of the line at the start of the window.
    pub(super) line: u64,
    /// Has a part of that line been consumed?
    is_inside_line: bool,
    bytes_read: u64,
    /// Bytes of decoded text before the window.
    consumed: u64,
}

impl<'a> Text<'a> {
    pub(super) fn new(input: Box<dyn Read + 'a>, encoding: Option<&'static Encoding>) -> Result<Self, Error> {
        let mut text = Text {
            input,
            decoder: None,
            guessed_sample: None,
            window: String::new(),
            start: 0,
            is_complete: false,
            line_end: b'\n',
            line: 1,
            is_inside_line: false,
            bytes_read: 0,
            consumed: 0,
        };
        let bytes = text.read()?;
        if let Some((_, what)) = UNSUPPORTED.iter().find(|(magic, _)| bytes.starts_with(magic)) {
            return Err(Error::Format(format!("the file is {what}")));
        }
        let marked = Encoding::for_bom(&bytes).map(|(encoding, _)| encoding);
        // We write refused rows in UTF-8, and JSON has no byte order mark.
        let marked = marked.or(bytes.starts_with(b"{\"refused_line\":").then_some(UTF_8));
        text.decoder = marked.or(encoding).or_else(|| utf_16(&bytes)).map(Encoding::new_decoder);
        text.decode(bytes)?;
        text.advance(0)?;
        // `mysql -B` writes the CRLF in a value as CR and `\n`.
        if text.first_line().trim_end().split_once('\r').is_some_and(|(_, next)| !next.starts_with('\\')) {
            text.line_end = b'\r';
        }
        Ok(text)
    }

    pub(super) fn describe(&self) -> String {
        let name = self.decoder.as_ref().map_or(UTF_8, Decoder::encoding).name();
        match &self.guessed_sample {
            Some(sample) => format!("{name} (a guess; pass --encoding if {sample:?} looks wrong)"),
            None => name.to_owned(),
        }
    }

    /// The offset of the window in the input. It is an estimate if decoding changes the length.
    pub(super) fn position(&self) -> u64 {
        let decoded = (self.consumed + self.rest().len() as u64).max(1);
        (self.bytes_read as f64 / decoded as f64 * self.consumed as f64) as u64
    }

    /// The text that is not consumed yet. It is empty only at the end of the input.
    pub(super) fn rest(&self) -> &str {
        &self.window[self.start..]
    }

    /// The lines of the window, with their ends.
    pub(super) fn lines(&self) -> impl Iterator<Item = &str> {
        self.rest().split_inclusive(char::from(self.line_end))
    }

    pub(super) fn first_line(&self) -> &str {
        self.lines().next().unwrap_or_default()
    }

    /// Consumes bytes and refills the window.
    pub(super) fn advance(&mut self, bytes: usize) -> io::Result<()> {
        self.line += self.rest()[..bytes].matches(char::from(self.line_end)).count() as u64;
        if bytes > 0 {
            self.is_inside_line = self.rest().as_bytes()[bytes - 1] != self.line_end;
        }
        self.start += bytes;
        self.consumed += bytes as u64;
        if self.start >= WINDOW_BYTES {
            self.window.drain(..std::mem::take(&mut self.start));
        }
        while !self.is_complete && self.rest().len() < WINDOW_BYTES {
            let bytes = self.read()?;
            self.decode(bytes)?;
        }
        Ok(())
    }

    /// Consumes the rest of the line, however long it is.
    pub(super) fn skip_line(&mut self) -> io::Result<()> {
        let line = self.line;
        while self.line == line && !self.rest().is_empty() {
            self.advance(self.first_line().len())?;
        }
        Ok(())
    }

    /// Consumes the input as far as it can be read, and returns the number of its last line.
    pub(super) fn skip_to_end(&mut self) -> u64 {
        while !self.rest().is_empty() && self.advance(self.rest().len()).is_ok() {}
        self.line - u64::from(!self.is_inside_line)
    }

    fn read(&mut self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        if !self.is_complete {
            let count = self.input.by_ref().take(CHUNK_BYTES).read_to_end(&mut bytes)? as u64;
            self.bytes_read += count;
            self.is_complete = count < CHUNK_BYTES;
        }
        Ok(bytes)
    }

    fn decode(&mut self, mut bytes: Vec<u8>) -> io::Result<()> {
        if self.decoder.is_none() && !bytes.is_ascii() {
            // The first such byte may be the last of its chunk.
            bytes.extend(self.read()?);
            let encoding = guess(&bytes, self.is_complete);
            self.guessed_sample = (encoding != UTF_8).then(|| sample(&bytes, encoding));
            self.decoder = Some(encoding.new_decoder_without_bom_handling());
        }
        let Some(decoder) = &mut self.decoder else {
            self.window.push_str(&String::from_utf8_lossy(&bytes));
            return Ok(());
        };
        let (mut bytes, mut part) = (&bytes[..], String::with_capacity(4096));
        loop {
            let (result, read) = decoder.decode_to_string_without_replacement(bytes, &mut part, self.is_complete);
            bytes = &bytes[read..];
            self.window.push_str(&part);
            part.clear();
            match result {
                DecoderResult::InputEmpty => return Ok(()),
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(..) => self.window.push(INVALID),
            }
        }
    }
}

/// Recognises UTF-16 without a byte order mark by the zero halves of its ASCII characters.
fn utf_16(bytes: &[u8]) -> Option<&'static Encoding> {
    let start = &bytes[..bytes.len().min(1024)];
    let has_zeros = |half| start.iter().skip(half).step_by(2).filter(|byte| **byte == 0).count() * 4 > start.len();
    match (has_zeros(0), has_zeros(1)) {
        (true, false) => Some(UTF_16BE),
        (false, true) => Some(UTF_16LE),
        _ => None,
    }
}

/// A few invalid bytes do not rule out UTF-8: they damage only their own rows.
fn guess(bytes: &[u8], is_last: bool) -> &'static Encoding {
    let whole = if is_last { bytes } else { &bytes[..bytes.iter().rposition(u8::is_ascii).unwrap_or(0)] };
    let runs = || whole.split(u8::is_ascii).filter(|run| !run.is_empty());
    if runs().filter(|run| str::from_utf8(run).is_err()).count() * 2 <= runs().count() {
        return UTF_8;
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(bytes, is_last);
    detector.guess(None, Utf8Detection::Deny)
}

/// The first word that is not ASCII.
fn sample(bytes: &[u8], encoding: &'static Encoding) -> String {
    let (text, _) = encoding.decode_without_bom_handling(bytes);
    let mut words = text.split(|c: char| c.is_ascii() && !c.is_alphanumeric());
    words.find(|word| !word.is_ascii()).unwrap_or_default().chars().take(20).collect()
}
