//! `tests/schedule.txt` against the tests that it names, and against the guarantees.

use super::pages::quoted;
use super::test_paths::is_a_test;
use super::{assert_none, sources, text_of};

/// Group, when and pattern of each line.
fn rules() -> Vec<[String; 3]> {
    let text = text_of("tests/schedule.txt");
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let columns = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>().try_into();
    lines.map(|line| columns(line).unwrap_or_else(|_| panic!("not three columns: {line}"))).collect()
}

fn matches(pattern: &str, test: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == test, |beginning| test.starts_with(beginning))
}

#[test]
fn every_rule_has_a_known_group_and_matches_a_test() {
    let mut functions = Vec::new();
    for (path, text) in sources("tests/it") {
        let module = path.trim_start_matches("tests/it/").trim_end_matches(".rs").trim_end_matches("/mod");
        let names = text.split("fn ").skip(1).filter_map(|rest| rest.split_once('('));
        functions.extend(names.map(|(name, _)| format!("{}::{name}", module.replace('/', "::"))));
    }
    let rules = rules();
    for [group, when, pattern] in &rules {
        assert!(["ordinary", "waiting", "drills", "failover"].contains(&&**group), "unknown group {group}");
        assert!(["always", "all"].contains(&&**when), "neither always nor all: {when}");
        let mut matching = functions.iter().filter(|name| matches(pattern, name));
        assert!(matching.any(|name| is_a_test(&format!("it::{name}"))), "no test matches {pattern}");
    }
    assert_eq!(rules.last().expect("a rule"), &["ordinary", "always", "*"], "every test must have a rule");
}

#[test]
fn the_main_test_of_every_guarantee_always_runs() {
    let (page, rules) = (text_of("docs/testing.md"), rules());
    let guarantees = page.split("\n## ").find(|section| section.starts_with("Guarantees\n")).expect("the section");
    let tests: Vec<&str> = quoted(guarantees).filter_map(|name| name.strip_prefix("it::")).collect();
    assert!(tests.len() > 20, "only {} tests were found", tests.len());
    let is_always =
        |test: &str| rules.iter().find(|rule| matches(&rule[2], test)).is_some_and(|rule| rule[1] == "always");
    let rare = tests.into_iter().filter(|test| !is_always(test));
    assert_none(&rare.map(|test| format!("{test} runs only with --all")).collect::<Vec<_>>());
}
