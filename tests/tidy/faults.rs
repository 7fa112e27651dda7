//! The known faults in `tests/fixtures/faults.tsv` against the tests that they name. Whether a test shows what its row says, only a reader can tell.

use std::collections::HashSet;
use std::fs;
use std::path::Path;

use super::{assert_none, text_of};

/// The files in which a test of this path may lie: `it::a::b::name` is in `tests/it/a/b.rs` or `tests/it/a/b/mod.rs`, `other::name` in
/// `tests/other.rs`.
fn files_of(test: &str) -> Vec<String> {
    let mut parts: Vec<&str> = test.split("::").collect();
    parts.pop();
    let directory = match parts.first() {
        Some(&"judge_relay") | None => "src".to_owned(),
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
    const MARKS: [&str; 5] = ["#[test]", "#[tokio::test", "#[actix_rt::test", "#[actix_web::test", "#[actix::test"];
    let head = format!("fn {}(", test.rsplit("::").next().unwrap_or_default());
    files_of(test).iter().any(|file| {
        let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(file)).unwrap_or_default();
        let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
        lines.iter().enumerate().any(|(at, line)| {
            let mut above = lines[..at].iter().rev().take_while(|line| line.starts_with("#["));
            line.trim_start_matches("async ").starts_with(&head)
                && above.any(|line| MARKS.iter().any(|mark| line.starts_with(mark)))
        })
    })
}

#[test]
fn every_known_fault_names_existing_tests_or_says_why_not() {
    let data = text_of("tests/fixtures/faults.tsv");
    let rows: Vec<Vec<&str>> =
        data.lines().filter(|line| !line.starts_with('#')).map(|line| line.split('\t').collect()).collect();
    let (mut problems, mut ids) = (Vec::new(), HashSet::new());
    for row in &rows {
        let [id, _area, _fault, defence, tests] = row[..] else { panic!("not five columns: {row:?}") };
        if !ids.insert(id) || row.contains(&"") {
            problems.push(format!("{id} is there twice, or has an empty column"));
        }
        let is_covered = !defence.starts_with("cannot happen: ") && !defence.starts_with("not yet: ");
        if is_covered {
            let missing = tests.split(' ').filter(|test| !test.contains("::") || !is_a_test(test));
            problems.extend(missing.map(|test| format!("{id}: there is no test {test}")));
        } else if tests != "-" {
            problems.push(format!("{id} is not covered, but names tests"));
        }
    }
    assert!(rows.len() > 250, "only {} rows were found", rows.len());
    assert_none(&problems);
}

#[test]
fn tests_are_found_where_their_paths_say() {
    assert!(is_a_test("tidy::faults::tests_are_found_where_their_paths_say"));
    assert!(is_a_test("it::http::intake::all_problems_are_listed_at_once"));
    assert!(is_a_test("judge_relay_protocol::submission::tests::sequences::every_sequence_keeps_the_promises"));
    assert!(is_a_test(
        "judge_relay_base::stale_connections::tests::only_connections_older_than_the_refusal_are_checked"
    ));
    assert!(!is_a_test("tidy::is_a_test") && !is_a_test("it::http::all_problems_are_listed_at_once"));
}
