//! Makes control characters visible, so that foreign text can neither forge a line of output nor control a terminal.

use icu_properties::CodePointSetData;
use icu_properties::props::{BidiControl, DefaultIgnorableCodePoint};

/// The text on one line, with escapes such as `\n` and `\u{1b}`.
pub fn line(text: &str) -> String {
    if is_plain(text) {
        return text.to_owned();
    }
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        let is_separator = matches!(character, '\u{2028}' | '\u{2029}');
        if character.is_control() || is_separator || CodePointSetData::new::<BidiControl>().contains(character) {
            shown.extend(character.escape_default());
        } else {
            shown.push(character);
        }
    }
    shown
}

/// Whether the text is all printable ASCII, so that each byte is shown as it is, in one column.
pub(crate) fn is_plain(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Like [`line()`], for text whose line feeds are our own. It keeps tabs, which indent quoted source code.
pub fn lines(text: &str) -> String {
    let with_tabs = |text: &str| text.split('\t').map(line).collect::<Vec<_>>().join("\t");
    text.split('\n').map(with_tabs).collect::<Vec<_>>().join("\n")
}

/// Whether a character leaves no ink: white space, control characters, joiners and the like.
pub fn is_invisible(character: char) -> bool {
    character.is_whitespace()
        || character.is_control()
        || CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(character)
}

/// Error messages are truncated to this many characters.
const TEXT_MAX: usize = 500;

/// Makes an error message safe for a widely read table: no credentials in URLs, nothing that jsonb refuses, limited length.
pub fn sanitised(text: &str) -> String {
    let mut parts = text.split("://");
    let mut sanitised = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find(|character: char| character.is_whitespace() || "/\"'".contains(character));
        let authority = &part[..end.unwrap_or(part.len())];
        let rest = authority.rfind('@').map_or(part, |at| &part[at..]);
        sanitised.push_str("://");
        sanitised.push_str(rest);
    }
    sanitised.chars().map(|character| if character.is_control() { ' ' } else { character }).take(TEXT_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_messages_are_redacted_and_truncated() {
        let text = "no connection to postgres://judge:pass@word@db/x, nor redis://:secret@redis:6379/0\u{0}";
        assert_eq!(sanitised(text), "no connection to postgres://@db/x, nor redis://@redis:6379/0 ");
        assert_eq!(sanitised("plain, user@host"), "plain, user@host");
        assert_eq!(sanitised(&"ä".repeat(9_999)).chars().count(), TEXT_MAX);
    }
}
