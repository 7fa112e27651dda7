//! Splits a source in C, C++ or Java into tokens. It accepts any text; the compiler reports the errors.

use std::ops::Range;

const TEXT_BLOCK: &str = "\"\"\"";

pub fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// Words and single signs, without comments and literals.
pub fn tokens(source: &str) -> Vec<&str> {
    places(source).into_iter().map(|place| &source[place]).collect()
}

/// Where each of the [`tokens`] is in the source.
pub fn places(source: &str) -> Vec<Range<usize>> {
    let mut places = Vec::new();
    let mut rest = source.trim_start_matches('\u{feff}').trim_start();
    while let Some(first) = rest.chars().next() {
        if let Some(comment) = rest.strip_prefix("//") {
            rest = comment.split_once(['\n', '\r']).map_or("", |(_, after)| after);
        } else if let Some(comment) = rest.strip_prefix("/*") {
            rest = comment.split_once("*/").map_or("", |(_, after)| after);
        } else if let Some(raw_string) = rest.strip_prefix("R\"") {
            rest = after_raw_string(raw_string).unwrap_or_default();
        } else if let Some(quote) = [TEXT_BLOCK, "\"", "'"].into_iter().find(|quote| rest.starts_with(*quote)) {
            rest = after_literal(&rest[quote.len()..], quote);
        } else {
            // C++ has numbers such as 1'000.
            let is_in_token = |character| is_in_word(character) || (character == '\'' && first.is_ascii_digit());
            let word_bytes = rest.find(|character| !is_in_token(character)).unwrap_or(rest.len());
            let start = source.len() - rest.len();
            let end = start + word_bytes.max(first.len_utf8());
            places.push(start..end);
            rest = &source[end..];
        }
        rest = rest.trim_start();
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
