//! testlib's convention, checks after an interactor, and checkers or interactors that are broken or slow.

use serde_json::{Value, json};

use crate::cases::{Case, run_cases};
use crate::harness::{Rig, Sandbox, with};
use crate::typed::{CPU, job, jury, obeying, three};

const LANGUAGES: &str = "c,python,plaintext,shell";
const IN_BOTH_SANDBOXES: &[&dyn Case<Rig>] =
    &[&the_interactors_file_is_checked, &a_jury_that_cannot_start, &the_record_overflows];
/// Like most programs, it fails at the end of its input.
const ECHO: &str = "read line && echo $line";

#[test]
fn local() {
    let further: &[&dyn Case<Rig>] = &[
        &exit_codes_rule,
        &an_interactors_time_is_its_own,
        &a_busy_interactor_may_lose_its_peer,
        &an_interactors_memory_is_its_own,
    ];
    run_cases(&Rig::new(Sandbox::Local, LANGUAGES, &[]), &[IN_BOTH_SANDBOXES, further].concat());
}

#[test]
fn go_judge() {
    run_cases(&Rig::new(Sandbox::GoJudge, LANGUAGES, &[]), IN_BOTH_SANDBOXES);
}

fn checked(job: Value, checker: Value) -> Value {
    with(job, "/check", json!({"checker": checker}))
}

fn interactive(job: Value, interactor: Value) -> Value {
    with(with(job, "/check", "none"), "/interactor", interactor)
}

fn exit_codes_rule(rig: &Rig) {
    let obeys = r#"read -r code words <$1; printf %b "$words" >&2; exit $code"#;
    let table = [
        ("7 points 0.5", "SystemRuntimeError"),
        ("0", "Accepted"),
        (r"0 n = 1\nok fine", "Accepted"),
        ("1 wrong answer", "WrongAnswer"),
        ("2 wrong output format", "PresentationError"),
        ("3 FAIL", "SystemRuntimeError"),
        ("0 partially correct (0) none", "WrongAnswer"),
        ("50 partially correct (50) half", "WrongAnswer"),
    ];
    let job = checked(job("plaintext", "3", &table.map(|(input, _)| (input, ""))), jury("testlib", "shell", obeys));
    rig.expect_message(&job, &table.map(|(_, kind)| kind).join(" "), "gives points that the problem does not expect");
}

fn the_interactors_file_is_checked(rig: &Rig) {
    let records = r#"read number <$1; echo $number; read line; printf %s "$line" >$2"#;
    let echo = job("shell", ECHO, &[("3", "3"), ("0", "3"), ("0", ""), ("", "3")]);
    let dialogue = interactive(echo, jury("testlib", "shell", records));
    rig.expect(&dialogue, "Accepted Accepted Accepted Accepted");
    let compared = with(dialogue.clone(), "/check", json!({"icpc_comparison": {"arguments": []}}));
    rig.expect(&compared, "Accepted WrongAnswer Accepted Accepted");
    let checker = jury("testlib", "shell", r#"read output <$2; read answer <$3; [ "$output" = "$answer" ]"#);
    rig.expect(&checked(dialogue, checker), "Accepted WrongAnswer WrongAnswer WrongAnswer");
}

fn a_jury_that_cannot_start(rig: &Rig) {
    for (convention, source) in [("heng", "import of_the_jury"), ("testlib", "print 'ok'")] {
        let broken = jury(convention, "python", source);
        rig.expect_message(&checked(three("echo 3"), broken.clone()), "SystemRuntimeError", "cannot start");
        rig.expect_message(&interactive(three(ECHO), broken), "SystemRuntimeError", "cannot start");
    }
    let quotes_output = checked(three("echo 'ImportError: x'"), jury("heng", "python", "int(input())"));
    rig.expect_message(&quotes_output, "SystemRuntimeError", "uncaught exception");
}

fn an_interactors_time_is_its_own(rig: &Rig) {
    // It uses more than the program's CPU limit, and answers just after the program's wall limit of 1.6 s.
    let slow = "import time\nwhile time.process_time() < 0.3: pass\ntime.sleep(1.4)\nprint(1, flush=True)\ninput()";
    let dialogue = with(interactive(three(ECHO), jury("testlib", "python", slow)), CPU, 200);
    rig.expect(&dialogue, "Accepted");
    rig.expect(&with(dialogue, "/interactor/program/limits/cpu_ms", 200), "SystemTimeLimitExceed");
}

fn a_busy_interactor_may_lose_its_peer(rig: &Rig) {
    let slow = jury("icpc", "shell", "sleep 2.5; echo 1; read line && exit 42");
    rig.expect(&with(interactive(three(ECHO), slow), CPU, 100), "Accepted");
}

fn an_interactors_memory_is_its_own(rig: &Rig) {
    let greedy = jury("testlib", "python", "table = b'x' * (200 << 20)");
    rig.expect(&interactive(three(ECHO), greedy), "SystemMemoryLimitExceed");
}

/// With the wall limit of each case, this job would outlast the test.
#[test]
fn further_rejections_are_quick() {
    let rig = Rig::new(Sandbox::Local, "shell", &["--slots", "1"]);
    let rejects = jury("testlib", "shell", "read line <$1; echo $line; exit 1");
    let reads_on = obeying(&[("true", ""), ("read line", ""), ("read line", "")]);
    rig.expect(&with(interactive(reads_on, rejects), CPU, 60_000), "WrongAnswer WrongAnswer WrongAnswer");
}

/// Several of these programs wait out their wall limit, which grows with their CPU limit and with the host's load.
/// They are in C, so that a small CPU limit is enough.
fn the_record_overflows(rig: &Rig) {
    let records = jury("testlib", "shell", "exec head -n 1 >$2");
    let records = with(records, "/program/limits/output_bytes", 64 << 10);
    let fills_memory =
        "volatile char *table = malloc(200 << 20); for (int i = 0; i < 200 << 20; i += 4096) table[i] = 1;";
    for (then, cpu_ms, kind) in [
        ("for (;;);", 100, "TimeLimitExceeded"),
        (fills_memory, 10_000, "MemoryLimitExceeded"),
        ("pause();", 100, "SystemOutpuLimitExceeded"),
        ("while (getchar() == EOF);", 200, "SystemOutpuLimitExceeded"),
        ("if (getchar() == EOF) return 1;", 100, "SystemOutpuLimitExceeded"),
    ] {
        let source = format!(
            r#"#include <stdio.h>
            #include <stdlib.h>
            #include <unistd.h>
            int main() {{ printf("%0100000d\n", 3); fflush(stdout); {then} }}"#
        );
        let talks = job("c", &source, &[("", "3")]);
        rig.expect(&with(with(talks, CPU, cpu_ms), "/interactor", records.clone()), kind);
    }
}
