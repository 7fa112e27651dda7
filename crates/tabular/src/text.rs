//! Decodes the input into a sliding window of text, and counts its lines.

use std::io::{self, Read};

use judge_relay_judging::encoding::{Decoder, Encoding, InvalidText};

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
    pub(super) encoding: Encoding,
    /// Whether the encoding is UTF-8 only because neither the file nor the user has named one.
    is_assumed: bool,
    decoder: Decoder,
    has_invalid_bytes: bool,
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
    pub(super) fn new(mut input: Box<dyn Read + 'a>, named: Option<Encoding>) -> Result<Self, Error> {
        let start = read_chunk(&mut input)?;
        if let Some((_, what)) = UNSUPPORTED.iter().find(|(magic, _)| start.starts_with(magic)) {
            return Err(Error::Format(format!("the file is {what}")));
        }
        // We write refused rows in UTF-8, and JSON has no byte order mark.
        let own = start.starts_with(b"{\"refused_line\":").then_some(Encoding::UTF_8);
        let known = Encoding::marked(&start).or(own).or(named);
        let encoding = known.unwrap_or(Encoding::UTF_8);
        if encoding.is_ascii_compatible() && start.iter().take(2).any(|byte| *byte == 0) {
            let advice = "if the file is in UTF-16, pass --encoding utf-16le or --encoding utf-16be";
            return Err(Error::Format(format!("line 1 contains a zero byte; {advice}")));
        }
        let mut text = Text {
            input,
            encoding,
            is_assumed: known.is_none(),
            decoder: encoding.new_decoder(),
            has_invalid_bytes: false,
            window: String::new(),
            start: 0,
            is_complete: false,
            line_end: b'\n',
            line: 1,
            is_inside_line: false,
            bytes_read: 0,
            consumed: 0,
        };
        text.append(&start);
        text.advance(0)?;
        // `mysql -B` writes the CRLF in a value as CR and `\n`.
        if text.first_line().trim_end().split_once('\r').is_some_and(|(_, next)| !next.starts_with('\\')) {
            text.line_end = b'\r';
        }
        Ok(text)
    }

    /// Fails once there's evidence against an assumed encoding. Refusing only the invalid rows wouldn't be enough,
    /// because a short text in another encoding can be valid UTF-8 by chance.
    pub(super) fn check_assumed_encoding(&self) -> Result<(), Error> {
        if !self.is_assumed || !self.has_invalid_bytes {
            return Ok(());
        }
        let valid_lines = self.lines().position(|line| line.contains(INVALID)).unwrap_or(0);
        let invalid = InvalidText { line: self.line as usize + valid_lines, encoding: self.encoding };
        let advice = "If the file is UTF-8 and only a few values are damaged, pass --encoding utf-8";
        Err(Error::Format(format!("{}. {advice}", Error::Encoding(invalid))))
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
            let chunk = read_chunk(&mut self.input)?;
            self.append(&chunk);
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

    /// Decodes a chunk into the window. Only the last chunk is shorter than `CHUNK_BYTES`.
    fn append(&mut self, chunk: &[u8]) {
        self.bytes_read += chunk.len() as u64;
        self.is_complete = (chunk.len() as u64) < CHUNK_BYTES;
        self.decoder.append(chunk, self.is_complete, &mut self.window, |_| {
            self.has_invalid_bytes = true;
            INVALID
        });
    }
}

fn read_chunk(input: impl Read) -> io::Result<Vec<u8>> {
    let mut chunk = Vec::new();
    input.take(CHUNK_BYTES).read_to_end(&mut chunk)?;
    Ok(chunk)
}
