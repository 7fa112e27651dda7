//! The ICPC rules for the comparison, validators and interactors.

use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{Rig, Sandbox, plain, program, request, special, with};
use crate::typed::{SPIN, job, jury};

const CPU: &str = "/limit/runtime/cpuTime";
const LANGUAGES: &str = "plaintext,shell";

#[test]
fn local() {
    run_cases(
        &Rig::new(Sandbox::Local, LANGUAGES, &[]),
        &[&the_comparison, &validators, &interactors, &further_passes, &team_messages],
    );
}

#[test]
fn go_judge() {
    run_cases(
        &Rig::new(Sandbox::GoJudge, LANGUAGES, &[]),
        &[&the_comparison, &validators, &interactors, &further_passes, &team_messages],
    );
}

fn icpc(program: Value, arguments: Value) -> Value {
    with(program, "/environment/options", json!({"icpc": true, "arguments": arguments}))
}

fn shell(source: &str) -> Value {
    program("shell", source)
}

fn the_comparison(rig: &Rig) {
    let judged = |arguments| {
        let user = icpc(program("plaintext", "yes\n 0.333"), arguments);
        request(user, &[("", "YES 0.333"), ("", "yes 0.3333"), ("", "yes0.333")])
    };
    rig.expect(&judged(Value::Null), "Accepted WrongAnswer WrongAnswer");
    rig.expect(&judged(json!(["case_sensitive", "float_tolerance", "1e-3"])), "WrongAnswer Accepted WrongAnswer");
    rig.expect_refusal(&judged(json!(["fuzzy"])), "judge.user.environment.options.arguments must not have fuzzy");
    rig.expect_refusal(&judged(json!("case_sensitive")), "arguments must be a list of texts");
}

fn validators(rig: &Rig) {
    let reads_all = shell(
        r#"printf %50000s noise; printf %50000s noise >&2
        set -eC
        printf '[%s]' "$(cat "$1")" "$(cat "$2")" "$(cat)" "$4" "$5" $# >"$3judgemessage.txt"
        exit 42"#,
    );
    let two_cases = request(program("plaintext", "u"), &[("i", "a"); 2]);
    let result = rig.expect(&special(two_cases, icpc(reads_all, json!(["$HOME", "a b"]))), "Accepted Accepted");
    assert_eq!(result["cases"][1]["extraMessage"], "[i][a][u][$HOME][a b][5]");

    let obeys = shell(r#"echo ok >&2; read code <"$1"; exit $code"#);
    let codes = request(program("plaintext", ""), &[("42", ""), ("43", ""), ("0", ""), ("1", "")]);
    let result = rig.expect(
        &special(codes.clone(), icpc(obeys.clone(), json!([]))),
        "Accepted WrongAnswer SystemRuntimeError SystemRuntimeError",
    );
    assert_eq!(result["cases"][1]["extraMessage"], "ok");
    assert!(result["cases"][2]["extraMessage"].as_str().unwrap().contains("42 or 43"), "{result}");
    // The convention is never guessed.
    rig.expect(&special(codes, obeys), "SystemRuntimeError SystemRuntimeError Accepted WrongAnswer");
    rig.expect_message(&special(plain(), shell("exit 0")), "WrongAnswer", "the convention heng");
    rig.expect_message(&special(plain(), shell("echo Correct")), "WrongAnswer", "Correct\nthe checker or interactor");
    let rejected = rig.expect(&special(plain(), shell("echo Wrong sum")), "WrongAnswer");
    assert_eq!(rejected["cases"][0]["extraMessage"], "Wrong sum");
    rig.expect(&special(plain(), icpc(with(shell(SPIN), CPU, 200), json!([]))), "SystemTimeLimitExceed");
}

fn interactors(rig: &Rig) {
    let validator = shell(
        r#"read guess
        read secret <"$1"
        echo "guessed $guess" >"$3judgemessage.txt"
        echo thanks
        case $guess in bug) exit 0 ;; "$secret") exit 42 ;; *) exit 43 ;; esac"#,
    );
    let game = |user: Value| {
        let request = with(request(user, &[("7", "")]), "/judge/type", "interactive");
        with(request, "/judge/interactor", icpc(validator.clone(), json!([])))
    };
    rig.expect_message(&game(shell("echo 7")), "Accepted", "guessed 7");
    rig.expect(&game(shell("exit 0")), "WrongAnswer");
    // The validator rejects first. Then the program fails at the end of its input, or writes for ever.
    rig.expect_message(&game(shell("echo 6; while read line; do :; done; exit 1")), "WrongAnswer", "guessed 6");
    rig.expect_message(&game(with(shell("while :; do echo 6; done"), CPU, 500)), "WrongAnswer", "guessed 6");
    // The program fails first, and the validator rejects the end of its input.
    rig.expect(&game(shell("exit 1")), "RuntimeError");
    rig.expect(&game(with(shell(SPIN), CPU, 200)), "TimeLimitExceeded");
    // Acceptance does not excuse a later failure, but a failure of the validator comes before all.
    rig.expect(&game(shell("echo 7; while read line; do :; done; exit 1")), "RuntimeError");
    rig.expect(&game(shell("echo bug; exit 1")), "SystemRuntimeError");
}

fn further_passes(rig: &Rig) {
    let validator = |code: u8| icpc(shell(&format!(r#": >"$3nextpass.in"; exit {code}"#)), json!([]));
    rig.expect_message(&special(plain(), validator(42)), "SystemRuntimeError", "only one pass");
    rig.expect(&special(plain(), validator(43)), "WrongAnswer");
    for user in ["exit 0", "exit 1"] {
        let game = with(request(shell(user), &[("", "")]), "/judge/type", "interactive");
        rig.expect_message(&with(game, "/judge/interactor", validator(42)), "SystemRuntimeError", "only one pass");
    }
}

fn team_messages(rig: &Rig) {
    // The message must not be mistaken for the wrapper's own notes.
    let validator = r#"read output; [ $output = quiet ] && exit 42
        printf 'nextpass.in 1\n%s\0%5000s.' $output >"$3teammessage.txt"; exit $output"#;
    let job = job("shell", "cat", &[("42\n", ""), ("quiet\n", ""), ("43\n", ""), ("1\n", "")]);
    let job =
        with(with(job, "/check", json!({"checker": jury("icpc", "shell", validator)})), "/cases/0/is_public", true);
    let result = rig.expect(&job, "Accepted Accepted WrongAnswer SystemRuntimeError");
    assert!(!result.to_string().contains("nextpass"), "{result}");
    let expected = json!([
        {"case": 1, "public": true, "text": "nextpass.in 1\n42\u{fffd}"},
        {"case": 3, "public": false, "text": "nextpass.in 1\n43\u{fffd}"},
    ]);
    assert_eq!(rig.finish(rig.submit(&job))["team_messages"], expected);
}
