//! Makes control characters visible, so that foreign text can neither forge a line of output nor control a terminal.

use icu_properties::CodePointSetData;
use icu_properties::props::BidiControl;

/// The text on one line, with escapes such as `\n` and `\u{1b}`.
pub fn line(text: &str) -> String {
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

/// The same for text whose line feeds are our own.
pub fn lines(text: &str) -> String {
    text.split('\n').map(line).collect::<Vec<_>>().join("\n")
}
