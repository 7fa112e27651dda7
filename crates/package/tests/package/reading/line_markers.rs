//! A checker with pasted headers keeps its author's file names and lines.

use judge_relay_judging::problem::{FileHash, Judging};
use judge_relay_package::line_markers::parts;
use serde_json::json;

use super::{jury_source, marked_jury_source, read_after, read_with};

const FILES: &str = "@1.in\n@1.out\n@lib/a.h\nof a\n@lib/check.cc\n#ifdef LOCAL\n#include \"a.h\"\n#endif\nlast\n";

#[test]
fn each_line_has_its_origin() {
    let package = read_with(FILES, json!({"checker": "lib/check.cc"}));
    let source = marked_jury_source(&package);
    let origins: Vec<_> =
        parts(&source).iter().map(|part| json!([part.file, part.first_line, part.lines[0]])).collect();
    let expected =
        [("check.cc", 1, "#ifdef LOCAL"), ("a.h", 1, "of a"), ("check.cc", 3, "#endif"), ("check.cc", 4, "last")];
    assert_eq!(json!(origins), json!(expected));
    assert_eq!(package.details.jury_files, ["check.cc"]);
}

#[test]
fn a_source_that_was_stored_without_markers_stays() {
    let options = || json!({"checker": "lib/check.cc"});
    let mut stored = read_with(FILES, options());
    let hash = FileHash::of(jury_source(&stored).as_bytes());
    let Judging::Checker(checker) = &mut stored.definition.judging else { panic!("no checker") };
    checker.program.source = hash;
    assert_eq!(read_after(&stored, FILES, options()).definition, stored.definition);
    assert!(marked_jury_source(&read_after(&stored, &FILES.replace("last", "new"), options())).starts_with("#line"));
}
