//! ICPC packages in both formats: what is read, and what is refused.

use judge_relay_judging::problem::{Convention, Judging, Limits, Policy};
use serde_json::json;

use super::{assert_no_warning, assert_refused, assert_warns, cases, data_text, jury_source, read, read_with};

/// A package with one case, this `problem.yaml` and whatever files follow that.
fn package(rest: &str) -> String {
    format!("@data/secret/1.in\n@data/secret/1.ans\n@problem.yaml\n{rest}\n")
}

fn comparison(arguments: &str) -> Judging {
    Judging::IcpcComparison { arguments: arguments.split_whitespace().map(str::to_owned).collect() }
}

#[test]
fn cases_are_samples_then_secrets_in_lexicographic_order() {
    let names = ["sample/z", "secret/10", "secret/2", "secret/g/1", "secret/g-2"];
    let cases = names.map(|name| format!("@data/{name}.in\n@data/{name}.ans\n")).concat();
    let others = "@data/invalid_input/1.in\n@data/sample/2.interaction\n@data/sample/z.out\nno\n@statement/1.in\n";
    let package = read(&format!("@problem.yaml\n# only a comment\n{cases}{others}"));
    let definition = &package.definition;
    assert_eq!(definition.cases, names);
    assert!(!data_text(&package).contains("no"));
    assert_eq!(definition.limits, Limits { time_ms: 2000, memory_mib: 2048, output_mib: 8 });
    assert_eq!((definition.policy, &definition.judging), (Policy::Fuse, &comparison("")));
}

#[test]
fn the_time_limit_comes_from_any_place_that_has_one() {
    let places =
        ["limits: {time_limit: 0.3}\n", "@domjudge-problem.ini\ntimelimit = '4' ; s\n", "@.timelimit\n1.5\n", ""];
    let time = |files: &str, fields| read_with(&package(files), fields).definition.limits.time_ms;
    assert_eq!(places.map(|place| time(place, json!({}))), [300, 4000, 1500, 2000]);
    assert_eq!(time(&places.concat(), json!({"time_limit_ms": 700})), 700);
    let limits = read_with(&package("limits: {memory: 4096, output: 16}"), json!({"memory_limit_mib": 64}));
    assert_eq!(limits.definition.limits, Limits { time_ms: 2000, memory_mib: 64, output_mib: 16 });
}

#[test]
fn arguments_come_from_the_problem_and_the_nearest_group() {
    let legacy = "validator_flags: case_sensitive\nstray: 1\nlimits: {code: 8}\n@data/testdata.yaml\noutput_validator_flags: no\n\
                  @data/secret/testdata.yaml\noutput_validator_flags: float_tolerance 1e-6\non_reject: break";
    let read_legacy = read(&package(legacy));
    assert_eq!(read_legacy.definition.judging, comparison("case_sensitive float_tolerance 1e-6"));
    assert_warns(&read_legacy, "no effect: problem.yaml: stray, problem.yaml: limits.code");
    let current = "problem_format_version: 2025-09\n@data/secret/test_group.yaml\noutput_validator_args: [no]\n\
                   @data/secret/1.yaml\noutput_validator_args: [float_tolerance, 1.0e-4]";
    assert_eq!(read(&package(current)).definition.judging, comparison("float_tolerance 1.0e-4"));
    let replaced = read_with(&package(current), json!({"comparison": "heng"}));
    assert_eq!(replaced.definition.judging, Judging::HengComparison);
    assert_warns(&replaced, "arguments are not used: float_tolerance");
}

#[test]
fn a_validator_is_one_source_with_each_header_once() {
    let validator = "@output_validators/v/v.C\n#include <set>\n#include \"a.h\"\n # include \"lib/b.h\"\nmain\n\
                     @output_validators/v/a.h\n#pragma once\n#include \"lib/b.h\"\na\n\
                     @output_validators/v/lib/b.h\n#include \"../a.h\"\nb\n@output_validators/v/README";
    let custom = read(&package(&format!("validation: custom\nvalidator_flags: x\n{validator}")));
    let Judging::Checker(jury) = &custom.definition.judging else { panic!("{custom:?}") };
    assert_eq!((jury.convention, &*jury.program.language, &*jury.arguments[0]), (Convention::Icpc, "cpp", "x"));
    assert_eq!(jury_source(&custom).split_whitespace().collect::<Vec<_>>(), ["#include", "<set>", "b", "a", "main"]);
    assert_refused(&package(validator), json!({"time_limit_ms": 500}), "doesn't declare a validator");
    for unused in ["@output_validators/README.md", &format!("validation: default\n{validator}")] {
        assert_eq!(read(&package(unused)).definition.judging, comparison(""));
    }

    for kind in ["type: [pass-fail, interactive]", "type: pass-fail interactive", "validation: custom interactive"] {
        let files = package(&format!("problem_format_version: 2023-07-draft\n{kind}\n@output_validator/deeper/v.py"));
        assert!(matches!(read(&files).definition.judging, Judging::Interactor(_)), "{kind}");
        assert_refused(&files, json!({"comparison": "heng"}), "the package is interactive");
    }
}

#[test]
fn several_passes() {
    let passes = |settings: &str| package(&format!("{settings}\n@output_validators/v.py"));
    assert_eq!(read(&passes("validation: custom\nlimits: {validation_passes: 3}")).definition.passes, None);
    assert_eq!(read(&passes("validation: custom multi-pass")).definition.passes, Some(2));
    let with_limit = |most| passes(&format!("type: [interactive, multi-pass]\nlimits: {{validation_passes: {most}}}"));
    assert_eq!(read(&with_limit(100)).definition.passes, Some(100));
    assert_refused(&with_limit(101), json!({}), "must be from 2 to 100");
}

#[test]
fn arguments_may_differ_by_case() {
    let second = "@data/secret/2.in\n@data/secret/2.ans\n@data/secret/2.yaml\noutput_validator_args: [case_sensitive]";
    let definition = read(&package(second)).definition;
    let arguments = definition.case_arguments.iter().map(|(case, words)| (&*definition.cases[*case], words.join(" ")));
    assert_eq!(Vec::from_iter(arguments), [("secret/2", "case_sensitive".to_owned())]);
    assert_refused(&package(&second.replace("case_sensitive", "fuzzy")), json!({}), "fuzzy");
}

#[test]
fn the_last_of_a_repeated_key_counts() {
    let repeated = |key: &str| read(&package(&format!("@data/testdata.yaml\n{key}: a\n{key}: case_sensitive")));
    assert_no_warning(&repeated("input_validator_flags"), "twice");
    let bearing = repeated("output_validator_flags");
    assert_eq!(bearing.definition.judging, comparison("case_sensitive"));
    assert_warns(&bearing, "the last one counts: data/testdata.yaml: output_validator_flags");
}

#[test]
fn what_we_do_not_support_is_refused_by_name() {
    for (rest, expected) in [
        ("validation: custom score", "validation asks for scoring"),
        ("scoring: {objective: min}", "scoring.objective asks for scoring"),
        ("type: multi-pass", "asks for a validator"),
        ("type: submit-answer", "submit-answer"),
        ("type: puzzle", "unknown word \"puzzle\""),
        ("problem_format_version: 2031-01", "problem_format_version must be"),
        ("constants: {n: 1}", "constants"),
        ("allow_file_writing: true", "allow_file_writing"),
        ("@include/a.h", "include/a.h is for no language"),
        ("@static_validator/s.py", "static_validator/"),
        ("@data/secret/1.files/a.txt", "data/secret/1.files/a.txt"),
        ("@data/secret/1.yaml\nargs: [a]", "data/secret/1.yaml: args"),
        ("@data/testdata.yaml\ngrading: custom", "grading asks for graders"),
        ("@data/testdata.yaml\ngrader_flags: ignore_sample", "ignore_sample"),
        ("@data/secret/test_group.yaml\nmax_score: 50", "max_score asks for scoring"),
        ("@data/secret/1.yaml\noutput_validator_args: [a b]", "must be one word"),
        ("@domjudge-problem.ini\nspecial_compare=float", "special_compare"),
        ("validation: custom", "asks for a validator"),
        ("@output_validator/build\n@output_validator/v.cc", "output_validator/build isn't supported"),
        ("@output_validator/a.cc\n@output_validator/b.kt", "several validators, or several sources"),
        ("@output_validator/v.kt", "output_validator/v.kt must be a source in"),
        ("@output_validator/v.py\n#!/usr/bin/python2", "Python 2"),
        ("limits: {memory: 4096}", "limits.memory must be a number of MiB from 4 to 2048"),
        ("@.timelimit\n1,5", ".timelimit must be a number of seconds from 0.2 to 60"),
        ("@data/secret/2.in\n@data/secret/2.out", "the answer is missing for data/secret/2.in"),
        ("name: a\nname: [", "problem.yaml cannot be read as YAML: line"),
        ("type: scoring\ntype: pass-fail", "is there twice"),
        ("name: a\n---\ntype: scoring", "several documents"),
        ("a: &a [1, 1]\nb: [*a, *a]", "line 2: aliases"),
        (&format!("a: {}{}", "[".repeat(99), "]".repeat(99)), "nested too deeply"),
    ] {
        assert_refused(&package(rest), json!({}), expected);
    }
    read(&package("allow_file_writing: false\nlanguages: all\nconstants:\n@include/.gitkeep"));
}

#[test]
fn solutions_that_cannot_be_judged_are_listed_with_the_reason() {
    let solutions = [
        "accepted/a.c\n",
        "accepted/folder/b.rs\n",
        "accepted/old.py\n#!/usr/bin/env python2\n",
        "accepted/two/a.py\n",
        "accepted/two/b.py\n",
        "brute_force/slow.java\nclass Main {} // not the class slower\n",
        "slow_accepted/a.c\n",
        "submissions.yaml\naccepted/a.c:\n  message: close\n",
    ];
    let definition = read(&package(&solutions.map(|one| format!("@submissions/{one}")).concat())).definition;
    let judged: Vec<_> = definition.solutions.iter().map(|one| (&one.path, one.label, &one.program.options)).collect();
    let expected = json!([
        ["accepted/a.c", "accepted", {"version": "gnu17"}],
        ["accepted/folder", "accepted", {"edition": "2021"}],
        ["brute_force/slow.java", "brute_force", {}],
    ]);
    assert_eq!(json!(judged), expected);
    let skipped: Vec<_> = definition.skipped_solutions.iter().map(|one| &one.path).collect();
    assert_eq!(skipped, ["accepted/old.py", "accepted/two", "slow_accepted/a.c", "submissions.yaml"]);
}

#[test]
fn a_solution_may_be_a_folder() {
    let folder = |files: &[&str]| {
        package(&String::from_iter(files.iter().map(|one| format!("@submissions/accepted/f/{one}\n"))))
    };
    let cases: [(&[&str], &str, &[&str]); 4] = [
        (&["a.c\nint main() {}", "b.cpp", "b.h", "1.in"], "cpp a.c", &["1.in", "b.cpp", "b.h"]),
        (&["a.py", "main.py", "__pycache__/a.pyc", "Words.TXT"], "python main.py", &["Words.TXT", "a.py"]),
        (&["p/__init__.py", "p/b.py", "z.py\nimport p.b"], "python z.py", &["p/__init__.py", "p/b.py"]),
        (&["Helper.java", "Solution.java"], "java Solution.java", &["Helper.java"]),
    ];
    for (files, start, further) in cases {
        let solution = read(&folder(files)).definition.solutions.remove(0);
        let stored = solution.files.unwrap();
        assert_eq!(format!("{} {}", solution.program.language, stored.source_path), start);
        assert_eq!(Vec::from_iter(stored.hashes.keys()), further);
    }
    let many: Vec<String> = (0..100).map(|number| format!("{number}.txt")).collect();
    let many: Vec<&str> = ["main.py"].into_iter().chain(many.iter().map(String::as_str)).collect();
    assert_eq!(read(&folder(&many[..100])).definition.solutions.len(), 1);
    let skipped: [(&[&str], &str); 5] = [
        (&many, "more than 100 files"),
        (&["a.py", "b.py"], "name that file main"),
        (&["main.go", "b.go"], "its language"),
        (&["main.c", "build"], "script"),
        (&["Main.java", "-A.java"], "-A.java"),
    ];
    for (files, reason) in skipped {
        assert!(read(&folder(files)).definition.skipped_solutions[0].reason.contains(reason), "{reason}");
    }
    let for_heng = super::read_for_heng(&folder(&["main.py", "a.py"]), json!({})).definition;
    assert!(for_heng.solutions.is_empty() && for_heng.skipped_solutions[0].reason.contains("upload again"));
}

#[test]
fn stray_files_and_links_that_no_verdict_needs() {
    let files = package(
        "validation: custom\n@output_validators/v/v.cc\n#include \"v.h\"\n@output_validators/v.ctd.template\n\
         @problem.pdf -> ../all.pdf\n@input_validators/v.h -> gone\n@submissions/accepted/a.c -> ../../../a.c",
    );
    assert!(read(&files).definition.skipped_solutions[0].reason.contains("link"));
    for needed in ["output_validators/v/v.h", "data/secret/more", "data/testdata.yaml", "include", ".timelimit"] {
        assert_refused(&format!("{files}@{needed} -> gone\n"), json!({}), &format!("the link {needed}"));
    }
}

#[test]
fn the_rule_for_a_missing_time_limit() {
    let current = "problem_format_version: 2025-09\n";
    for (settings, expected) in [
        ("", 3000),
        ("limits: {time_multiplier: 2.5}", 2000),
        (current, 1000),
        (&format!("{current}limits: {{time_resolution: 0.1, time_multipliers: {{ac_to_time_limit: 3}}}}"), 1300),
    ] {
        let details = read(&package(settings)).details;
        assert!(details.is_time_limit_guessed);
        assert_eq!(details.time_rule.unwrap().limit_ms(401), expected, "{settings}");
    }
    assert!(!read(&package("@.timelimit\n2")).details.is_time_limit_guessed);
}

#[test]
fn the_out_of_a_sample_is_shown() {
    let cases = cases("data/sample/1 data/sample/2 data/secret/1");
    let with_outputs = |bytes: usize| {
        let second = "b".repeat(bytes - "a\n\n".len());
        read(&format!(
            "@problem.yaml\n{cases}@data/sample/1.out\na\n@data/sample/2.out\n{second}\n@data/secret/1.out\n"
        ))
    };
    let fitting = with_outputs(64 << 10);
    assert_eq!(Vec::from_iter(fitting.details.shown_answers.keys()), [&0, &1]);
    let too_large = with_outputs((64 << 10) + 1);
    assert_eq!(json!(too_large.details.shown_answers), json!({"0": "a\n"}));
    assert_warns(&too_large, "submitters do not see data/sample/2.out");
}
