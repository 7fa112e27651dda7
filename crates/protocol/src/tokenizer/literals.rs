//! Finds the end of a literal. One that lacks its end takes the rest of its line or source, so no text is read twice.

use super::LINE_ENDS;

pub const TEXT_BLOCKS: [&str; 2] = ["\"\"\"", "'''"];
/// In JavaScript, a `/` after one of these tokens begins a regular expression. Anywhere else, it is taken to divide.
const BEFORE_PATTERN: [&str; 14] = ["", "(", "[", "{", ",", ";", ":", "=", ">", "!", "&", "|", "?", "return"];

pub struct Literal<'a> {
    pub content: &'a str,
    /// The rest of the source.
    pub after: &'a str,
}

/// The literal with which the text begins. `previous` is the token before it.
pub fn read<'a>(language: &str, previous: &str, text: &'a str) -> Option<Literal<'a>> {
    let (quote, inside) = text.split_at_checked(1)?;
    let is_text_block = || TEXT_BLOCKS.iter().any(|quotes| text.starts_with(quotes));
    Some(match (quote, language) {
        ("\"" | "'", "java" | "pypy" | "python") if is_text_block() => escaped(&text[3..], &text[..3], &[]),
        ("\"", "csharp" | "kotlin") if is_text_block() => raw(&text[3..], &text[..3]),
        ("\"", "c" | "cpp") if matches!(previous, "R" | "LR" | "uR" | "UR" | "u8R") => raw_in_cpp(inside),
        ("\"", "csharp") if previous == "@" => raw(inside, quote),
        ("`", "go") | ("'", "pascal") => raw(inside, quote),
        ("\"", "rust") if previous == "#" => raw(inside, "\"#"),
        ("\"", "rust") => escaped(inside, quote, &[]),
        // This quote begins a lifetime.
        ("'", "rust") if !inside.starts_with('\\') && inside.chars().nth(1) != Some('\'') => return None,
        ("`", "javascript") => template(inside),
        ("/", "javascript") if BEFORE_PATTERN.contains(&previous) => {
            Literal { content: "", ..escaped(inside, quote, &LINE_ENDS) }
        }
        // The lines after `#if 0` may be prose with an apostrophe.
        ("\"" | "'", _) => escaped(inside, quote, &LINE_ENDS),
        _ => return None,
    })
}

/// `text` begins after the opening quote, here and below.
fn raw<'a>(text: &'a str, end: &str) -> Literal<'a> {
    let (content, after) = text.split_once(end).unwrap_or((text, ""));
    Literal { content, after }
}

/// `R` may also be a macro before an ordinary string.
fn raw_in_cpp(text: &str) -> Literal<'_> {
    match text.find(['(', '"', ' ', '\\', '\n']).filter(|at| text[*at..].starts_with('(')) {
        Some(at) => raw(&text[at + 1..], &format!("){}\"", &text[..at])),
        None => escaped(text, "\"", &LINE_ENDS),
    }
}

/// The literal also ends before one of `stops`.
fn escaped<'a>(text: &'a str, end: &str, stops: &[char]) -> Literal<'a> {
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        let (content, rest) = text.split_at(at);
        if let Some(after) = rest.strip_prefix(end).or(stops.contains(&character).then_some(rest)) {
            return Literal { content, after };
        }
        if character == '\\' {
            characters.nth(usize::from(rest.starts_with("\\\r\n")));
        }
    }
    Literal { content: text, after: "" }
}

/// A template may have further templates within `${…}`.
fn template(text: &str) -> Literal<'_> {
    // The depth is odd in the text of a template, and even in its code.
    let mut depth = 1_usize;
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        let is_in_text = depth % 2 == 1;
        match (character, is_in_text) {
            ('\\', _) => _ = characters.next(),
            ('`', true) if depth == 1 => return Literal { content: &text[..at], after: &text[at + 1..] },
            ('`', true) | ('}', false) => depth -= 1,
            ('`', false) => depth += 1,
            ('$', true) if text[at..].starts_with("${") => depth += 1,
            _ => {}
        }
    }
    Literal { content: text, after: "" }
}
