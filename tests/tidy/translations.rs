//! The dashboard's catalogues find a message by its wording, so a reworded one would silently stay English.

use std::collections::BTreeSet;

use proc_macro2::{TokenStream, TokenTree};
use syn::Lit;

use super::{PRODUCT, assert_none, files, sources};

/// What has no messages of the service.
const ELSEWHERE: [&str; 3] = ["crates/lab/", "crates/fake-controller/", "crates/dashboard/src/translations/"];

/// The string literals of Rust code, with `{}` for each placeholder.
fn literals(code: TokenStream) -> Vec<String> {
    let mut found = Vec::new();
    for (position, token) in code.into_iter().enumerate() {
        match token {
            // A documentation comment arrives as `#[doc = "text"]`.
            TokenTree::Ident(name) if position == 0 && name == "doc" => break,
            TokenTree::Group(group) => found.extend(literals(group.stream())),
            TokenTree::Literal(literal) => {
                if let Lit::Str(text) = Lit::new(literal) {
                    found.push(with_plain_placeholders(&text.value()));
                }
            }
            _ => {}
        }
    }
    found
}

pub fn with_plain_placeholders(text: &str) -> String {
    let parts = text.split('{').map(|part| part.split_once('}').map_or(part, |(_, after)| after));
    parts.collect::<Vec<_>>().join("{}")
}

/// Whether the whole text has the pattern's words, with anything for each `{}`.
fn fits(pattern: &str, text: &str) -> bool {
    let Some((start, rest)) = pattern.split_once("{}") else { return pattern == text };
    let (middle, end) = rest.rsplit_once("{}").unwrap_or(("", rest));
    let inner = text.strip_prefix(start).and_then(|text| text.strip_suffix(end));
    inner.and_then(|inner| middle.split("{}").try_fold(inner, |rest, part| Some(rest.split_once(part)?.1))).is_some()
}

#[test]
fn every_translated_message_is_still_worded_so() {
    let files_with_messages = sources(PRODUCT).into_iter().filter(|(path, _)| {
        !path.ends_with("/tests.rs")
            && !path.contains("/tests/")
            && !ELSEWHERE.iter().any(|place| path.starts_with(place))
    });
    let code: Vec<String> = files_with_messages
        .map(|(_, text)| text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().to_owned())
        .collect();
    let messages: BTreeSet<String> = code.iter().flat_map(|text| literals(text.parse().unwrap())).collect();
    let scripts = files("crates/dashboard/src/assets", "js");
    let (mut problems, mut count) = (Vec::new(), 0);
    for (path, text) in files("crates/dashboard/src/translations", "tsv") {
        for (original, _) in text.lines().filter_map(|line| line.split_once('\t')) {
            let pattern = with_plain_placeholders(original);
            // A sentence of advice may follow any cause, and a message may continue a list.
            let patterns = [&*pattern, pattern.trim_start_matches("{}. "), &format!("; {pattern}")];
            let is_message = messages.contains(&pattern)
                || messages.iter().any(|message| patterns.iter().any(|pattern| fits(pattern, message)));
            // The name of a field is no literal.
            let mut all_code = code.iter().chain(scripts.iter().map(|(_, text)| text));
            let is_field = !original.contains([' ', '.']) && all_code.any(|text| text.contains(original));
            if !is_message && !is_field && pattern.contains(char::is_alphabetic) {
                problems.push(format!(
                    "{path}: no message is worded {original:?}; change the line with its message, or delete it"
                ));
            }
            count += 1;
        }
    }
    assert!(count > 300, "only {count} lines were found");
    assert_none(&problems);
}

#[test]
fn a_changed_or_added_word_is_noticed() {
    let code = "/// \"no\"\nf('\"', \"must have \\\n    {max:?} \\\"bytes\\\"\")";
    assert_eq!(literals(code.parse().unwrap()), ["must have {} \"bytes\""]);
    assert!(fits("must have {} bytes", "must have {} bytes") && fits("{} of {} is {}", "one of two is long"));
    for reworded in ["must hold {} bytes", "must have {} bytes; shorten it", "it must have {} bytes"] {
        assert!(!fits("must have {} bytes", reworded), "{reworded}");
    }
}
