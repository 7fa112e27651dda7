//! Cases that run in idle slots give the result that they would give one by one.

use serde_json::{Value, json};

use crate::harness::{Rig, Sandbox, until, with};
use crate::isolation::is_running;
use crate::scheduling::withdraw;
use crate::typed::{CPU, SLEEP, SPIN, SPIN_LIMIT_MS, obeying};

#[test]
fn local() {
    the_first_failing_case_decides(&two_slots(Sandbox::Local, &[]));
}

#[test]
fn go_judge() {
    the_first_failing_case_decides(&two_slots(Sandbox::GoJudge, &[]));
}

fn two_slots(sandbox: Sandbox, flags: &[&str]) -> Rig {
    Rig::new(sandbox, "shell", &[&["--slots", "2", "--drain-ms", "0", "--download-allow", "loopback"], flags].concat())
}

/// Judges cases that all time out, and returns how often each was started.
fn starts_of_spinning<const N: usize>(rig: &Rig) -> [usize; N] {
    let job = with(obeying(&[("", ""); N]), CPU, SPIN_LIMIT_MS);
    starts(rig, job, [SPIN; N], &["TimeLimitExceeded"; N].join(" "))
}

/// Judges these cases, and returns how often each was started: every run downloads its input.
fn starts<const N: usize>(rig: &Rig, mut job: Value, codes: [&str; N], kinds: &str) -> [usize; N] {
    for (index, code) in codes.iter().enumerate() {
        let url = rig.web.file(&format!("/case/{index}"), *code);
        job["files"][format!("{}.in", index + 1)] = json!({"remote": {"url": url}});
    }
    rig.expect(&job, kinds);
    std::array::from_fn(|index| rig.web.requests(&format!("/case/{index}")).len())
}

fn stopping_at_failure(cases: &[(&str, &str)]) -> Value {
    with(with(obeying(cases), "/policy", "fuse"), CPU, 60_000)
}

fn the_first_failing_case_decides(rig: &Rig) {
    let slow_and_wrong = ("sleep 0.5; echo 4", "3");
    for second in ["exit 1", "echo 3", SLEEP] {
        rig.expect(&stopping_at_failure(&[slow_and_wrong, (second, "3")]), "WrongAnswer Unjudged");
    }
    let lacks_file = with(stopping_at_failure(&[slow_and_wrong; 2]), "/cases/1/input", "missing");
    rig.expect(&lacks_file, "WrongAnswer Unjudged");

    let finish = rig.finish(rig.submit(&obeying(&[slow_and_wrong, ("exit 1", "3")])));
    let explained: Vec<_> = finish["explanations"].as_array().unwrap().iter().map(|one| &one["case"]).collect();
    assert_eq!(explained, [1, 2]);
}

#[test]
fn a_time_out_is_repeated_alone() {
    let rig = two_slots(Sandbox::Local, &[]);
    // The first two start together. From then on each case runs alone, so one run of it is enough.
    assert_eq!(starts_of_spinning::<3>(&rig), [2, 2, 1]);
}

#[test]
fn other_failures_get_no_second_chance() {
    let rig = two_slots(Sandbox::Local, &[]);
    let job = obeying(&[("", ""); 3]);
    assert_eq!(starts(&rig, job, ["echo 4", "exit 1", "true"], "WrongAnswer RuntimeError Accepted"), [1; 3]);
}

#[test]
fn empty_outputs_get_two_second_chances() {
    let rig = two_slots(Sandbox::Local, &["--parallel-cases", "false"]);
    let group = json!({"name": "all", "points": 100, "rule": "each", "cases": [0, 1, 2, 3], "requires": []});
    let scored = with(obeying(&[("", "3"); 4]), "/groups", json!([group]));
    assert_eq!(starts(&rig, scored, ["true"; 4], &["WrongAnswer"; 4].join(" ")), [2, 2, 1, 1]);
}

#[test]
fn a_setting_turns_it_off() {
    let rig = two_slots(Sandbox::Local, &["--parallel-cases", "false"]);
    assert_eq!(starts_of_spinning::<2>(&rig), [1; 2]);
}

#[test]
fn a_new_job_gets_the_borrowed_slot() {
    let rig = two_slots(Sandbox::Local, &[]);
    let markers = [996, 997, 998].map(|seconds| format!("{seconds}.{}", std::process::id()));
    let [first, second, other] = markers.each_ref().map(|seconds| format!("exec sleep {seconds}"));
    let until_running =
        |wanted: [bool; 3]| until(|| markers.each_ref().map(|marker| is_running(marker)), |seen| *seen == wanted);

    rig.submit(&stopping_at_failure(&[(&first, ""), (&second, "")]));
    until_running([true, true, false]);
    let newcomer = rig.submit(&stopping_at_failure(&[(&other, "")]));
    until_running([true, false, true]);
    withdraw(&rig, newcomer);
    until_running([true, true, false]);
}

#[test]
fn another_job_borrows_nothing_beside_a_repetition() {
    let flags = ["--slots", "3", "--drain-ms", "0", "--download-allow", "loopback"];
    let rig = Rig::new(Sandbox::Local, "shell", &flags);
    let by_url = json!({"remote": {"url": rig.web.file("/borrowing", SLEEP)}});
    rig.submit(&with(stopping_at_failure(&[(SLEEP, ""); 2]), "/files/2.in", by_url));
    rig.web.until_request("/borrowing");

    assert_eq!(starts_of_spinning::<1>(&rig), [2]);
    // The case in the borrowed slot was ended, and now starts again.
    until(|| rig.web.requests("/borrowing"), |all| all.len() == 2);
}
