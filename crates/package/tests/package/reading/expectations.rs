//! What an ICPC package's `submissions.yaml` expects of its solutions.

use judge_relay_judging::Verdict::{Accepted, MemoryLimitExceeded, TimeLimitExceeded, WrongAnswer};
use judge_relay_judging::problem::scoring::Points;
use judge_relay_judging::problem::{Definition, Label, SkippedSolution};
use serde_json::json;

use super::{assert_no_warning, assert_warns, cases, read, read_with};

fn package(solutions: &str, expectations: &str) -> String {
    let solutions: String = solutions.split(' ').map(|name| format!("@submissions/{name}\n")).collect();
    let settings = "@problem.yaml\nproblem_format_version: 2025-09\ntype: scoring\n";
    format!("{settings}{}{solutions}@submissions/submissions.yaml\n{expectations}\n", cases("data/secret/1"))
}

fn reasons(definition: &Definition) -> Vec<String> {
    definition.skipped_solutions.iter().map(|one| format!("{}: {}", one.path, one.reason)).collect()
}

#[test]
fn a_folders_name_replaces_its_rule_and_a_pattern_adds_to_it() {
    for (expectations, verdicts, is_met) in [
        ("wrong_answer: {permitted: [AC, WA, TLE]}", vec![WrongAnswer, TimeLimitExceeded], true),
        ("wrong_answer: {permitted: [AC, WA, TLE]}", vec![WrongAnswer, MemoryLimitExceeded], false),
        ("wrong_answer: {permitted: [AC, WA, TLE]}", vec![TimeLimitExceeded], false),
        ("wrong_answer: {required: [AC]}", vec![Accepted], true),
        ("wrong_answer/*: {permitted: [AC, WA, TLE]}", vec![WrongAnswer, TimeLimitExceeded], false),
        ("wrong_answer/*: {required: [AC]}", vec![Accepted], false),
        ("wrong_answer/*: {required: [AC]}", vec![WrongAnswer], false),
        ("wrong_answer/*: {required: [AC]}", vec![Accepted, WrongAnswer], true),
        ("'*': {permitted: [WA, RTE]}\nwrong_answer: {permitted: [AC, WA, RTE]}", vec![WrongAnswer, Accepted], false),
    ] {
        let definition = read(&package("wrong_answer/a.py", expectations)).definition;
        let outcome = definition.solutions[0].expectation.as_ref().unwrap().check(&verdicts, None);
        assert_eq!(outcome.is_ok(), is_met, "{expectations} for {verdicts:?}: {outcome:?}");
    }
}

#[test]
fn patterns_match_whole_names() {
    for (pattern, expected) in [
        ("own", "own/a.c own/a.py own/ab.py"),
        ("own/a.c/", "own/a.c"),
        ("own/a.{c,py}", "own/a.c own/a.py"),
        ("'*/a.py'", "own/a.py owner/a.py"),
        ("'o*py'", ""),
        ("own/a", ""),
        ("own/a..py", ""),
    ] {
        let files = package("own/a.c own/a.py own/ab.py owner/a.py", &format!("{pattern}: {{required: [WA]}}"));
        let solutions = read(&files).definition.solutions;
        assert_eq!(Vec::from_iter(solutions.iter().map(|one| one.path.as_str())).join(" "), expected, "{pattern}");
    }
}

#[test]
fn only_a_solution_that_passes_every_case_is_a_model() {
    let files = package("accepted/a.py fast/a.py", "accepted: {permitted: [AC, TLE]}\nfast: {permitted: [AC]}");
    let labels = Vec::from_iter(read(&files).definition.solutions.iter().map(|one| one.label));
    assert_eq!(labels, [Label::Rejected, Label::Accepted]);
}

#[test]
fn a_score_counts_on_the_packages_own_scale() {
    let files = package("partially_accepted/a.py", "'*': {score: [10, 60]}\n'*/a.py': {score: [40, 70]}");
    let is_met = |options, score: f64| {
        let expectation = read_with(&files, options).definition.solutions.remove(0).expectation.unwrap();
        expectation.check(&[WrongAnswer], Points::try_from(score).ok()).is_ok()
    };
    assert_eq!([39.0, 40.0, 60.0, 61.0].map(|score| is_met(json!({}), score)), [false, true, true, false]);
    assert!(is_met(json!({"points": "10"}), 5.0));
}

#[test]
fn what_is_not_followed_is_listed() {
    for (expectations, expected) in [
        ("accepted: {authors: Ann, model_solution: true, language: python3}", None),
        ("accepted/a.py: {language: python2}", Some("accepted/a.py: it is Python 2")),
        ("accepted: {secret: {required: [AC]}}", Some("aren't checked: accepted.secret")),
        ("accepted: {use_for_time_limit: false}", None),
        ("accepted: {permitted: [OK]}", Some("only the folders count, because accepted.permitted must list")),
        ("accepted/{a: {score: 1}", Some("braces don't match")),
        ("accepted: {score: [1, 2, 3]}", Some("one number or two")),
    ] {
        let reasons = reasons(&read(&package("accepted/a.py", expectations)).definition);
        assert_eq!(reasons.len(), usize::from(expected.is_some()), "{reasons:?}");
        assert!(expected.is_none_or(|part| reasons[0].contains(part)), "{reasons:?}");
    }
}

#[test]
fn the_time_limit_follows_use_for_time_limit_or_is_not_derived() {
    for (expectations, expected) in [
        ("", Some("accepted/a.py accepted/b.py")),
        ("own: {permitted: [AC]}", Some("accepted/a.py accepted/b.py")),
        ("own: {permitted: [AC], use_for_time_limit: lower}", Some("accepted/a.py accepted/b.py own/c.py")),
        ("accepted/b.py: {use_for_time_limit: false}", Some("accepted/a.py")),
        ("accepted: {use_for_time_limit: false}\n'*/b.py': {use_for_time_limit: lower}", Some("accepted/b.py")),
        ("own: {required: [TLE], secret: {use_for_time_limit: upper}}", Some("accepted/a.py accepted/b.py")),
        ("absent: {sample: {use_for_time_limit: lower}}", Some("accepted/a.py accepted/b.py")),
        ("own: {permitted: [OK]}", Some("accepted/a.py accepted/b.py")),
        ("own: {permitted: [AC], sample: {use_for_time_limit: lower}}", None),
        ("accepted: {secret: {use_for_time_limit: false}}", None),
        ("own: {permitted: [AC, WA], use_for_time_limit: lower}", None),
        ("own: {permitted: [AC], use_for_time_limit: lowest}", None),
        ("own: {permitted: [OK], use_for_time_limit: lower}", None),
    ] {
        let definition = read(&package("accepted/a.py accepted/b.py own/c.py", expectations)).definition;
        let timed = definition.solutions.iter().filter(|one| one.bounds_time_limit()).map(|one| one.path.as_str());
        let is_derived = definition.skipped_solutions.iter().all(|one| one.path != SkippedSolution::TIME_LIMIT_KEY);
        assert_eq!(is_derived.then(|| Vec::from_iter(timed).join(" ")).as_deref(), expected, "{expectations}");
    }
}

#[test]
fn the_upload_warns_of_a_file_that_it_does_not_read() {
    let entries = |count: usize, pattern: &str, keys: &str| -> String {
        (0..count).map(|number| format!("'{pattern}{number:04}': {{{keys}}}\n")).collect()
    };
    let with = |expectations: &str| package("accepted/a.py", expectations);
    for (files, expected) in [
        (with(&entries(3000, "accepted/", "permitted: AC")), "only the folders count, because submissions/"),
        (with("accepted: &a {permitted: AC}\nother: *a"), "aliases are not supported"),
        (with(&entries(129, "own*", "permitted: AC")), "more than 1024 bytes"),
        (with(&entries(129, "{a,}", "permitted: AC")), "more than 1024 bytes"),
        (with("accepted: {use_for_time_limit: true}"), "we only follow use_for_time_limit"),
        (with("accepted: {permitted: [AC, WA], use_for_time_limit: lower}"), "we only follow use_for_time_limit"),
        (with("").replace("submissions.yaml", "submissions.yml"), "submissions.yml has settings"),
        (with("").replace("submissions/submissions.yaml", "submissions.yaml"), "name it submissions/submissions.yaml"),
    ] {
        assert_warns(&read(&files), expected);
    }
    let plain = entries(500, "accepted/", "permitted: AC") + &entries(200, "accepted/*", "authors: Ann");
    assert_no_warning(&read(&with(&(plain + &entries(128, "own*", "permitted: AC")))), "submissions.yaml");
}
