//! Recognizes the errors that gcc reports for a correct C++14 program under a later standard.

use std::sync::LazyLock;

use regex_lite::Regex;

const ERRORS: [&str; 4] = [
    // After `using namespace std`, a global name such as `size` collides with one that C++17 added.
    r".* is ambiguous",
    // For such a name in `vector<data>`, only the quoted line sets the error apart from a missing `>`.
    r"template argument \d+ is invalid\n.*\b(any|apply|byte|data|empty|reduce|sample|size|variant|visit)\b",
    r".*comparison object must be invocable as const",
    // Removed features, such as `throw(int)` and `++` on a bool.
    r".*C\+\+17",
];

static PATTERN: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(&format!(": error: ({})", ERRORS.join("|"))).ok());

pub fn may_help(message: &str) -> bool {
    PATTERN.as_ref().is_some_and(|pattern| pattern.is_match(message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_some_errors_call_for_cpp14() {
        for (error, is_sign) in [
            ("error: reference to 'size' is ambiguous", true),
            ("error: call of overloaded 'lcm(int, int)' is ambiguous", true),
            ("error: template argument 1 is invalid\n    4 | vector<data> all;", true),
            ("error: static assertion failed: comparison object must be invocable as const", true),
            ("error: ISO C++17 does not allow dynamic exception specifications", true),
            ("error: use of an operand of type 'bool' in 'operator++' is forbidden in C++17", true),
            ("error: template argument 1 is invalid\n    4 | vector<int all;", false),
            ("error: expected ';' before 'size'\n    4 | int size // C++17 is ambiguous", false),
            ("warning: ISO C++17 does not allow 'register' storage class specifier [-Wregister]", false),
        ] {
            assert_eq!(may_help(&format!("src.cpp:4:1: {error}\n")), is_sign, "{error}");
        }
    }
}
