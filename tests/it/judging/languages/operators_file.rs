//! An operator's languages file wins over the built-in tables.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use judge_relay_lab::judger::PrivateJudger;

use super::{command, expect, start, submit};
use crate::harness::database::until;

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
    let site = start("c,go,node,pascal", CHANGES).await;
    expect(&site, "accepted", "c", "#include <stdio.h>\nint main() { if (__STDC_VERSION__ == 201112) puts(\"é\"); }");
    for language in ["go", "javascript", "pypy3"] {
        expect(&site, "accepted", language, "é");
    }
    let sources = tempfile::tempdir().unwrap();
    for other in ["source", "languages.toml"] {
        std::fs::write(sources.path().join(other), "é").unwrap();
    }
    for name in ["ann.pas", "bob.PP", "eve.py"] {
        std::fs::write(sources.path().join(name), "é").unwrap();
        assert_eq!(submit(&site, name, "é".as_bytes(), &[])["verdict"], "accepted", "{name}");
    }
    let folder = command(&site, &["submissions", "submit", sources.path().to_str().unwrap(), "--problem", "p"]);
    assert_eq!(folder["submissions"].as_array().unwrap().len(), 3, "{folder:#}");
}

#[actix::test]
async fn a_rejudge_uses_a_mended_library() {
    // TMPDIR may be in /dev/shm, and all of /dev is refused.
    let folder = tempfile::Builder::new().permissions(fs::Permissions::from_mode(0o755)).tempdir_in("/tmp").unwrap();
    let library = folder.path().join("library.sh");
    let changes = format!(
        "[joined]\nsource = 'src.sh'\ncompile = ['sh', '-c', 'cat {} {{source}} >{{program}}']\n\
         run = ['sh', '{{program}}']\ntest = 'echo ok'\npaths = ['{}']",
        library.display(),
        folder.path().display()
    );
    fs::write(&library, "letter=e\n").unwrap();
    let site = start("joined", &changes).await;
    let first = submit(&site, "source", b"echo $letter", &["--language", "joined"]);
    assert_eq!(first["verdict"], "wrong_answer");
    let id = first["id"].as_str().unwrap();
    let newest_verdict = "select count(verdict), (array_agg(verdict order by judged_at desc))[1], \
                          max(verdict_generation) from submissions";

    fs::write(&library, "letter=é\n").unwrap();
    command(&site, &["rejudge", "submission", id, "--reason", "mended"]);
    until(&site.database.client, newest_verdict, "1 accepted 2").await;

    fs::write(&library, "letter=e\n").unwrap();
    command(&site, &["rejudge", "batch", "--problem", "p", "--shadow", "--reason", "compared"]);
    until(&site.database.client, newest_verdict, "2 wrong_answer 2").await;
}

#[actix::test]
async fn a_path_in_the_data_folder_is_refused() {
    // TMPDIR may be in /dev/shm, and all of /dev is refused.
    let data = tempfile::tempdir_in("/tmp").unwrap();
    let file = data.path().join("languages.toml");
    fs::write(&file, format!("plaintext.paths = ['{}']", file.display())).unwrap();
    let options = ["--sandbox", "local", "--only-languages", "plaintext", "--languages", file.to_str().unwrap()];
    for variable in ["JUDGE_RELAY_DATA", "JUDGE_RELAY_ARCHIVE_DIRECTORY"] {
        let variables = vec![(variable.to_owned(), data.path().display().to_string())];
        let program = env!("CARGO_BIN_EXE_judge-relay").into();
        let mut judger = PrivateJudger::start_with(program, &options, variables, None).unwrap();
        let error = format!("{:#}", judger.until_ready().await.unwrap_err());
        assert!(error.contains("would show programs the data"), "{variable}: {error}");
    }
}
