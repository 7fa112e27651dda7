//! The comment in which a Python or Ruby source names its encoding, such as `# -*- coding: gbk -*-`.
//!
//! We store and send every source as UTF-8, so that name is stale by the time the program runs. It's corrected just
//! before then, which leaves stored texts and their hashes alone.

use std::ops::Range;

const KEYWORD: &[u8] = b"coding";
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();
/// Ruby's names for taking each byte as it is, which works for any text.
const BINARY: [&str; 2] = ["ascii-8bit", "binary"];
/// Python's names for the code page of the computer that it runs on. It doesn't know them on Linux.
const ONLY_ON_WINDOWS: [&str; 4] = ["ansi", "dbcs", "mbcs", "oem"];
/// Emacs appends the kind of line ending to the name.
const LINE_ENDINGS: [&str; 3] = ["-dos", "-mac", "-unix"];

/// Whether the interpreter obeys such a declaration in a file with this extension.
pub fn applies_to(extension: &str) -> bool {
    matches!(extension, "py" | "rb")
}

/// The name of the encoding that a source declares, in lower case.
pub fn name(bytes: &[u8]) -> Option<String> {
    let place = places(bytes).into_iter().next()?;
    let name = String::from_utf8_lossy(&bytes[place]).to_ascii_lowercase();
    Some(LINE_ENDINGS.iter().find_map(|ending| name.strip_suffix(ending)).unwrap_or(&name).to_owned())
}

/// The source with UTF-8 as its declared encoding, or `None` if it needs no change. Line numbers stay the same.
pub fn corrected(source: &str) -> Option<String> {
    // ASCII reads the same either way, unless it's really a 7-bit encoding such as ISO-2022-JP.
    let is_only_for_windows = |name: String| ONLY_ON_WINDOWS.contains(&name.as_str());
    if source.is_ascii() && !name(source.as_bytes()).is_some_and(is_only_for_windows) {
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
    fn a_name_that_only_windows_knows_is_corrected_even_in_ascii() {
        assert_eq!(corrected("# coding: mbcs\nprint(1)").unwrap(), "# coding: utf-8\nprint(1)");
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
