//! Signs that a text is not the test data that its author meant. They only give warnings: odd bytes can be the task.

use std::collections::BTreeMap;

use crate::pasted::MINUS_SIGN;
use crate::some_of;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Oddity {
    LoneReturn,
    /// A character that looks like one of ASCII, or like nothing.
    LookAlike(char),
}

impl Oddity {
    fn warning(self, files: &str) -> String {
        match self {
            Oddity::LoneReturn => format!(
                "these files have CR without LF, which few programs take for a line end: {files}; save them with LF, \
                 or confirm them with the option keep_bytes"
            ),
            Oddity::LookAlike(character) => format!(
                "these files have the character U+{:04X}, which programs do not take for the ASCII that it \
                 resembles: {files}; retype it, or confirm it with the option keep_bytes",
                u32::from(character)
            ),
        }
    }
}

/// Dashes, spaces, invisible characters, quotes, ligatures and wide digits, as PDFs and word processors have them.
fn is_look_alike(character: char) -> bool {
    matches!(
        character,
        '\u{a0}' | '\u{ad}' | '\u{2002}'..='\u{2015}' | '\u{2018}' | '\u{2019}' | '\u{201c}' | '\u{201d}' | '\u{2028}'
            | '\u{202f}' | '\u{2060}' | MINUS_SIGN | '\u{3000}' | '\u{fb00}'..='\u{fb04}' | '\u{feff}'
            | '\u{ff0d}'..='\u{ff19}'
    )
}

/// Searches one text, part by part.
#[derive(Default)]
pub struct Search {
    ends_with_return: bool,
    has_lone_return: bool,
    look_alike: Option<char>,
    /// In a text with other characters beyond ASCII, typography is probably meant.
    has_other_unicode: bool,
}

impl Search {
    pub fn feed(&mut self, text: &str) {
        if !self.ends_with_return && text.is_ascii() && !text.contains('\r') {
            return;
        }
        for character in text.chars() {
            self.has_lone_return |= self.ends_with_return && !matches!(character, '\r' | '\n');
            self.ends_with_return = character == '\r';
            if !is_look_alike(character) {
                self.has_other_unicode |= !character.is_ascii();
            } else if self.look_alike.is_none() || character == MINUS_SIGN {
                self.look_alike = Some(character);
            }
        }
    }

    pub fn finish(self) -> impl Iterator<Item = Oddity> {
        let look_alike = self.look_alike.filter(|character| *character == MINUS_SIGN || !self.has_other_unicode);
        let lone_return = self.has_lone_return.then_some(Oddity::LoneReturn);
        [lone_return, look_alike.map(Oddity::LookAlike)].into_iter().flatten()
    }
}

/// The files with each oddity.
#[derive(Default)]
pub struct Oddities(BTreeMap<Oddity, Vec<String>>);

impl Oddities {
    pub fn add(&mut self, path: &str, found: impl IntoIterator<Item = Oddity>) {
        for oddity in found {
            self.0.entry(oddity).or_default().push(path.to_owned());
        }
    }

    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(oddity, paths)| oddity.warning(&some_of(paths.iter().map(String::as_str))))
    }
}
