//! ICPC problems with several passes.

use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{Rig, Sandbox, with};
use crate::typed::{job, jury};

const LANGUAGES: &str = "plaintext,shell";
const FAULT: &str = "SystemRuntimeError";
/// Hands the output on as the next input until it is the answer, and keeps all outputs in a file of its own.
const HANDS_ON: &str = r#"read output || exit 43
    [ ! -e "$3nextpass.in" ] || exit 1
    printf '%s ' "$output" >>"$3history"
    cat "$3history" >"$3judgemessage.txt"
    [ "$output" = "$(cat "$2")" ] && exit 42
    [ "$output" != wrong ] || exit 43
    echo "$output" >"$3nextpass.in"
    exit 42"#;
const ADDS_ONE: &str = "read value; echo $((value + 1))";

#[test]
fn local() {
    run_cases(
        &Rig::new(Sandbox::Local, LANGUAGES, &[]),
        &[
            &verdicts,
            &a_rejection_ends_the_case,
            &one_pass_too_many,
            &passes_share_no_file,
            &later_inputs_stay_secret,
            &refusals,
        ],
    );
}

#[test]
fn go_judge() {
    run_cases(&Rig::new(Sandbox::GoJudge, LANGUAGES, &[]), &[&verdicts, &passes_share_no_file]);
}

/// The program must turn 700 into 703, in so many passes at most.
fn with_checker(most: u32, source: &str) -> Value {
    let job = with(job("shell", source, &[("700\n", "703")]), "/passes", most);
    with(job, "/check", json!({"checker": jury("icpc", "shell", HANDS_ON)}))
}

fn with_interactor(most: u32, source: &str) -> Value {
    let interactor = jury("icpc", "shell", &format!("cat \"$1\"\n{HANDS_ON}"));
    with(with(with_checker(most, source), "/check", "none"), "/interactor", interactor)
}

fn verdicts(rig: &Rig) {
    for job in [with_checker, with_interactor] {
        let message = |source: &str, kind| rig.expect(&job(3, source), kind)["cases"][0]["extraMessage"].take();
        assert_eq!(message(ADDS_ONE, "Accepted"), "701 702 703");
        let second = |fault: &str| format!("read value; [ $value = 700 ] || {{ {fault}; }}; echo 701");
        assert_eq!(message(&second("echo wrong; exit"), "WrongAnswer"), "in pass 2: 701 wrong");
        assert_eq!(rig.expect(&job(5, ADDS_ONE), "Accepted")["cases"][0]["passes"], 3);
        // The validator asks for a third pass, which must not hide the crash.
        assert!(message(&second("echo 702; exit 1"), "RuntimeError").as_str().unwrap().starts_with("in pass 2"));
    }
}

fn a_rejection_ends_the_case(rig: &Rig) {
    let opens_early = jury("icpc", "shell", r#": >"$3nextpass.in"; read output; exit 43"#);
    rig.expect(&with(with_checker(2, "echo 1"), "/check/checker", opens_early.clone()), "WrongAnswer");
    for (source, kind) in [("echo 1", "WrongAnswer"), ("exit 1", "RuntimeError")] {
        rig.expect(&with(with_interactor(2, source), "/interactor", opens_early.clone()), kind);
    }
}

fn one_pass_too_many(rig: &Rig) {
    for (job, program) in [(with_checker(2, ADDS_ONE), "checker"), (with_interactor(2, ADDS_ONE), "interactor")] {
        let finish = rig.finish(rig.submit(&job));
        assert_eq!(finish["result"]["cases"][0]["kind"], FAULT, "{finish}");
        assert_eq!(finish["checker_failure"]["program"], program, "{finish}");
        assert!(finish.to_string().contains("more than 2 passes"), "{finish}");
    }
}

fn passes_share_no_file(rig: &Rig) {
    let looks_around = format!("[ -e trace -o -e feedback -o -e history ] && exit 1; : >trace; {ADDS_ONE}");
    rig.expect(&with_checker(3, &looks_around), "Accepted");
}

fn later_inputs_stay_secret(rig: &Rig) {
    let repeats = "read value; echo heard $value >&2; [ $value = 700 ] && echo 701 || echo wrong";
    let finish = rig.finish(rig.submit(&with(with_checker(3, repeats), "/cases/0/is_public", true)));
    assert!(!finish.to_string().contains("heard 701"), "{finish}");
}

fn refusals(rig: &Rig) {
    for most in [1, 101] {
        rig.expect_refusal(&with_checker(most, ""), "passes must be from 2 to 100");
    }
    rig.expect_refusal(&with(with_checker(2, ""), "/check", "heng_comparison"), "with the convention icpc");
}
