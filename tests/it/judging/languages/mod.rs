//! Ordinary programs in each language, from `submissions submit` to the verdict of a real judger.

mod defaults;
mod identity;
mod listing;
mod operators_file;
#[path = "../../../../crates/judger/tests/judger/other_folder.rs"]
mod other_folder;
mod table;

use std::fs;

use serde_json::Value;

use crate::harness::app::{Processes, TestApp};
use crate::harness::command::run_on;
use crate::harness::seed::TENANT;

/// A service and a judger. The problem `p` has a limit of 256 MiB, and its input and answer are `é`.
/// `changes` is the text of the languages file.
async fn start(languages: &str, changes: &str) -> TestApp<Processes> {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, other_folder::with_toolchains(changes)).unwrap();
    let sandbox = std::env::var("GO_JUDGE_URL").unwrap_or_else(|_| "local".to_owned());
    let options = ["--sandbox", &sandbox, "--only-languages", languages, "--languages", file.path().to_str().unwrap()];
    let site = TestApp::builder().judger_with(&options).variable("JUDGE_RELAY_ADMIN_TENANT", TENANT).serve().await;
    upload(&site, "é", &[]);
    site
}

/// Makes a new version of `p`, with this text as input and answer.
fn upload(site: &TestApp<Processes>, text: &str, options: &[&str]) -> Value {
    let folder = tempfile::tempdir().unwrap();
    for name in ["1.in", "1.out"] {
        fs::write(folder.path().join(name), format!("{text}\n")).unwrap();
    }
    let words = ["problems", "upload", "p", folder.path().to_str().unwrap(), "--keep-options=false"];
    let limits = ["--time-limit-ms", "20000", "--memory-limit-mib", "256"];
    command(site, &[&words[..], &limits, options].concat())
}

fn command(site: &TestApp<Processes>, arguments: &[&str]) -> Value {
    let output = run_on(site.database_url(), &[arguments, &["--json"]].concat());
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

fn submit(site: &TestApp<Processes>, name: &str, source: &[u8], options: &[&str]) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join(name);
    fs::write(&file, source).unwrap();
    let words = ["submissions", "submit", file.to_str().unwrap(), "--problem", "p", "--user", "u", "--wait"];
    command(site, &[&words[..], options].concat())
}

#[track_caller]
fn expect(site: &TestApp<Processes>, verdict: &str, language: &str, source: &str) {
    let result = submit(site, "source", source.as_bytes(), &["--language", language]);
    assert_eq!(result["verdict"], verdict, "{source}\n{result:#}");
}
