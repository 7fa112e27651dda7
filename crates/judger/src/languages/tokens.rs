//! Splits a source in C, C++, Java or Python into tokens. It accepts any text; the compiler reports the errors.

use std::ops::Range;

const TEXT_BLOCK: &str = "\"\"\"";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Syntax {
    /// Also C++ and Java.
    C,
    Python,
}

pub fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// The words and single signs of [`Syntax::C`], without comments and literals.
pub fn tokens(source: &str) -> Vec<&str> {
    places(source).into_iter().map(|place| &source[place]).collect()
}

/// Where each of the [`tokens`] is in the source.
pub fn places(source: &str) -> Vec<Range<usize>> {
    let mut places = scan(source, Syntax::C);
    places.retain(|place| !is_literal(&source[place.clone()]));
    places
}

/// The [`tokens`], and the literals with their quotes. In Python, the end of a line is a token too.
pub fn tokens_and_literals(source: &str, syntax: Syntax) -> Vec<&str> {
    scan(source, syntax).into_iter().map(|place| &source[place]).collect()
}

pub fn is_literal(token: &str) -> bool {
    token.starts_with(['"', '\'']) || token.starts_with("R\"")
}

fn scan(source: &str, syntax: Syntax) -> Vec<Range<usize>> {
    let is_c = syntax == Syntax::C;
    let is_blank = |character: char| character.is_whitespace() && (is_c || character != '\n');
    let line_comment = if is_c { "//" } else { "#" };
    let quotes: &[&str] = if is_c { &[TEXT_BLOCK, "\"", "'"] } else { &[TEXT_BLOCK, "'''", "\"", "'"] };
    let mut places = Vec::new();
    let mut rest = source.trim_start_matches('\u{feff}').trim_start();
    while let Some(first) = rest.chars().next() {
        let start = source.len() - rest.len();
        if rest.starts_with(line_comment) {
            rest = &rest[rest.find(['\n', '\r']).unwrap_or(rest.len())..];
        } else if is_c && let Some(comment) = rest.strip_prefix("/*") {
            rest = comment.split_once("*/").map_or("", |(_, after)| after);
        } else {
            rest = if is_c && let Some(raw_string) = rest.strip_prefix("R\"") {
                after_raw_string(raw_string).unwrap_or_default()
            } else if let Some(quote) = quotes.iter().find(|quote| rest.starts_with(**quote)) {
                after_literal(&rest[quote.len()..], quote)
            } else {
                // C++ has numbers such as 1'000.
                let may_have_quote = is_c && first.is_ascii_digit();
                let is_in_token = |character| is_in_word(character) || (character == '\'' && may_have_quote);
                let word_bytes = rest.find(|character| !is_in_token(character)).unwrap_or(rest.len());
                &rest[word_bytes.max(first.len_utf8())..]
            };
            places.push(start..source.len() - rest.len());
        }
        rest = rest.trim_start_matches(is_blank);
    }
    places
}

/// `text` begins after the opening quote.
fn after_literal<'a>(text: &'a str, quote: &str) -> &'a str {
    let mut characters = text.chars();
    loop {
        if let Some(after) = characters.as_str().strip_prefix(quote) {
            return after;
        }
        match characters.next() {
            Some('\\') => _ = characters.next(),
            // The lines after `#if 0` may be prose with an apostrophe.
            Some('\n') if quote == "'" => return characters.as_str(),
            Some(_) => {}
            None => return "",
        }
    }
}

/// `text` begins after the opening quote.
fn after_raw_string(text: &str) -> Option<&str> {
    let (delimiter, content) = text.split_once('(')?;
    Some(content.split_once(&format!("){delimiter}\""))?.1)
}
