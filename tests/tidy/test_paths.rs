//! Finds a test by its path, for the pages that name tests.

use std::fs;
use std::path::Path;

/// The files in which a test of this path may lie: `it::a::b::name` is in `tests/it/a/b.rs` or `tests/it/a/b/mod.rs`, `other::name` in
/// `tests/other.rs`.
fn files_of(test: &str) -> Vec<String> {
    let mut parts: Vec<&str> = test.split("::").collect();
    parts.pop();
    let directory = match parts.first() {
        Some(&"judge_relay") | None => "src".to_owned(),
        Some(&"judger") => "crates/judger/tests/judger".to_owned(),
        Some(name) => match name.strip_prefix("judge_relay_") {
            Some(member) => format!("crates/{}/src", member.replace('_', "-")),
            None => format!("tests/{name}"),
        },
    };
    let mut files = vec![format!("{directory}.rs"), format!("{directory}/main.rs")];
    let modules = &parts[1..];
    // Tests of a module lie in it, or in a file of their own beside it.
    for modules in [modules, modules.strip_suffix(&["tests"]).unwrap_or(modules)] {
        let path = modules.join("/");
        files.extend([format!("{directory}/{path}.rs"), format!("{directory}/{path}/mod.rs")]);
    }
    files
}

pub(super) fn is_a_test(test: &str) -> bool {
    has_attribute(test, &["#[test]", "#[tokio::test", "#[actix_rt::test", "#[actix::test"])
}

pub(super) fn is_slow(test: &str) -> bool {
    has_attribute(test, &["#[ignore"])
}

fn has_attribute(test: &str, marks: &[&str]) -> bool {
    let head = format!("fn {}(", test.rsplit("::").next().unwrap_or_default());
    files_of(test).iter().any(|file| {
        let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(file)).unwrap_or_default();
        let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
        lines.iter().enumerate().any(|(at, line)| {
            let mut above = lines[..at].iter().rev().take_while(|line| line.starts_with("#["));
            line.trim_start_matches("async ").starts_with(&head)
                && above.any(|line| marks.iter().any(|mark| line.starts_with(mark)))
        })
    })
}

#[test]
fn tests_are_found_where_their_paths_say() {
    assert!(is_a_test("tidy::test_paths::tests_are_found_where_their_paths_say"));
    assert!(is_a_test("it::http::intake::all_problems_are_listed_at_once"));
    assert!(is_a_test("judge_relay_protocol::controller::roster::tests::judgers_that_half_work"));
    assert!(is_a_test(
        "judge_relay_base::stale_connections::tests::only_connections_older_than_the_refusal_are_checked"
    ));
    assert!(!is_a_test("tidy::is_a_test") && !is_a_test("it::http::all_problems_are_listed_at_once"));
}
