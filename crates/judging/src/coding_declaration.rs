//! The comment in which a Python or Ruby source names its encoding, such as `# -*- coding: gbk -*-`.
//!
//! We store and send every source as UTF-8, so that name is stale by the time the program runs. It's corrected just
//! before then, which leaves stored texts and their hashes alone.

use std::ops::Range;

use encoding_rs::Encoding;

const KEYWORD: &[u8] = b"coding";
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();
/// Ruby's names for taking each byte as it is, which works for any text.
const BINARY: [&str; 2] = ["ascii-8bit", "binary"];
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
const LAST_OF_LATIN_1: char = '\u{ff}';

/// Whether the interpreter obeys such a declaration in a file with this extension.
pub fn applies_to(extension: &str) -> bool {
    matches!(extension, "py" | "rb")
}

/// The encoding that a Python or Ruby source declares, if its bytes are valid in it.
pub fn encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    let mut names = places(bytes).into_iter().filter_map(|place| str::from_utf8(&bytes[place]).ok());
    let encoding = names.find_map(named)?;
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
pub fn may_be_utf_8_by_chance(text: &str, declared: &'static Encoding) -> bool {
    !declared.is_single_byte() && !text.is_ascii() && text.chars().all(|character| character < FIRST_OF_THREE_BYTES)
}

/// Earlier releases stored a file unconverted if it was UTF-8 by chance. Converted text fits its declared encoding,
/// whereas such a file usually doesn't. Latin-1 letters prove nothing, since people type them under any declaration.
fn was_never_converted(source: &str) -> bool {
    let Some(declared) = encoding(source.as_bytes()) else { return false };
    let beyond_latin_1: String = source.chars().filter(|character| *character > LAST_OF_LATIN_1).collect();
    let (_, _, has_foreign_characters) = declared.encode(&beyond_latin_1);
    may_be_utf_8_by_chance(source, declared) && has_foreign_characters
}

/// The source with UTF-8 as its declared encoding, or `None` if it needs no change. Line numbers stay the same.
pub fn corrected(source: &str) -> Option<String> {
    // ASCII reads the same either way, unless it's really a 7-bit encoding such as ISO-2022-JP.
    if source.is_ascii() || was_never_converted(source) {
        return None;
    }
    let mut text = String::new();
    let mut copied = 0;
    for place in places(source.as_bytes()) {
        let name = source[place.clone()].to_ascii_lowercase();
        if name != "utf-8" && !BINARY.contains(&name.as_str()) {
            text += &source[copied..place.start];
            text += "utf-8";
            copied = place.end;
        }
    }
    (copied > 0).then(|| text + &source[copied..])
}

/// Where the declared names are. This accepts both Python's and Ruby's syntax.
fn places(source: &[u8]) -> Vec<Range<usize>> {
    let mut places = Vec::new();
    for line in leading_comments(source) {
        let mut position = line.start;
        while position < line.end {
            let found = name_after_keyword(&source[..line.end], position);
            position = found.as_ref().map_or(position + 1, |place| place.end);
            places.extend(found);
        }
    }
    places
}

/// The first two lines, as far as they're comments or blank.
fn leading_comments(source: &[u8]) -> Vec<Range<usize>> {
    let mut lines = Vec::new();
    let mut start = if source.starts_with(BYTE_ORDER_MARK) { BYTE_ORDER_MARK.len() } else { 0 };
    while lines.len() < 2 && start < source.len() {
        let end = skip(source, start, |byte| !b"\r\n".contains(byte));
        if source[start..end].trim_ascii_start().first().is_some_and(|first| *first != b'#') {
            break;
        }
        lines.push(start..end);
        start = end + if source[end..].starts_with(b"\r\n") { 2 } else { 1 };
    }
    lines
}

/// The place of `NAME`, if `coding: NAME` or `coding=NAME` starts at this position.
fn name_after_keyword(text: &[u8], position: usize) -> Option<Range<usize>> {
    text.get(position..position + KEYWORD.len()).filter(|word| word.eq_ignore_ascii_case(KEYWORD))?;
    let separator = skip(text, position + KEYWORD.len(), u8::is_ascii_whitespace);
    text.get(separator).filter(|byte| b":=".contains(byte))?;
    let start = skip(text, separator + 1, u8::is_ascii_whitespace);
    let end = skip(text, start, |byte| byte.is_ascii_alphanumeric() || b"-_.".contains(byte));
    (start < end).then_some(start..end)
}

fn skip(text: &[u8], start: usize, is_skipped: impl Fn(&u8) -> bool) -> usize {
    start + text[start..].iter().take_while(|byte| is_skipped(byte)).count()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_stale_name_becomes_utf_8() {
        for start in [
            "# coding=gbk\n",
            "#coding:gbk\r",
            "\u{feff}# -*- coding: gbk -*-\n",
            "#!/usr/bin/python3\r\n# vim: set fileencoding=gbk :\r\n",
            "\n  # Encoding : gbk\n",
            "# 作业 coding: gbk\n# coding=gbk\n",
        ] {
            let source = format!("{start}print('好')");
            assert_eq!(corrected(&source), Some(source.replace("gbk", "utf-8")), "{source:?}");
        }
    }

    #[test]
    fn other_sources_stay_as_they_are() {
        for source in [
            "# coding=gbk\nprint('ASCII')",
            "# coding: UTF-8\nprint('好')",
            "# encoding: ASCII-8BIT\nputs '好'",
            "\n\n# coding=gbk\nprint('好')",
            "open('好', encoding=gbk)",
            "text = \"\"\"好\n# coding=gbk\n\"\"\"",
            "# coding:\ngbk = '好'",
        ] {
            assert_eq!(corrected(source), None, "{source:?}");
        }
    }

    #[test]
    fn a_file_that_was_never_converted_keeps_its_declaration() {
        // These are the bytes of 学校 in GBK.
        assert_eq!(corrected("# coding=gbk\nprint('ѧУ')"), None);
        for text in ["30°", "Привет", "α × β", "Größe", "ѧ 好"] {
            assert!(corrected(&format!("# coding=gbk\nprint('{text}')")).is_some(), "{text}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn one_correction_is_enough(source in "(#|coding|[:= \r\n]|gbk|好|\u{feff}){0,16}") {
            let text = corrected(&source).unwrap_or_else(|| source.clone());
            prop_assert_eq!(corrected(&text), None);
            prop_assert_eq!(text.lines().count(), source.lines().count());
        }
    }
}
