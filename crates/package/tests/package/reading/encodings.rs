//! Python and Ruby sources that declare their encoding.

use judge_relay_package::{decode_source, decode_unless_utf_8};

fn source(name: &str, text: &[u8]) -> Vec<u8> {
    [format!("# -*- coding: {name} -*-\n").as_bytes(), text].concat()
}

#[test]
fn the_declaration_beats_a_guess() {
    for (name, bytes, text) in [
        ("cp1251", &b"\xe4\xe0"[..], "да"),
        ("koi8_r", b"\xc4\xc1", "да"),
        ("iso8859_2", b"\xb3", "ł"),
        ("latin-1", b"\xe4\xf6", "äö"),
        ("Latin-9-unix", b"\xa4", "€"),
        ("cp950", b"\xa6\x6e", "好"),
        ("euc_kr", b"\xbf\xb9", "예"),
        ("Shift_JIS", b"\x88\xa4", "愛"),
        // These bytes are valid UTF-8 too.
        ("gbk", b"\xd1\xa7\xd0\xa3", "学校"),
    ] {
        let expected = source(name, text.as_bytes());
        assert_eq!(decode_source(&source(name, bytes)).as_bytes(), expected, "{name}");
        assert_eq!(decode_unless_utf_8(source(name, bytes)).as_bytes(), expected, "{name}");
    }
}

#[test]
fn an_impossible_declaration_is_ignored() {
    for name in ["utf-8", "ascii", "utf-16", "unknown"] {
        assert!(decode_source(&source(name, b"print('\xc4\xe3\xba\xc3')")).ends_with("print('你好')"), "{name}");
    }
}

/// A hand-in's key and a problem's hash both follow from this text.
#[test]
fn a_file_that_was_saved_as_utf_8_stays_the_same() {
    for (name, text) in [("gbk", "你好\r\n"), ("latin-1", "Größe\r\n"), ("gbk", "ASCII\r\n")] {
        let bytes = source(name, text.as_bytes());
        assert_eq!(decode_unless_utf_8(bytes.clone()).as_bytes(), bytes, "{name}");
    }
}
