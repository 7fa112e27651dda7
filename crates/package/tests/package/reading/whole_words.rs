//! Which checkers and interactors of the convention heng are judged by whole words.

use judge_relay_judging::problem::FileHash;
use judge_relay_package::Package;
use serde_json::{Value, json};

use super::{read_after, read_for_heng, read_with};

const FILES: &str = "@1.in\n1\n@1.out\n2\n@c.py\nprint('ok')\n@talk.py\nexit('ok')\n";
const DOWNLOAD: &str = include_str!("../../../../../fuzz/corpus/package/download");

fn both_programs() -> Value {
    json!({"checker": "c.py", "interactor": "talk.py"})
}

fn whole_words(package: &Package) -> Vec<bool> {
    package.definition.jury_programs().map(|(_, jury)| jury.whole_words).collect()
}

#[test]
fn a_new_upload_gets_them_unless_heng_controller_judges() {
    assert_eq!(whole_words(&read_with(FILES, both_programs())), [true, true]);
    assert_eq!(whole_words(&read_for_heng(FILES, both_programs())), [false, false]);
    assert_eq!(whole_words(&read_with(FILES, json!({"checker": "c.py", "convention": "testlib"}))), [false]);
}

#[test]
fn they_never_outdate_verdicts_by_themselves() {
    let stored = read_for_heng(FILES, both_programs());
    assert!(!json!(stored.definition).to_string().contains("whole_words"));
    assert_eq!(read_after(&stored, FILES, both_programs()).definition, stored.definition);
    let with_solution = format!("{FILES}@submissions/accepted/a.py\nprint(2)\n");
    assert_eq!(whole_words(&read_after(&stored, &with_solution, both_programs())), [false, false]);
    for changed in [FILES.replace("\n2\n", "\n3\n"), FILES.replace("print", "exit")] {
        assert_eq!(whole_words(&read_after(&stored, &changed, both_programs())), [true, true]);
    }
}

#[test]
fn a_download_keeps_its_rule_until_its_program_is_edited() {
    let edited = DOWNLOAD.replace(r#""testlib""#, r#""heng""#);
    assert_eq!(whole_words(&read_with(&edited, json!({}))), [true]);
    let unedited = edited.replace(&"0".repeat(64), &FileHash::of(b"edited\n").to_string());
    assert_eq!(whole_words(&read_with(&unedited, json!({}))), [false]);
    let newer = unedited.replace(r#""heng""#, r#""heng", "whole_words": true"#);
    assert_eq!(whole_words(&read_with(&newer, json!({}))), [true]);
}
