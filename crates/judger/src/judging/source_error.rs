//! Recognizes the errors of javac that only the source can cause.
//!
//! A failed compilation is normally confirmed by compiling a known good program, which costs more in Java than judging
//! a correct submission. That test would pass on any JDK that can report one of these errors. Messages that a damaged
//! host can cause, such as "cannot access" and "error while writing", aren't listed.
//!
//! After one of these errors, the judger only checks for a full disk, unless the languages file changes Java.

use std::sync::LazyLock;

use regex_lite::Regex;

const MISTAKES: [&str; 12] = [
    r".* expected$",
    "illegal (start|character)",
    "reached end of file while parsing",
    "not a statement",
    "unclosed ",
    "cannot find symbol",
    "incompatible types",
    "bad operand type",
    "missing return statement",
    "unreported exception",
    r"variable \S+ (is already defined|might not have been initialized)",
    r"non-static \S+ \S+ cannot be referenced",
];

static FIRST_LINE: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(&format!(r"^\S+\.java:\d+: error: (?:{})", MISTAKES.join("|"))).ok());

/// Only the first line counts, because later errors often follow from the first, and other lines quote the source.
pub fn is_reported(message: &str) -> bool {
    message.lines().next().zip(FIRST_LINE.as_ref()).is_some_and(|(line, pattern)| pattern.is_match(line))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_mistake_in_the_source_counts() {
        for (message, expected) in [
            ("Main.java:1: error: ';' expected\n  int a\n       ^\n1 error\n", true),
            ("shop/Cart.java:20: error: cannot find symbol\n", true),
            ("Main.java:3: error: variable sum might not have been initialized\n", true),
            ("Main.java:1: error: error while writing Main: No space left on device\n", false),
            ("Main.java:1: error: cannot access List\nMain.java:2: error: cannot find symbol\n", false),
            ("Fatal Error: Unable to find package java.lang in classpath or bootclasspath\n", false),
            ("sh: 5: javac: not found\n", false),
            ("src.cpp:1:9: error: ';' expected\n", false),
            ("", false),
        ] {
            assert_eq!(is_reported(message), expected, "{message}");
        }
    }
}
