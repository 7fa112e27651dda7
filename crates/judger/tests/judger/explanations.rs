//! What the judger keeps of a failing case.

use judge_relay_judging::job::result::{DIFFERENCE_BYTES, EXCERPT_BYTES, Explanation, RUN_EXCERPT_BYTES};
use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{NO_ISOLATION, Rig, Sandbox, kinds_of, program, sum, with};
use crate::typed::{CPU, job};

#[test]
fn of_wrong_answers() {
    run_cases(
        &Rig::new(Sandbox::Local, "plaintext", &NO_ISOLATION),
        &[&only_failures, &each_failed_group_is_explained, &a_late_sample_is_explained, &the_first_difference],
    );
}

#[test]
fn local() {
    check(Sandbox::Local);
}

#[test]
fn go_judge() {
    check(Sandbox::GoJudge);
}

/// With one slot, a case knows the results of those before it.
fn check(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "python", &["--slots", "1"]);
    run_cases(&rig, &[&crashes, &any_bytes, &runs, &syntax_errors, &prints_before_a_limit]);
}

/// A Python program that executes the input of each case.
fn obeying(texts: &[(&str, &str)]) -> Value {
    job("python", "import os, sys\nexec(sys.stdin.read())", texts)
}

#[track_caller]
fn explained(rig: &Rig, job: &Value, kinds: &str) -> Vec<Explanation> {
    let mut finish = rig.finish(rig.submit(job));
    assert_eq!(kinds_of(&finish["result"]), kinds, "{finish}");
    serde_json::from_value(finish["explanations"].take()).unwrap_or_default()
}

fn only_failures(rig: &Rig) {
    let job = job("plaintext", "3", &["3", "4", "5", "6"].map(|answer| ("", answer)));
    let job = with(with(job, "/cases/3/is_sample", true), "/cases/3/is_public", true);
    let all = explained(rig, &job, "Accepted WrongAnswer WrongAnswer WrongAnswer");
    assert_eq!(all.iter().map(|one| (one.case, one.public)).collect::<Vec<_>>(), [(2, false), (3, false), (4, true)]);
    // Another sender of heng's requests wouldn't hide them.
    assert_eq!(explained(rig, &sum(program("plaintext", "4")), "WrongAnswer"), []);
}

fn each_failed_group_is_explained(rig: &Rig) {
    let group =
        |name, cases: Vec<usize>| json!({"name": name, "points": 1, "rule": "each", "cases": cases, "requires": []});
    let groups = json!([group("many", (0..13).collect()), group("late", vec![13, 14])]);
    let job = with(with(job("plaintext", "3", &[("", "4"); 15]), "/groups", groups), "/cases/11/is_sample", true);
    let all = explained(rig, &job, &["WrongAnswer"; 15].join(" "));
    assert_eq!(all.iter().map(|one| one.case).collect::<Vec<_>>(), [1, 2, 3, 4, 5, 6, 7, 8, 12, 14]);
}

fn a_late_sample_is_explained(rig: &Rig) {
    let group = |first: usize| {
        let name = first.to_string();
        json!({"name": name, "points": 1, "rule": "each", "cases": [first, 10], "requires": []})
    };
    let job = with(job("plaintext", "3", &[("", "4"); 11]), "/groups", Value::from_iter((0..10).map(group)));
    let all = explained(rig, &with(job, "/cases/10/is_sample", true), &["WrongAnswer"; 11].join(" "));
    assert_eq!(all.iter().map(|one| one.case).collect::<Vec<_>>(), [1, 2, 3, 4, 5, 6, 7, 8, 9, 11]);
}

fn the_first_difference(rig: &Rig) {
    let difference = |check: &Value, output: &str, answer: &str| {
        let job = with(job("plaintext", output, &[("", answer)]), "/check", check.clone());
        rig.finish(rig.submit(&job))["explanations"][0]["difference"].take()
    };
    let by_lines = json!("heng_comparison");
    let by_tokens = json!({"icpc_comparison": {"arguments": ["float_tolerance", "0.1"]}});
    let by_bytes = json!({"icpc_comparison": {"arguments": ["space_change_sensitive"]}});
    let unended = with(job("plaintext", "a", &[("", "a\n")]), "/check", by_bytes.clone());
    rig.expect_message(&unended, "WrongAnswer", "lacks only its last line end");
    for (check, output, answer, expected) in [
        (&by_lines, "a \n12\n", "a\n1 2\n", json!({"line": 2, "expected": "1 2", "received": "12"})),
        (&by_lines, "a\n", "a\nb\n", json!({"line": 2, "expected": "b", "received": null})),
        (&by_lines, "a\nb", "a\n", json!({"line": 2, "expected": null, "received": "b"})),
        (&by_tokens, "1.01\n\n5\n", "1 2\n", json!({"line": 3, "expected": "1 2", "received": "5"})),
        (&by_tokens, "1\n", "1 2\n", json!({"line": 1, "expected": "1 2", "received": "1"})),
        (&by_tokens, "1 2\n", "1\n", json!({"line": 1, "expected": "1", "received": "1 2"})),
        (&by_tokens, "1", "1\n2\n", json!({"line": 2, "expected": "2", "received": null})),
        (&by_bytes, "a\nb ", "a\nb \n", json!({"line": 2, "expected": "b \n", "received": "b "})),
        (&by_bytes, "a\n", "a", json!({"line": 1, "expected": "a", "received": "a\n"})),
        (&by_bytes, "b", "a\n", json!({"line": 1, "expected": "a", "received": "b"})),
    ] {
        assert_eq!(difference(check, output, answer), expected);
    }
    let long = |middle: &str| ["数".repeat(999), "数".repeat(999)].join(middle);
    let found = difference(&by_lines, &long("x"), &long("y"));
    let received = found["received"].as_str().unwrap();
    assert!(received.starts_with("…数") && received.contains('x') && received.ends_with("数…"), "{received}");
    assert!(received.len() <= DIFFERENCE_BYTES);
}

fn crashes(rig: &Rig) {
    let noisy = "for _ in range(200): print('noise' * 20_000, file=sys.stderr)\nprint(3)";
    let job = obeying(&[(noisy, "3"), (&format!("{noisy}\n1 / 0"), "3")]);
    let explanation = explained(rig, &job, "Accepted RuntimeError").remove(0);
    assert!(explanation.error_output.text.ends_with("ZeroDivisionError: division by zero\n"), "{explanation:?}");
    assert!(explanation.error_output.truncated);
    assert_eq!(explanation.error_output.text.len(), EXCERPT_BYTES);
    assert_eq!(explanation.exit_code, Some(1));
    assert_eq!(explanation.output.unwrap().text, "3\n");

    // The larger output is more than either sandbox collects.
    for frames in [1024, 4096] {
        let overflows = format!(r"sys.exit('Overflow\n' + ('at a frame' * 20 + '\n') * {frames} + 'at main')");
        let text = explained(rig, &obeying(&[(&overflows, "")]), "RuntimeError").remove(0).error_output.text;
        assert!(text.starts_with("Overflow\n") && text.ends_with("at main\n"), "{text}");
    }

    let explanation = explained(rig, &obeying(&[("os.abort()", "")]), "RuntimeError").remove(0);
    assert_eq!(explanation.signal.as_deref(), Some("SIGABRT"));
    assert_eq!(explanation.input.text, "os.abort()");
}

fn any_bytes(rig: &Rig) {
    let job = obeying(&[(r"for stream in 1, 2: os.write(stream, b'a\0\xff' * 999)", "3")]);
    let explanation = explained(rig, &job, "WrongAnswer").remove(0);
    for excerpt in [explanation.output.unwrap(), explanation.error_output] {
        assert!(excerpt.text.contains("a\u{fffd}\u{fffd}a") && excerpt.truncated, "{excerpt:?}");
        assert!(excerpt.text.len() <= EXCERPT_BYTES);
    }
}

fn runs(rig: &Rig) {
    let job = with(obeying(&[("print('x' * 2_000_000)", "")]), "/cases/0/answer", Value::Null);
    let explanation = explained(rig, &with(job, "/explain", "every"), "Accepted").remove(0);
    assert_eq!(explanation.output.unwrap().text, "x".repeat(RUN_EXCERPT_BYTES));
    assert_eq!(explanation.expected, None);
}

/// The compiler's message for a script that fails.
#[track_caller]
pub fn syntax_message(rig: &Rig, language: &str, source: &str) -> Option<String> {
    let result = rig.expect(&job(language, source, &[("a secret", "3")]), "RuntimeError");
    result["extra"]["user"]["compileMessage"].as_str().map(str::to_owned)
}

fn syntax_errors(rig: &Rig) {
    let text = syntax_message(rig, "python", "if answer\n    pass").unwrap_or_default();
    assert!(text.contains("SyntaxError") && text.contains("answer"), "{text}");
    // This error would quote the input.
    assert_eq!(syntax_message(rig, "python", "eval(input())"), None);
}

fn prints_before_a_limit(rig: &Rig) {
    // Only the first such case of a run is repeated.
    for (explain, printed) in [("every", &["here\n", ""][..]), ("failures", &[""])] {
        let spins = job("python", "print('here')\nwhile True: pass", &vec![("", ""); printed.len()]);
        let kinds = vec!["TimeLimitExceeded"; printed.len()].join(" ");
        let all = explained(rig, &with(with(spins, CPU, 200), "/explain", explain), &kinds);
        assert_eq!(Vec::from_iter(all.into_iter().map(|one| one.output.unwrap().text)), printed);
    }
}
