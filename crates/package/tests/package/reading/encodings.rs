//! Files and names that aren't UTF-8.

use judge_relay_package::SourceText;
use serde_json::json;

use super::properties::files_of;
use super::{assert_warns, data, data_text, jury_source, read_both};

const PACKAGE: &[u8] = b"@problem.yaml\nvalidation: custom\n@data/secret/1.in\n@data/secret/1.ans\n\xe4\xe0\n";

fn declaring(name: &str, text: &[u8]) -> Vec<u8> {
    [format!("# -*- coding: {name} -*-\n").as_bytes(), text].concat()
}

fn text_of(bytes: &[u8], named: Option<&str>) -> Result<String, String> {
    let source = SourceText::decode("a.py", bytes, named.map(|name| name.parse().unwrap()));
    source.check().map(|source| source.text).map_err(|invalid| invalid.to_string())
}

fn rejection(files: &[u8], encoding: Option<&str>) -> String {
    read_both(&files_of(files), json!({ "encoding": encoding })).unwrap_err().to_string()
}

#[test]
fn a_declaration_beats_the_option() {
    for (name, bytes, text) in [
        ("cp1251", &b"\xe4\xe0"[..], "да"),
        ("koi8_r", b"\xc4\xc1", "да"),
        ("Latin-9-unix", b"\xa4", "€"),
        ("cp950", b"\xa6\x6e", "好"),
        ("932", b"\x88\xa4", "愛"),
    ] {
        for named in [None, Some("windows-1252")] {
            assert_eq!(text_of(&declaring(name, bytes), named).unwrap().as_bytes(), declaring(name, text.as_bytes()));
        }
    }
}

#[test]
fn an_unusable_declaration_needs_the_option() {
    for (name, expected) in [
        ("utf-8", "line 2 of a.py isn't valid UTF-8"),
        ("ascii", "line 2 of a.py isn't valid UTF-8"),
        ("utf-16", "line 2 of a.py isn't valid UTF-8"),
        ("mbcs", "a.py declares the encoding mbcs, which we can't read, and its line 2 isn't valid UTF-8"),
    ] {
        let bytes = declaring(name, b"print('\xc4\xe3\xba\xc3')");
        assert_eq!(text_of(&bytes, None).unwrap_err(), expected);
        assert!(text_of(&bytes, Some("gbk")).unwrap().ends_with("print('你好')"), "{name}");
    }
}

/// A hand-in's key and a problem's hash both follow from this text.
#[test]
fn a_file_that_was_saved_as_utf_8_stays_the_same() {
    for (name, text) in [("gbk", "你好\r\n"), ("latin-1", "Größe\r\n"), ("unknown", "é\r\n")] {
        let bytes = declaring(name, text.as_bytes());
        assert_eq!(text_of(&bytes, Some("big5")).unwrap().as_bytes(), bytes, "{name}");
    }
}

#[test]
fn only_a_comment_may_have_stray_bytes() {
    let with = |rest: &[u8]| [PACKAGE, b"@output_validators/v.cc\n// \xe4\xe0\n", rest].concat();
    let package = read_both(&files_of(&with(b"auto a = \"\xc3\xa9\";\n")), json!({})).unwrap();
    assert!(jury_source(&package).contains("\"é\""));

    let in_string = with(b"auto a = \"\xe4\xe0\";\n");
    let message = rejection(&in_string, None);
    assert!(message.starts_with("line 2 of output_validators/v.cc isn't") && message.ends_with("option encoding"));
    let package = read_both(&files_of(&in_string), json!({"encoding": "cp1251"})).unwrap();
    assert!(jury_source(&package).contains("\"да\""));
    assert_eq!(data(&package)[1].1, b"\xe4\xe0\n", "a package's cases stay as they are");

    let settings = |line: &[u8]| [b"@data/secret/1.in\n@data/secret/1.ans\n@problem.yaml\n", line].concat();
    read_both(&files_of(&settings(b"name: Size # Gr\xf6\xdfe\n")), json!({})).unwrap();
    assert!(rejection(&settings(b"name: Gr\xf6\xdfe\n"), None).starts_with("line 1 of problem.yaml"));
}

#[test]
fn a_solution_that_needs_the_option_is_skipped() {
    let files = b"@1.in\n@1.out\n@submissions/accepted/a.py\n# \xe9\n@submissions/accepted/b.py\nprint('\xe9')\n";
    let package = read_both(&files_of(files), json!({})).unwrap();
    assert_eq!(package.definition.solutions.len(), 1);
    assert_warns(&package, "skipped: line 1 of submissions/accepted/b.py");
}

#[test]
fn the_text_of_pairs_is_converted() {
    let files = b"@1.in\n\xc3\xa9\n@1.out\n1\r\n\xe4\xe0\n";
    let package = read_both(&files_of(files), json!({"encoding": "cp1251"})).unwrap();
    assert_eq!(data_text(&package), "@1.in\né\n@1.out\n1\nда\n");
    assert!(rejection(files, None).starts_with("line 2 of the answer 1.out isn't valid UTF-8"));
    assert!(rejection(b"@1.in\n@1.out\n1\n\xff\n", Some("big5")).starts_with("line 2 of 1.out isn't valid Big5"));
    assert!(rejection(b"@1.in\n@1.out\n\xff\xfe\0\0\n\0\0\0", None).starts_with("line 1 of the answer"));
}

#[test]
fn names_are_read_together_in_the_code_page_of_dos() {
    for (files, encoding, cases) in [
        (&b"@\x9d.in\n@\x9d.out\n"[..], "windows-1250", &["Ł"][..]),
        (b"@\x9d.in\n@\x9d.out\n", "windows-1252", &["Ø"]),
        // The first of these names is valid UTF-8 too.
        (b"@\xd1\xa7.in\n@\xd1\xa7.out\n@\xb2\xe2.in\n@\xb2\xe2.out\n", "gbk", &["学", "测"]),
    ] {
        assert_eq!(read_both(&files_of(files), json!({ "encoding": encoding })).unwrap().definition.cases, cases);
        assert!(rejection(files, None).ends_with("option encoding"));
    }
    read_both(&files_of(b"@\xb2\xe2/1.in\n@\xb2\xe2/1.out\n@\xb2\xe2/\xca\xd4.pdf\n"), json!({})).unwrap();
}
