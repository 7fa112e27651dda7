//! Finds out which encoding a source or a settings file was saved in.

use encoding_rs::{Encoding, UTF_8};
use judge_relay_judging::coding_declaration;

/// Python's and Ruby's names that `encoding_rs` doesn't know, in lower case and without separators.
const ALIASES: [(&str, &str); 17] = [
    ("936", "gbk"),
    ("big5hkscs", "big5"),
    ("cp874", "windows-874"),
    ("cp932", "shift_jis"),
    ("cp936", "gbk"),
    ("cp949", "euc-kr"),
    ("cp950", "big5"),
    ("euccn", "gbk"),
    ("eucjp", "euc-jp"),
    ("euckr", "euc-kr"),
    ("latin9", "iso-8859-15"),
    ("maccyrillic", "x-mac-cyrillic"),
    ("macroman", "macintosh"),
    ("ms936", "gbk"),
    ("shiftjis", "shift_jis"),
    ("tis620", "windows-874"),
    ("uhc", "euc-kr"),
];
/// Emacs appends the kind of line ending to the name.
const LINE_ENDINGS: [&str; 3] = ["-dos", "-mac", "-unix"];
/// UTF-8 needs three bytes from here on, which includes all Chinese, Japanese and Korean characters.
const FIRST_OF_THREE_BYTES: char = '\u{800}';

/// A byte order mark decides. Otherwise it's UTF-8 or the declared encoding, and only then a guess.
pub fn of(bytes: &[u8]) -> &'static Encoding {
    if let Some((encoding, _)) = Encoding::for_bom(bytes) {
        return encoding;
    }
    let declared = declared(bytes);
    match (str::from_utf8(bytes), declared) {
        (Ok(text), Some(encoding)) if is_utf_8_by_chance(text, encoding) => encoding,
        // Editors leave the declaration alone when they save a file as UTF-8.
        (Ok(_), _) => UTF_8,
        (Err(_), _) => declared.unwrap_or_else(|| guess(bytes)),
    }
}

/// The encoding that a Python or Ruby source declares, if its bytes are valid in it.
fn declared(bytes: &[u8]) -> Option<&'static Encoding> {
    let encoding = coding_declaration::names(bytes).find_map(named)?;
    encoding.decode_without_bom_handling_and_without_replacement(bytes).map(|_| encoding)
}

fn named(name: &str) -> Option<&'static Encoding> {
    let name = name.to_ascii_lowercase().replace('_', "-");
    let name = LINE_ENDINGS.iter().find_map(|ending| name.strip_suffix(ending)).unwrap_or(&name);
    let compact = name.replace('-', "");
    // To `encoding_rs`, this means Windows-1252. It really says nothing about the bytes beyond ASCII.
    if compact.ends_with("ascii") {
        return None;
    }
    let alias = ALIASES.iter().find(|(alias, _)| *alias == compact).map(|(_, label)| *label);
    let mut labels = alias.into_iter().chain([name, &compact]);
    labels.find_map(|label| Encoding::for_label(label.as_bytes())).filter(|encoding| encoding.is_ascii_compatible())
}

/// Some East Asian words are also valid UTF-8. For example, 学校 in GBK reads as ѧУ.
fn is_utf_8_by_chance(text: &str, declared: &'static Encoding) -> bool {
    !declared.is_single_byte() && !text.is_ascii() && text.chars().all(|character| character < FIRST_OF_THREE_BYTES)
}

fn guess(bytes: &[u8]) -> &'static Encoding {
    let mut detector = chardetng::EncodingDetector::new();
    detector.feed(bytes, true);
    // A short comment fits many encodings. The hint prefers Windows-1252 or GBK among them.
    let country = if looks_western(bytes) { b"fr" } else { b"cn" };
    detector.guess(Some(country), false)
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
