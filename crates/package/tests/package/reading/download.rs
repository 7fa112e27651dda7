//! A downloaded version that was edited. `read_both` checks that an unedited one uploads to the same version.

use rawzip::ZipArchive;
use serde_json::json;

use super::properties::{content, downloaded};
use super::{assert_refused, jury_source, read_with};

const FILES: &str = include_str!("../../../../../fuzz/corpus/package/download");

#[test]
fn edited_files_and_options_count() {
    let package = read_with(FILES, json!({"time_limit_ms": 1000}));
    assert_eq!(jury_source(&package), "edited\n");
    assert_eq!((package.definition.limits.time_ms, package.definition.time_percent["java"]), (1000, 250));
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

#[test]
fn the_test_data_is_not_compressed_again() {
    let numbers = Vec::from_iter((0..5_000u32).map(|number| (number * 7_919 % 10_007).to_string())).join(" ");
    let package = read_with(&format!("@1.in\n{numbers}\n@1.out\n1\n"), json!({}));
    let compressed = |zip: &[u8], name: &str| {
        let archive = ZipArchive::from_slice(zip).unwrap();
        let mut headers = archive.entries().map(Result::unwrap);
        let header = headers.find(|header| header.file_path().as_bytes() == name.as_bytes()).unwrap();
        archive.get_entry(header.wayfinder()).unwrap().data().to_vec()
    };
    let stored = content(&package, package.definition.data);
    assert_eq!(compressed(&downloaded(&package), "cases/1.in"), compressed(&stored, "1.in"));
}
