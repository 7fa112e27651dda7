//! The one way to turn bytes into text. We never guess an encoding, because a wrong guess silently changes a verdict.
//!
//! A byte order mark decides. Otherwise, valid UTF-8 is UTF-8, and anything else is in the encoding that someone named.

use std::fmt;
use std::str::FromStr;

use encoding_rs::DecoderResult;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// Python's and Ruby's names that `encoding_rs` doesn't know, in lower case and without separators.
const ALIASES: [(&str, &str); 23] = [
    ("big5hkscs", "big5"),
    ("cp874", "windows-874"),
    ("cp932", "shift_jis"),
    ("cp936", "gbk"),
    ("cp949", "euc-kr"),
    ("cp950", "big5"),
    ("euccn", "gbk"),
    ("eucjp", "euc-jp"),
    ("euckr", "euc-kr"),
    ("ksc56011987", "euc-kr"),
    ("ksx1001", "euc-kr"),
    ("latin", "windows-1252"),
    ("latin9", "iso-8859-15"),
    ("maccyrillic", "x-mac-cyrillic"),
    ("macroman", "macintosh"),
    ("ms936", "gbk"),
    ("ms949", "euc-kr"),
    ("ms950", "big5"),
    ("mskanji", "shift_jis"),
    ("shiftjis", "shift_jis"),
    ("tis620", "windows-874"),
    ("uhc", "euc-kr"),
    ("ujis", "euc-jp"),
];
const ESCAPE: u8 = 0x1b;

/// An encoding that we can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Encoding(&'static encoding_rs::Encoding);

/// Decodes a file that's read in parts.
pub struct Decoder(encoding_rs::Decoder);

/// A name that doesn't stand for any encoding that we can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("must be an encoding such as utf-8, gbk, big5, shift_jis, euc-kr, windows-1251 or windows-1252")]
pub struct UnknownEncoding;

/// Bytes that aren't valid in their encoding. The caller adds the file's name and how to name another encoding.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} isn't valid {encoding}")]
pub struct InvalidText {
    /// The first line with such bytes, counted from 1.
    pub line: usize,
    /// The encoding that the bytes were read in.
    pub encoding: Encoding,
}

impl Encoding {
    pub const UTF_8: Encoding = Encoding(encoding_rs::UTF_8);

    /// The encoding of a whole file.
    pub fn of(bytes: &[u8], named: Option<Encoding>) -> Encoding {
        // UTF-16 and ISO-2022-JP would pass for UTF-8 that contains these control characters.
        let is_disguised =
            |named: &Encoding| !named.is_ascii_compatible() && (bytes.contains(&0) || bytes.contains(&ESCAPE));
        let needed = named.filter(|named| is_disguised(named) || str::from_utf8(bytes).is_err());
        Encoding::marked(bytes).or(needed).unwrap_or(Encoding::UTF_8)
    }

    /// The encoding that the byte order mark at the start of a file stands for.
    pub fn marked(start: &[u8]) -> Option<Encoding> {
        encoding_rs::Encoding::for_bom(start).map(|(encoding, _)| Encoding(encoding))
    }

    /// The standard name, such as `GBK` or `windows-1252`.
    pub fn name(self) -> &'static str {
        self.0.name()
    }

    pub fn is_ascii_compatible(self) -> bool {
        self.0.is_ascii_compatible()
    }

    /// The decoder drops this encoding's byte order mark.
    pub fn new_decoder(self) -> Decoder {
        Decoder(self.0.new_decoder_with_bom_removal())
    }

    /// Decodes a whole file. Invalid bytes become U+FFFD, and the error says where the first of them are.
    pub fn decode_lossy(self, bytes: &[u8]) -> (String, Option<InvalidText>) {
        let mut text = String::with_capacity(bytes.len());
        let mut invalid = None;
        self.new_decoder().append(bytes, true, &mut text, |before| {
            invalid.get_or_insert_with(|| InvalidText { line: before.matches('\n').count() + 1, encoding: self });
            char::REPLACEMENT_CHARACTER
        });
        (text, invalid)
    }
}

impl Decoder {
    /// Appends the next part of the file to `text`. Unless the part `is_last`, it may end in the middle of a character.
    /// At invalid bytes, `replace` gets the text so far and returns the character that stands for them.
    pub fn append(&mut self, mut part: &[u8], is_last: bool, text: &mut String, mut replace: impl FnMut(&str) -> char) {
        let mut buffer = String::with_capacity(4096);
        loop {
            let (result, read) = self.0.decode_to_string_without_replacement(part, &mut buffer, is_last);
            part = &part[read..];
            text.push_str(&buffer);
            buffer.clear();
            match result {
                DecoderResult::InputEmpty => return,
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(..) => {
                    let replacement = replace(text.as_str());
                    text.push(replacement);
                }
            }
        }
    }
}

/// The text of a whole file, without its byte order mark.
pub fn decode(bytes: &[u8], named: Option<Encoding>) -> Result<String, InvalidText> {
    let (text, invalid) = Encoding::of(bytes, named).decode_lossy(bytes);
    invalid.map_or(Ok(text), Err)
}

impl FromStr for Encoding {
    type Err = UnknownEncoding;

    /// Accepts the names that browsers, Python and Ruby use, and the numbers of Windows' code pages.
    fn from_str(name: &str) -> Result<Encoding, UnknownEncoding> {
        let name = name.trim().to_ascii_lowercase();
        let dashed = name.replace('_', "-");
        let mut compact = dashed.replace('-', "");
        if compact.bytes().all(|byte| byte.is_ascii_digit()) {
            compact.insert_str(0, "cp");
        }
        // To `encoding_rs`, this means Windows-1252. It really says nothing about the bytes beyond ASCII.
        if compact.ends_with("ascii") {
            return Ok(Encoding::UTF_8);
        }
        let alias = ALIASES.iter().find(|(alias, _)| *alias == compact).map(|(_, label)| *label);
        let mut labels = alias.into_iter().chain([name.as_str(), &dashed, &compact]);
        let found = labels.find_map(|label| encoding_rs::Encoding::for_label_no_replacement(label.as_bytes()));
        found.map(Encoding).ok_or(UnknownEncoding)
    }
}

impl fmt::Display for Encoding {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

impl Serialize for Encoding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Encoding {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Encoding, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(name: &str) -> Option<Encoding> {
        Some(name.parse().unwrap())
    }

    #[test]
    fn a_mark_comes_first_and_then_valid_utf_8_and_then_the_named_encoding() {
        for (bytes, name) in [
            (&b"\xff\xfe\x7d\x59"[..], "gbk"),
            (b"\xef\xbb\xbf\xe5\xa5\xbd", "gbk"),
            (b"\xe5\xa5\xbd", "gbk"),
            (b"\xe5\xa5\xbd", "utf-16le"),
            (b"\xba\xc3", "gbk"),
        ] {
            assert_eq!(decode(bytes, named(name)).unwrap(), "好", "{bytes:?}");
        }
        assert_eq!(decode(b"o\0k\0", named("utf-16le")).unwrap(), "ok");
    }

    #[test]
    fn invalid_bytes_are_reported_with_their_line() {
        let bytes = b"\xc3\xa9\r\n\xff\n\xff";
        assert_eq!(decode(bytes, None).unwrap_err().to_string(), "line 2 isn't valid UTF-8");
        assert_eq!(decode(bytes, named("big5")).unwrap_err().to_string(), "line 2 isn't valid Big5");
        assert_eq!(Encoding::UTF_8.decode_lossy(bytes).0, "é\r\n\u{fffd}\n\u{fffd}");
    }

    #[test]
    fn only_the_last_part_must_end_with_a_whole_character() {
        let mut decoder = Encoding::UTF_8.new_decoder();
        let mut text = String::new();
        decoder.append(b"a\xe5\xa5", false, &mut text, |_| '?');
        decoder.append(b"\xbd\xe5\xa5", true, &mut text, |_| '?');
        assert_eq!(text, "a好?");
    }

    #[test]
    fn an_encoding_has_many_names() {
        for (name, standard) in [
            ("932", "Shift_JIS"),
            ("ms_kanji", "Shift_JIS"),
            ("ks_c_5601-1987", "EUC-KR"),
            ("1251", "windows-1251"),
            ("Latin_1", "windows-1252"),
            ("ISO8859_2", "ISO-8859-2"),
            ("us-ascii", "UTF-8"),
        ] {
            assert_eq!(name.parse().map(Encoding::name), Ok(standard), "{name}");
        }
        for (alias, _) in ALIASES {
            assert!(alias.parse::<Encoding>().is_ok(), "{alias}");
        }
        for name in ["", "mbcs", "cp850", "iso-2022-kr"] {
            assert_eq!(name.parse::<Encoding>(), Err(UnknownEncoding), "{name}");
        }
    }
}
