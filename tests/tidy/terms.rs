//! Keeps retired words out of the source and the manual. Some survive in public names, such as metric labels. Those are
//! allowed directly after a quote or a backtick.

use super::pages::pages;
use super::{PRODUCT, assert_none, sources};

/// Each retired word or phrase, with the term to use.
const RETIRED: &[(&str, &str)] = &[
    ("aftermath", "follow-ups"),
    ("astray", "orphaned"),
    ("buried", "dead-lettered"),
    ("bury", "dead-letter"),
    ("cable", "TCP proxy"),
    ("crew", "actor start-up"),
    ("desk", "dispatcher state or page context"),
    ("door", "callback endpoint or state of the controller"),
    ("entrance", "sign-in"),
    ("hindrance", "blocked by"),
    ("in hand", "in flight"),
    ("knock", "probe"),
    ("pardon", "reinstate"),
    ("pen", "write slot"),
    ("sick", "unhealthy"),
    ("spilled", "buffered in Redis"),
    ("stranded", "orphaned"),
    ("suspicion", "stale-connection check"),
    ("tally", "totals"),
    ("whereabouts", "current status"),
];

/// Public names that the rule about quotes does not cover.
const PUBLIC: &[&str] =
    &["JudgeRelayAstray", "JudgeRelayJudgeSick", "JudgeRelayResultsSpilled", "schema(as = Whereabouts)"];

/// The retired terms in a line, also as plurals and as parts of identifiers.
fn retired_in(line: &str) -> Vec<(&'static str, &'static str)> {
    let line = PUBLIC.iter().fold(line.to_owned(), |line, name| line.replace(name, ""));
    let (mut words, mut previous) = (" ".to_owned(), ' ');
    for character in line.chars().chain([' ']) {
        if !character.is_alphabetic() || (character.is_uppercase() && previous.is_lowercase()) {
            words.push(' ');
        }
        // A quote stays attached to the next word, which then does not match.
        if character.is_alphabetic() || "\"'`".contains(character) {
            words.push(character.to_ascii_lowercase());
        }
        previous = character;
    }
    let is_used = |term| words.contains(&format!(" {term} ")) || words.contains(&format!(" {term}s "));
    RETIRED.iter().copied().filter(|(term, _)| is_used(*term)).collect()
}

#[test]
fn source_and_manual_use_no_retired_terms() {
    let mut problems = Vec::new();
    for (path, text) in sources(PRODUCT).into_iter().chain(pages()) {
        // One search of the whole file is much quicker than one for each line.
        if retired_in(&format!("{path}\n{text}")).is_empty() {
            continue;
        }
        // Line 0 is the path itself.
        for (number, line) in std::iter::once(path.as_str()).chain(text.lines()).enumerate() {
            for (old, new) in retired_in(line) {
                problems.push(format!("{path}:{number}: instead of {old:?}, write: {new}"));
            }
        }
    }
    assert_none(&problems);
}

#[test]
fn retired_terms_are_found_in_prose_and_identifiers_but_not_in_public_names() {
    for line in
        ["/// The door's state.", "struct CallbackDoor;", "self.in_hand", "TWO_PENS", "\"a cable\"", "src/desk.rs"]
    {
        assert_eq!(retired_in(line).len(), 1, "{line}");
    }
    for line in ["open, pending, applicable", "in handlers", "=> \"door\"", "`astray`", "JudgeRelayResultsSpilled"] {
        assert!(retired_in(line).is_empty(), "{line}");
    }
}
