//! Finds out which encoding a source or a settings file was saved in.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8};
use judge_relay_judging::coding_declaration;

/// A byte order mark decides. Otherwise it's UTF-8 or the declared encoding, and only then a guess.
pub fn of(bytes: &[u8]) -> &'static Encoding {
    if let Some((encoding, _)) = Encoding::for_bom(bytes) {
        return encoding;
    }
    let declared = coding_declaration::encoding(bytes);
    match (str::from_utf8(bytes), declared) {
        (Ok(text), Some(encoding)) if coding_declaration::may_be_utf_8_by_chance(text, encoding) => encoding,
        // Editors leave the declaration alone when they save a file as UTF-8.
        (Ok(_), _) => UTF_8,
        (Err(_), _) => declared.unwrap_or_else(|| guess(bytes)),
    }
}

fn guess(bytes: &[u8]) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(bytes, true);
    // A short comment fits many encodings. The hint prefers Windows-1252 or GBK among them.
    let country = if looks_western(bytes) { b"fr" } else { b"cn" };
    detector.guess(Some(country), Utf8Detection::Deny)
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
