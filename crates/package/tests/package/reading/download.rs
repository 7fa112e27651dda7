//! A downloaded version that was edited. `read_both` checks that an unedited one uploads to the same version.

use serde_json::json;

use super::{assert_refused, jury_source, read_with};

const FILES: &str = include_str!("../../../../../fuzz/corpus/package/download");

#[test]
fn edited_files_and_options_count() {
    let package = read_with(FILES, json!({"time_limit_ms": 1000}));
    assert_eq!(jury_source(&package), "edited\n");
    assert_eq!(package.definition.time_ms("java"), 2500);
}

#[test]
fn edited_settings_are_checked() {
    for (from, to, expected) in [
        ("700", "70000", "time_ms"),
        ("\"cases\": [0]", "\"cases\": [0, 1]", "only cases that exist"),
        ("\"small\"", "\"small\", \"new\"", "the case new is in no group"),
        ("@checker.py", "@cases/2.in\n@checker.py", "lacks cases/2.in"),
        ("@checker.py", "@other.py", "checker.py cannot be read"),
        ("policy", "police", "unknown field"),
    ] {
        assert_refused(&FILES.replace(from, to), json!({}), expected);
    }
}
