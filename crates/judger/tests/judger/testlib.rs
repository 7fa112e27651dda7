//! testlib's convention, checks after an interactor, and checkers or interactors that are broken or slow.

use serde_json::{Value, json};

use crate::harness::{Rig, Sandbox, in_both_sandboxes, with};
use crate::typed::{CPU, job, jury, three};

in_both_sandboxes!(the_interactors_file_is_checked, a_jury_that_cannot_start, the_record_overflows);

fn checked(job: Value, checker: Value) -> Value {
    with(job, "/check", json!({"checker": checker}))
}

fn interactive(job: Value, interactor: Value) -> Value {
    with(with(job, "/check", "none"), "/interactor", interactor)
}

#[test]
fn exit_codes_rule() {
    let rig = Rig::new(Sandbox::Local, "python,plaintext", &[]);
    let obeys = "import sys\ncode, _, words = open(sys.argv[1]).read().partition(' ')\n\
                 sys.stderr.write(words); sys.exit(int(code))";
    let table = [
        ("7 points 0.5", "SystemRuntimeError"),
        ("0", "Accepted"),
        ("0 n = 1\nok fine", "Accepted"),
        ("1 wrong answer", "WrongAnswer"),
        ("2 wrong output format", "PresentationError"),
        ("3 FAIL", "SystemRuntimeError"),
        ("0 partially correct (0) none", "WrongAnswer"),
        ("50 partially correct (50) half", "WrongAnswer"),
    ];
    let job = checked(job("plaintext", "3", &table.map(|(input, _)| (input, ""))), jury("testlib", obeys));
    rig.expect_message(&job, &table.map(|(_, kind)| kind).join(" "), "points 0.5");
}

fn the_interactors_file_is_checked(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "python", &[]);
    let records = "import sys\nprint(open(sys.argv[1]).read(), flush=True)\nopen(sys.argv[2], 'w').write(input())";
    let echo = job("python", "print(input())", &[("3", "3"), ("0", "3"), ("0", ""), ("", "3")]);
    let dialogue = interactive(echo, jury("testlib", records));
    rig.expect(&dialogue, "Accepted Accepted Accepted Accepted");
    let compared = with(dialogue.clone(), "/check", json!({"icpc_comparison": {"arguments": []}}));
    rig.expect(&compared, "Accepted WrongAnswer Accepted Accepted");
    let checker = jury("testlib", "import sys; sys.exit(open(sys.argv[2]).read() != open(sys.argv[3]).read())");
    rig.expect(&checked(dialogue, checker), "Accepted WrongAnswer WrongAnswer WrongAnswer");
}

fn a_jury_that_cannot_start(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "python", &[]);
    for (convention, source) in [("heng", "import of_the_jury"), ("testlib", "print 'ok'")] {
        let broken = jury(convention, source);
        rig.expect_message(&checked(three("print(3)"), broken.clone()), "SystemRuntimeError", "cannot start");
        rig.expect_message(&interactive(three("input()"), broken), "SystemRuntimeError", "cannot start");
    }
    rig.expect(&checked(three("print('ImportError: x')"), jury("heng", "int(input())")), "WrongAnswer");
}

#[test]
fn an_interactors_time_is_its_own() {
    let rig = Rig::new(Sandbox::Local, "python", &[]);
    let slow = jury("testlib", "import time\nwhile time.process_time() < 2.1: pass\nprint(1, flush=True)\ninput()");
    let dialogue = with(interactive(three("print(input())"), slow), CPU, 300);
    rig.expect(&dialogue, "Accepted");
    rig.expect(&with(dialogue, "/interactor/program/limits/cpu_ms", 200), "SystemTimeLimitExceed");
}

#[test]
fn a_busy_interactor_may_lose_its_peer() {
    let rig = Rig::new(Sandbox::Local, "python", &[]);
    let slow = jury("icpc", "import time\ntime.sleep(2.5)\nprint(1, flush=True)\ninput()\nexit(42)");
    rig.expect(&with(interactive(three("print(input())"), slow), CPU, 200), "Accepted");
}

#[test]
fn an_interactors_memory_is_its_own() {
    let rig = Rig::new(Sandbox::Local, "python", &[]);
    let greedy = jury("testlib", "table = b'x' * (200 << 20)");
    rig.expect(&interactive(three("input()"), greedy), "SystemMemoryLimitExceed");
}

/// With the wall limit of each case, this job would outlast the test.
#[test]
fn further_rejections_are_quick() {
    let rig = Rig::new(Sandbox::Local, "python", &["--slots", "1"]);
    let rejects = jury("testlib", "import sys\nprint(open(sys.argv[1]).read(), flush=True)\nexit(1)");
    let reads_on = job("python", "exec(input())", &[("pass", ""), ("input()", ""), ("input()", "")]);
    rig.expect(&with(interactive(reads_on, rejects), CPU, 60_000), "WrongAnswer WrongAnswer WrongAnswer");
}

/// Several of these programs wait out their wall limit, which grows with their CPU limit and with the host's load.
/// They are in C, so that a small CPU limit is enough.
fn the_record_overflows(sandbox: Sandbox) {
    let rig = Rig::new(sandbox, "c,python", &[]);
    let records = jury("testlib", "import sys; open(sys.argv[2], 'w').write(input())");
    let records = with(records, "/program/limits/output_bytes", 64 << 10);
    let fills_memory = "volatile char *table = malloc(200 << 20); for (int i = 0; i < 200 << 20; i++) table[i] = 1;";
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
