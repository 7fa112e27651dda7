//! What the judger keeps of a failing case.

use judge_relay_protocol::job::result::{DIFFERENCE_BYTES, EXCERPT_BYTES, Explanation, RUN_EXCERPT_BYTES};
use serde_json::{Value, json};

use crate::harness::{Rig, Sandbox, in_both_sandboxes, kinds_of, program, sum, with};
use crate::typed::{job, obeying};

in_both_sandboxes!(crashes, any_bytes, runs);

#[track_caller]
fn explained(rig: &Rig, job: &Value, kinds: &str) -> Vec<Explanation> {
    let mut finish = rig.finish(rig.submit(job));
    assert_eq!(kinds_of(&finish["result"]), kinds, "{finish}");
    serde_json::from_value(finish["explanations"].take()).unwrap_or_default()
}

#[test]
fn only_the_first_failure_and_samples() {
    let rig = Rig::new(Sandbox::Local, "plaintext", &[]);
    let job = job("plaintext", "3", &["3", "4", "5", "6"].map(|answer| ("", answer)));
    let job = with(with(job, "/cases/3/is_sample", true), "/cases/3/is_public", true);
    let all = explained(&rig, &job, "Accepted WrongAnswer WrongAnswer WrongAnswer");
    assert_eq!(all.iter().map(|one| (one.case, one.public)).collect::<Vec<_>>(), [(2, false), (4, true)]);
    // An older service would not hide them.
    assert_eq!(explained(&rig, &sum(program("plaintext", "4")), "WrongAnswer"), []);
}

#[test]
fn the_first_difference() {
    let rig = Rig::new(Sandbox::Local, "plaintext", &[]);
    let difference = |check: &Value, output: &str, answer: &str| {
        let job = with(job("plaintext", output, &[("", answer)]), "/check", check.clone());
        rig.finish(rig.submit(&job))["explanations"][0]["difference"].take()
    };
    let by_lines = json!("heng_comparison");
    let by_tokens = json!({"icpc_comparison": {"arguments": ["float_tolerance", "0.1"]}});
    for (check, output, answer, expected) in [
        (&by_lines, "a \n12\n", "a\n1 2\n", json!({"line": 2, "expected": "1 2", "received": "12"})),
        (&by_lines, "a\n", "a\nb\n", json!({"line": 2, "expected": "b", "received": null})),
        (&by_lines, "a\nb", "a\n", json!({"line": 2, "expected": null, "received": "b"})),
        (&by_tokens, "1.01\n\n5\n", "1 2\n", json!({"line": 3, "expected": "1 2", "received": "5"})),
    ] {
        assert_eq!(difference(check, output, answer), expected);
    }
    let long = |middle: &str| ["数".repeat(999), "数".repeat(999)].join(middle);
    let found = difference(&by_lines, &long("x"), &long("y"));
    let received = found["received"].as_str().unwrap();
    assert!(received.starts_with("…数") && received.contains('x') && received.ends_with("数…"), "{received}");
    assert!(received.len() <= DIFFERENCE_BYTES);
}

fn crashes(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "python", &[]);
    let noisy = "for _ in range(20_000): print('noise' * 200, file=sys.stderr)\nprint(3)";
    let job = obeying(&[(noisy, "3"), (&format!("{noisy}\n1 / 0"), "3")]);
    let explanation = explained(&rig, &job, "Accepted RuntimeError").remove(0);
    assert!(explanation.error_output.text.ends_with("ZeroDivisionError: division by zero\n"), "{explanation:?}");
    assert!(explanation.error_output.truncated);
    assert_eq!(explanation.error_output.text.len(), EXCERPT_BYTES);
    assert_eq!(explanation.exit_code, Some(1));
    assert_eq!(explanation.output.unwrap().text, "3\n");

    let explanation = explained(&rig, &obeying(&[("os.abort()", "")]), "RuntimeError").remove(0);
    assert_eq!(explanation.signal.as_deref(), Some("SIGABRT"));
    assert_eq!(explanation.input.text, "os.abort()");
}

fn any_bytes(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "python", &[]);
    let job = obeying(&[(r"for stream in 1, 2: os.write(stream, b'a\0\xff' * 999)", "3")]);
    let explanation = explained(&rig, &job, "WrongAnswer").remove(0);
    for excerpt in [explanation.output.unwrap(), explanation.error_output] {
        assert!(excerpt.text.contains("a\u{fffd}\u{fffd}a") && excerpt.truncated, "{excerpt:?}");
        assert!(excerpt.text.len() <= EXCERPT_BYTES);
    }
}

fn runs(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "python", &[]);
    let job = with(obeying(&[("print('x' * 2_000_000)", "")]), "/cases/0/answer", Value::Null);
    let explanation = explained(&rig, &with(job, "/explain", "every"), "Accepted").remove(0);
    assert_eq!(explanation.output.unwrap().text, "x".repeat(RUN_EXCERPT_BYTES));
    assert_eq!(explanation.expected, None);
}
