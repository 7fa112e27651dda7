//! Finds pasted characters that their author takes for a plain minus, space or line end, although programs don't.
//!
//! Real text has such typography too. So they only count in a file without any other characters beyond ASCII, or in a
//! line of numbers. The minus sign of a negative number and a lone CR count anywhere.

pub const MINUS_SIGN: char = '\u{2212}';

#[derive(Clone, Copy)]
pub struct Pasted {
    /// It starts at 1.
    pub line: usize,
    pub character: char,
}

/// Searches one text, part by part.
#[derive(Default)]
pub struct Search {
    ended_lines: usize,
    previous: char,
    /// The previous character is a dash at the start of a word.
    is_after_sign: bool,
    line: Line,
    certain: Option<Pasted>,
    first_suspect: Option<Pasted>,
    has_other_unicode: bool,
}

#[derive(Default)]
struct Line {
    first_suspect: Option<Pasted>,
    has_digits: bool,
    has_words: bool,
}

fn is_dash(character: char) -> bool {
    matches!(character, '\u{2010}'..='\u{2013}' | MINUS_SIGN | '\u{ff0d}')
}

/// Spaces, and characters that look like nothing.
fn is_blank(character: char) -> bool {
    matches!(character, '\u{a0}' | '\u{2002}'..='\u{200b}' | '\u{202f}' | '\u{2060}' | '\u{3000}' | '\u{feff}')
}

impl Search {
    pub fn feed(&mut self, text: &str) {
        // Most data is plain, and then only the first and the last line can continue anything.
        let lines = text.find('\n').zip(text.rfind('\n')).filter(|_| text.is_ascii() && !text.contains('\r'));
        let (first_end, last_end) = lines.unwrap_or_default();
        text[..first_end].chars().for_each(|character| self.take(character));
        if first_end < last_end {
            self.take('\n');
            self.ended_lines += text[first_end + 1..last_end].matches('\n').count();
        }
        text[last_end..].chars().for_each(|character| self.take(character));
    }

    pub fn finish(mut self) -> Option<Pasted> {
        self.end_line();
        self.certain.or(self.first_suspect.filter(|_| !self.has_other_unicode))
    }

    fn take(&mut self, character: char) {
        let previous = std::mem::replace(&mut self.previous, character);
        let line = self.ended_lines + 1;
        let is_negative = self.is_after_sign && character.is_ascii_digit();
        self.is_after_sign = is_dash(character) && !previous.is_alphanumeric();
        if (previous == '\r' && !matches!(character, '\r' | '\n')) || (is_negative && previous == MINUS_SIGN) {
            self.certain.get_or_insert(Pasted { line, character: previous });
        } else if is_negative {
            self.suspect(Pasted { line, character: previous });
        }
        match character {
            '\n' => self.end_line(),
            '0'..='9' => self.line.has_digits = true,
            _ if character.is_ascii() => self.line.has_words |= character.is_ascii_alphabetic(),
            _ if character == MINUS_SIGN || is_blank(character) => self.suspect(Pasted { line, character }),
            _ if is_dash(character) => {}
            _ => {
                self.line.has_words = true;
                self.has_other_unicode = true;
            }
        }
    }

    fn suspect(&mut self, pasted: Pasted) {
        self.first_suspect.get_or_insert(pasted);
        self.line.first_suspect.get_or_insert(pasted);
    }

    fn end_line(&mut self) {
        let Line { first_suspect, has_digits, has_words } = std::mem::take(&mut self.line);
        self.certain = self.certain.or(first_suspect.filter(|_| has_digits && !has_words));
        self.ended_lines += 1;
    }
}
