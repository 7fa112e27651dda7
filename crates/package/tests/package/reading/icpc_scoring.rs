//! ICPC packages with points.

use judge_relay_judging::problem::Label;
use judge_relay_judging::problem::scoring::max_score;
use serde_json::json;

use super::{assert_no_warning, assert_refused, assert_warns, cases, groups, read};

const LEGACY: &str = include_str!("../../../../../fuzz/corpus/package/scoring");
const GRADED: &str = include_str!("../../../../../fuzz/corpus/package/graders");
const CURRENT: &str = include_str!("../../../../../fuzz/corpus/package/test-groups");

#[test]
fn groups_share_linked_and_copied_cases() {
    let package = read(LEGACY);
    assert_eq!(package.definition.cases, ["sample/1", "secret/a/1", "secret/b/3"]);
    assert_eq!(groups(&package), ["sample 0 each [0] []", "secret/a 30 all [1] []", "secret/b 30 each [1, 0, 2] []"]);
    assert_eq!(package.definition.solutions[0].label, Label::PartiallyAccepted);
    assert_eq!(Vec::from_iter(package.details.samples), [0]);
}

#[test]
fn after_a_break_each_group_requires_the_last() {
    let files =
        LEGACY.replace("continue", "break").replace("ignore_sample", "sum").replace("10", "10\ngrader_flags: min");
    let expected = ["sample 1 all [0] []", "secret/a 30 all [1] [0]", "secret/b 10 all [1, 0, 2] [1]"];
    assert_eq!(groups(&read(&files)), expected);
}

#[test]
fn groups_of_the_current_format() {
    assert_eq!(groups(&read(CURRENT)), ["sample 0 each [0] []", "secret/a 20 all [1] [0]", "secret/b 80 each [2] [1]"]);
    let ungrouped = read(&CURRENT.replace("test_group.yaml", "notes"));
    assert_eq!(groups(&ungrouped), ["sample 0 each [0] []", "secret 100 each [1, 2] []"]);
}

#[test]
fn a_grader_keeps_the_groups_flat() {
    let package = read(GRADED);
    assert_eq!(groups(&package), ["sample 0 grader [0] []", "secret/a 30 grader [1] []", "secret/b 70 grader [2] []"]);
    assert!(package.definition.grader().is_some());
    assert_no_warning(&package, "no effect");
    // Equal files with other arguments are another case.
    assert_eq!(package.definition.cases, ["sample/1", "secret/a/1", "secret/b/inner/1"]);
    assert_eq!(read(&GRADED.replace("output_validator_flags: strict", "")).definition.cases.len(), 2);
    assert_warns(&read(&format!("{LEGACY}@graders/g.py\n")), "graders/ is not used");
}

#[test]
fn other_scoring_needs_the_default_grader() {
    assert!(read(LEGACY).definition.folders.is_none());
    for (files, most) in [
        (LEGACY.replace("accept_score: 10", "grader_flags: max"), "31"),
        (LEGACY.replace("accept_score: 10", "reject_score: 2"), "36"),
        (LEGACY.replace("accept_score: 10", "on_reject: break"), "33"),
        (LEGACY.replace("accept_score: 10", "accept_score: 10\ngrader_flags: avg\non_reject: break"), "40"),
        (format!("{LEGACY}{}", cases("data/secret/b/c/1")), "70"),
        (format!("{LEGACY}{}", cases("data/secret/1")), "61"),
    ] {
        let definition = read(&files).definition;
        assert!(definition.folders.is_some() && definition.grader().is_none(), "{files}");
        assert_eq!(max_score(&definition.groups).to_string(), most, "{files}");
    }
}

#[test]
fn other_scoring_is_refused_by_name() {
    for (files, expected) in [
        (LEGACY.replace("accept_score: 10", "reject_score: -1"), "scores that can be negative"),
        (GRADED.replace("range", "notes"), "nothing says how many points the most are"),
        (GRADED.replace("graders/g.py", "notes"), "asks for a grader"),
        (format!("{GRADED}@graders/h.py\n"), "several graders"),
        (CURRENT.replace("80", "unbounded"), "not \"unbounded\""),
        (CURRENT.replace("max_score: 80", ""), "max_score is missing"),
    ] {
        assert_refused(&files, json!({}), expected);
    }
}
