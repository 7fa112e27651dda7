//! Points from checkers and interactors, in each convention.

use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{NO_ISOLATION, Rig, Sandbox, with};
use crate::typed::{job, jury};

/// Executes the input of the case. `log` writes so many bytes of notes.
const OBEYS: &str = r#"end() { printf %b "$2" >&2; exit $1; }
    write() { echo "$2" >$1.txt; }
    log() { yes 'a step.' 2>/dev/null | head -c $1 >&2; }
    . ./$1"#;
const FAULT: &str = "SystemRuntimeError";

#[test]
fn local() {
    run_cases(
        &Rig::new(Sandbox::Local, "plaintext,python,shell", &NO_ISOLATION),
        &[
            &testlib_gives_points,
            &the_lesser_of_interactor_and_checker,
            &icpc_files_give_points,
            &cms_gives_points,
            &a_pass_fail_group_takes_no_part,
            &a_long_log_hides_no_ruling,
            &rounding_errors_do_not_decide,
            &a_cut_number_does_not_count,
            &cms_shows_only_the_first_line,
        ],
    );
}

#[test]
fn go_judge() {
    run_cases(
        &Rig::new(Sandbox::GoJudge, "plaintext,shell", &[]),
        &[&icpc_files_give_points, &a_long_log_hides_no_ruling],
    );
}

/// A job with one group of 10 points. An empty `unit` expects no numbers.
fn scored(convention: &str, unit: &str, inputs: &[&str]) -> Value {
    let cases: Vec<_> = inputs.iter().map(|input| (*input, "0.75")).collect();
    let mut job = job("plaintext", "0.25", &cases);
    let all = Vec::from_iter(0..inputs.len());
    job["groups"] = json!([{"name": "g", "points": 10, "rule": "all", "cases": all, "requires": []}]);
    job["policy"] = json!("fuse");
    job["checker_points"] = json!((!unit.is_empty()).then_some(unit));
    with(job, "/check", json!({"checker": jury(convention, "shell", OBEYS)}))
}

fn check(rig: &Rig, convention: &str, table: &[(&str, &str, &str, Option<f64>)]) {
    for (unit, input, kind, score) in table {
        let result = rig.expect(&scored(convention, unit, &[input]), kind);
        assert_eq!(result["score"]["score"].as_f64(), *score, "{unit}: {input}");
    }
}

fn testlib_gives_points(rig: &Rig) {
    let table = [
        ("points", "end 7 'n = 1\\npoints 4 fine'", "WrongAnswer", Some(4.0)),
        ("points", "end 7 'points 10'", "Accepted", Some(10.0)),
        ("points", "end 0 'points 3 read\\nok fine'", "Accepted", Some(10.0)),
        ("pc_only", "end 7 'points 10'", FAULT, None),
        ("pc_only", "end 7 'partially correct (7) '", "WrongAnswer", Some(0.7)),
        ("pc_only", "end 0 'partially correct (0) '", "WrongAnswer", Some(0.0)),
        ("hydro", "end 1 'wrong answer found\\npartially correct (1)'", "WrongAnswer", Some(0.0)),
        ("hydro", "end 0 'points 0.59'", "WrongAnswer", Some(5.0)),
        ("hydro", "end 0 'ok score(3) fine'", "WrongAnswer", Some(3.0)),
        ("hydro", "end 1 'wrong answer score(10) is no word'", "WrongAnswer", Some(0.0)),
        ("hydro", "end 0 'unexpected eof'", "WrongAnswer", Some(0.0)),
        ("pc_only", "end 50 'ok so far\\npartially correct (50) '", "WrongAnswer", Some(5.0)),
        ("hydro", "end 0 'FAIL no answer'", FAULT, None),
        ("points", "end 7 'points 10 read\\npoints 3'", FAULT, None),
        ("", "end 0 'ok score(3)'", FAULT, None),
        ("", "end 50 'partially correct (50) '", "WrongAnswer", Some(0.0)),
        ("", "end 0 'points 0.5'", FAULT, None),
    ];
    check(rig, "testlib", &table);
    let without_worth = with(scored("testlib", "percent", &["end 0 'points 0'"]), "/groups", json!([]));
    rig.expect(&without_worth, "WrongAnswer");
}

fn the_lesser_of_interactor_and_checker(rig: &Rig) {
    let interactor = jury("testlib", "shell", "read line; printf 'points 6' >&2; exit 7");
    for (check, score) in [("end 0", 6.0), ("end 1", 0.0), ("end 7 'points 8'", 6.0), ("end 7 'points 2'", 2.0)] {
        let job = with(scored("testlib", "points", &[check]), "/interactor", interactor.clone());
        assert_eq!(rig.expect(&job, "WrongAnswer")["score"]["score"], score, "{check}");
    }
}

fn icpc_files_give_points(rig: &Rig) {
    let quarter = "write score_multiplier 0.25; end 42";
    let table = [
        ("icpc", quarter, "WrongAnswer", Some(2.5)),
        ("", quarter, FAULT, None),
        ("icpc", "end 42", "Accepted", Some(10.0)),
        ("icpc", "write score ''; end 42", FAULT, None),
        ("icpc", "write score 10; write score_multiplier 1; end 42", FAULT, None),
        ("icpc", "write score 3; end 43", FAULT, None),
        ("icpc_legacy", "write score 0; end 43", "WrongAnswer", Some(0.0)),
        ("icpc_legacy", "write score 3; end 42", "WrongAnswer", Some(3.0)),
        ("icpc_legacy", "end 42", FAULT, None),
    ];
    check(rig, "icpc", &table);
    let dialogue =
        with(with(scored("icpc", "icpc", &[quarter]), "/check", "none"), "/interactor", jury("icpc", "shell", OBEYS));
    assert_eq!(rig.expect(&dialogue, "WrongAnswer")["score"]["score"], 2.5);
}

fn cms_gives_points(rig: &Rig) {
    let table = [
        ("", "cat $3", "WrongAnswer", Some(2.5)),
        ("", "echo 1.0", "Accepted", Some(10.0)),
        ("", "echo 100", FAULT, None),
        ("", "echo 1; end 1", FAULT, None),
        ("", "end 0 'ok'", FAULT, None),
    ];
    check(rig, "cms", &table);
    let only_zero_stops = scored("cms", "", &["echo 0.5", "echo 1", "echo 0", "echo 1"]);
    rig.expect(&only_zero_stops, "WrongAnswer Accepted WrongAnswer Unjudged");
}

fn a_pass_fail_group_takes_no_part(rig: &Rig) {
    let half = "write score_multiplier 0.5; end 42";
    let groups = json!([
        {"name": "min", "points": 10, "rule": "all", "cases": [0], "requires": []},
        {"name": "pass-fail", "points": 20, "rule": "all", "cases": [1], "requires": [], "is_pass_fail": true},
    ]);
    let job = |second| with(scored("icpc", "icpc", &[half, second]), "/groups", groups.clone());
    assert_eq!(rig.expect(&job("end 42"), "WrongAnswer Accepted")["score"]["score"], 25.0);
    assert_eq!(rig.expect(&job(half), "SystemRuntimeError SystemRuntimeError")["score"], Value::Null);
}

fn a_long_log_hides_no_ruling(rig: &Rig) {
    // The ruling crosses the end of the first kept part, or of both; or it comes far beyond them.
    for log_bytes in [(64 << 10) - 8, (128 << 10) - 8, 5 << 20] {
        for (ruling, kind, score) in [
            ("log $bytes; end 0 'partially correct (0) '", "WrongAnswer", Some(0.0)),
            ("log $bytes; end 7 'points 0.25'", "WrongAnswer", Some(2.5)),
            ("log $bytes; end 0 ok", "Accepted", Some(10.0)),
            ("printf 'partially correct (0) ' >&2; log $bytes", "WrongAnswer", Some(0.0)),
            (r"log $bytes; end 1 'cannot load library\n'", FAULT, None),
        ] {
            let input = format!("read output; [ $output = 0.25 ] || exit 3; bytes={log_bytes}; {ruling}");
            check(rig, "testlib", &[("fraction", input.as_str(), kind, score)]);
        }
    }
    let talks = scored("testlib", "fraction", &[r#"read output; log 700000; end 7 "points $output""#]);
    let dialogue = with(with(talks, "/check", "none"), "/interactor", jury("testlib", "shell", OBEYS));
    assert_eq!(rig.expect(&dialogue, "WrongAnswer")["score"]["score"], 2.5);
    check(rig, "cms", &[("", "echo 1; log 700000", "Accepted", Some(10.0))]);
}

fn rounding_errors_do_not_decide(rig: &Rig) {
    let fractions = [
        ("", "echo 0.9999999991", "Accepted", Some(10.0)),
        ("", "echo 1.0000000009", "Accepted", Some(10.0)),
        ("", "echo 0.999999998", "WrongAnswer", Some(10.0)),
        ("", "echo 1.000000002", FAULT, None),
        ("", "echo -9e-10", "WrongAnswer", Some(0.0)),
        ("", "echo -2e-9", FAULT, None),
    ];
    check(rig, "cms", &fractions);
    let other_units = [
        ("percent", "end 7 'points 99.99999999'", "Accepted", Some(10.0)),
        ("hydro", "end 7 'points 1.0000000002'", "Accepted", Some(10.0)),
        ("points", "end 7 'points -1e-15'", "WrongAnswer", Some(0.0)),
    ];
    check(rig, "testlib", &other_units);
}

fn a_cut_number_does_not_count(rig: &Rig) {
    check(rig, "cms", &[("", "printf 1.%01022de-1 0", FAULT, None)]);
    check(rig, "icpc", &[("icpc", "write score $(printf 1.%0398de-1 0); end 42", FAULT, None)]);
}

fn cms_shows_only_the_first_line(rig: &Rig) {
    for (input, kind, shown) in [
        ("echo 0; end 0 'translate:wrong\\nhidden'", "WrongAnswer", "the output is not correct"),
        ("echo 1; end 0 'fine ADMIN_MESSAGE: hidden'", "Accepted", "fine"),
        ("echo 0; end 0 'ADMIN_MESSAGE: hidden'", "WrongAnswer", ""),
        ("end 3 'broken\\nhidden'", FAULT, "code 3"),
    ] {
        let result = rig.expect(&scored("cms", "", &[input]), kind).to_string();
        assert!(result.contains(shown) && !result.contains("hidden"), "{result}");
    }
    let broken = jury("cms", "python", r"import sys; sys.stderr.write('ADMIN_MESSAGE: hidden\n'); import of_the_jury");
    let result = rig.expect(&with(scored("cms", "", &[""]), "/check/checker", broken), FAULT).to_string();
    assert!(!result.contains("of_the_jury") && !result.contains("hidden"), "{result}");
    assert!(rig.finish(rig.last_job())["checker_failure"]["error_output"].to_string().contains("of_the_jury"));
}
