//! What the judger reports of a checker or interactor that fails.

use judge_relay_judging::job::result::{CheckerFailure, FAILURE_EXCERPT_BYTES, ProblemProgram};
use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{NO_ISOLATION, Rig, Sandbox, kinds_of, with};
use crate::skips::has_command;
use crate::typed::{job, jury, three};

const LANGUAGES: &str = "plaintext,shell";
const FAULT: &str = "SystemRuntimeError";
/// Every text that must stay out of `result` has this word.
const SECRET: &str = "marzipan";
/// More than any sandbox keeps of the beginning of an error output.
const LONG_LOG_BYTES: usize = 200_000;

#[test]
fn local() {
    let rig = Rig::new(Sandbox::Local, LANGUAGES, &NO_ISOLATION);
    run_cases(&rig, &[&checkers, &interactors, &broken_rules, &the_first_failure_is_kept, &a_long_output_is_cut]);
}

#[test]
fn go_judge() {
    run_cases(&Rig::new(Sandbox::GoJudge, LANGUAGES, &[]), &[&checkers, &interactors]);
}

#[test]
fn only_an_uploaded_checker_fails_by_an_exception_or_silence() {
    let rig = Rig::new(Sandbox::Local, "plaintext,python", &NO_ISOLATION);
    let caught =
        "import traceback\ndef main():\n  try: int('')\n  except ValueError: traceback.print_exc(); exit(1)\nmain()";
    let in_thread = "import threading\nthreading.Thread(target=int, args=['']).start()";
    for (convention, source, uploaded, long_form) in [
        ("heng", "int('')", FAULT, "WrongAnswer"),
        ("testlib", "print('reading', end='', file=__import__('sys').stderr); assert False", FAULT, "WrongAnswer"),
        ("testlib", "input(); input()", FAULT, "WrongAnswer"),
        ("testlib", in_thread, FAULT, "Accepted"),
        ("testlib", caught, "WrongAnswer", "WrongAnswer"),
        ("heng", "exit('expected 4')", "WrongAnswer", "WrongAnswer"),
        ("heng", "pass", FAULT, "WrongAnswer"),
        ("heng", "print('no')", "WrongAnswer", "WrongAnswer"),
        ("testlib", "pass", "Accepted", "Accepted"),
    ] {
        let job = checked_in("python", convention, source);
        rig.expect(&job, uploaded);
        rig.expect(&with(job, "/check/checker/program/defaults", "heng"), long_form);
    }
}

#[test]
fn an_interactors_exception_is_its_fault_unless_the_program_left_first() {
    let rig = Rig::new(Sandbox::Local, "python,shell", &NO_ISOLATION);
    for (interactor, program, kind) in [
        ("math.sqrt(int(input()))", "echo 4", FAULT),
        ("input(); math.sqrt(4)", "echo 4", FAULT),
        ("input()", "", "WrongAnswer"),
        ("int(open(0).read())", "exit 1", "RuntimeError"),
    ] {
        let talks = with(three(program), "/check", "none");
        rig.expect(&with(talks, "/interactor", jury("testlib", "python", interactor)), kind);
    }
}

#[test]
#[ignore = "slow"]
fn exceptions_are_recognized_in_each_language() {
    let java = |body| format!("class Main {{ public static void main(String[] words) {{ {body}; }} }}");
    let go = |body| format!("package main\nimport \"os\"\nfunc main() {{ {body} }}");
    let caught = "try { words[9] = null; } catch (Exception error) { error.printStackTrace(); } System.exit(1)";
    for (language, command, throws, rejects) in [
        ("csharp", "dotnet", "int.Parse(\"\");".to_owned(), "return 1;".to_owned()),
        ("go", "go", go("os.Exit(len(os.Args[9]))"), go("os.Exit(1)")),
        ("java", "java", java("words[9] = null"), java(caught)),
        ("javascript", "node", "null.x".to_owned(), "console.error(Error()); process.exit(1)".to_owned()),
        ("pypy", "pypy3", "int('')".to_owned(), "exit('no')".to_owned()),
        ("ruby", "ruby", "Integer('')".to_owned(), "abort 'no'".to_owned()),
    ] {
        if has_command(command) {
            let rig = Rig::new(Sandbox::Local, &format!("plaintext,{language}"), &[]);
            for (source, kind) in [(throws, FAULT), (rejects, "WrongAnswer")] {
                let job = checked_in(language, "testlib", &source);
                rig.expect(&with(job, "/check/checker/program/limits/memory_bytes", 512 << 20), kind);
            }
        }
    }
}

fn checked_in(language: &str, convention: &str, source: &str) -> Value {
    with(job("plaintext", "3", &[("", "3")]), "/check", json!({"checker": jury(convention, language, source)}))
}

#[track_caller]
fn failure_of(rig: &Rig, job: &Value, kinds: &str) -> CheckerFailure {
    let finish = rig.finish(rig.submit(job));
    assert_eq!(kinds_of(&finish["result"]), kinds, "{finish}");
    assert!(!finish["result"].to_string().contains(SECRET), "{finish}");
    CheckerFailure::read(&finish["checker_failure"]).unwrap_or_else(|| panic!("{finish}"))
}

fn checked(job: Value, convention: &str, source: &str) -> Value {
    with(job, "/check", json!({"checker": jury(convention, "shell", source)}))
}

/// A script that reads a line, logs so many bytes, and fails with that line.
fn crashing(log_bytes: usize) -> String {
    format!(
        r#"read -r line
        yes {SECRET} 2>/dev/null | head -c {log_bytes} >&2
        echo "no number: $line" >&2
        exit 9"#
    )
}

#[track_caller]
fn assert_crash(failure: &CheckerFailure, log_bytes: usize) {
    let errors = &failure.error_output;
    assert!(errors.text.ends_with(&format!("no number: {SECRET}\n")), "{failure:?}");
    assert_eq!(errors.truncated, log_bytes > 0);
    assert!(errors.text.len() <= FAILURE_EXCERPT_BYTES && failure.message.contains("exited with code 9"));
    assert_eq!(failure.case.as_ref().unwrap().output.as_ref().unwrap().text, format!("{SECRET}\n"));
}

fn checkers(rig: &Rig) {
    for convention in ["heng", "testlib", "icpc", "cms"] {
        for log_bytes in [0, LONG_LOG_BYTES] {
            let job = checked(three(&format!("echo {SECRET}")), convention, &crashing(log_bytes));
            let failure = failure_of(rig, &job, FAULT);
            assert_eq!(failure.program, ProblemProgram::Checker);
            assert_crash(&failure, log_bytes);
        }
    }
}

fn interactors(rig: &Rig) {
    let talks = with(three(&format!("echo {SECRET}")), "/check", "none");
    for convention in ["testlib", "icpc"] {
        for log_bytes in [0, LONG_LOG_BYTES] {
            let job = with(talks.clone(), "/interactor", jury(convention, "shell", &crashing(log_bytes)));
            let failure = failure_of(rig, &job, FAULT);
            assert_eq!(failure.program, ProblemProgram::Interactor);
            assert_crash(&failure, log_bytes);
        }
    }
}

fn broken_rules(rig: &Rig) {
    for (convention, source, rule) in [
        ("cms", format!("echo {SECRET}"), "must print a number"),
        ("cms", format!("echo 7; echo {SECRET} >&2"), "7"),
        ("icpc", format!("echo {SECRET} >judgemessage.txt"), "42 or 43"),
        ("testlib", format!("echo FAIL {SECRET} >&2; exit 3"), "code 3"),
    ] {
        let failure = failure_of(rig, &checked(job("plaintext", "3", &[("", "3")]), convention, &source), FAULT);
        assert!(failure.message.contains(rule), "{failure:?}");
        let written = failure.error_output.text + &failure.case.unwrap().checker_output.text;
        assert!(written.contains(SECRET), "{source}: {written}");
    }
}

fn the_first_failure_is_kept(rig: &Rig) {
    let cases = [("0", "a"), ("9", "b"), ("10", "c")];
    let pass_fail = checked(job("plaintext", "3", &cases), "testlib", "read code <$1; exit $code");
    let group = json!([{"name": "g", "points": 10, "rule": "each", "cases": [0, 1, 2], "requires": []}]);
    let scored = with(pass_fail.clone(), "/groups", group);
    for (job, first_kind) in [(pass_fail, "Accepted"), (scored, FAULT)] {
        let case = failure_of(rig, &job, &[first_kind, FAULT, FAULT].join(" ")).case.unwrap();
        assert_eq!(case.number, 2);
        assert_eq!([case.name, case.input.text, case.expected.unwrap().text], ["secret/2", "9", "b"]);
    }
}

fn a_long_output_is_cut(rig: &Rig) {
    for bytes in [FAILURE_EXCERPT_BYTES, FAILURE_EXCERPT_BYTES + 1] {
        let job = checked(job("plaintext", &"x".repeat(bytes), &[("", "3")]), "testlib", "exit 3");
        let output = failure_of(rig, &job, FAULT).case.unwrap().output.unwrap();
        assert_eq!(output.text.len(), FAILURE_EXCERPT_BYTES);
        assert_eq!(output.truncated, bytes > FAILURE_EXCERPT_BYTES);
    }
}

#[test]
fn with_whole_words_an_unknown_message_is_the_checkers_failure() {
    let rig = Rig::new(Sandbox::Local, "plaintext,python", &NO_ISOLATION);
    let job = checked_in("python", "heng", &format!("print('Actual 0, expected {SECRET}')"));
    rig.expect(&job, "Accepted");
    let failure = failure_of(&rig, &with(job, "/check/checker/whole_words", true), FAULT);
    assert!(failure.message.contains("Start the message with the word `ok`"), "{}", failure.message);
    assert!(json!(failure.case.unwrap().checker_output).to_string().contains(SECRET));

    let healthy = checked_in("python", "heng", "import sys; print('ok'); print('read 3', file=sys.stderr)");
    rig.expect(&with(healthy, "/check/checker/whole_words", true), "Accepted");
}
