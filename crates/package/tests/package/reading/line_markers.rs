//! A checker with pasted headers keeps its author's file names and lines.

use judge_relay_package::line_markers::parts;
use serde_json::json;

use super::{marked_jury_source, read_with};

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
