//! An operator's languages file wins over the built-in tables.

use super::Site;

const CHANGES: &str = r#"
[c]
options.version = "c11"

[go]
source = "text"
run = ["cat", "{source}"]
test = "ok"

[pascal]
extensions = ["pp", ".PY"]
source = "text"
run = ["cat", "{source}"]
test = "ok"

[node]
aliases = ["JavaScript", "pypy3"]
source = "text"
run = ["cat", "{source}"]
test = "ok"
"#;

#[actix::test]
async fn own_defaults_and_languages_are_kept() {
    let site = Site::start("c,go,node,pascal", CHANGES).await;
    site.expect("accepted", "c", "#include <stdio.h>\nint main() { if (__STDC_VERSION__ == 201112) puts(\"é\"); }");
    for language in ["go", "javascript", "pypy3"] {
        site.expect("accepted", language, "é");
    }
    for name in ["ann.pas", "bob.PP", "eve.py"] {
        assert_eq!(site.submit(name, "é".as_bytes(), &[])["verdict"], "accepted", "{name}");
    }
    let folder = site.command(&["submissions", "submit", site.folder.path().to_str().unwrap(), "--problem", "p"]);
    assert_eq!(folder["submissions"].as_array().unwrap().len(), 3, "{folder:#}");
}
