//! The pipes and the core of a dialogue.

use serde_json::Value;

use crate::harness::{GoJudge, Rig, Sandbox, with};
use crate::sandboxes::judger;
use crate::skips::has_two_cores;
use crate::typed::{CPU, SLEEP, jury, obeying};

/// Sends its input to the program, and accepts the reply 3.
const WANTS_THREE: &str = r#"cat $1; echo; read reply; [ "$reply" = 3 ]"#;
/// Writes more than a pipe holds, so it still writes after the interactor has ended.
const WRITES_ON: &str = "exec head -c 2000000 /dev/zero";

/// Spins unless it has several cores, like a program whose threads wait for each other in a loop.
const NEEDS_CORES: &str = "[ $(nproc) = 1 ] && while :; do :; done; echo 3";
const SPINS: &str = "while :; do :; done";

/// In each case, the program executes one of these lines.
fn dialogue(lines: &[&str], interactor: &str) -> Value {
    let cases: Vec<_> = lines.iter().map(|line| (*line, "")).collect();
    with(with(obeying(&cases), "/check", "none"), "/interactor", jury("testlib", "shell", interactor))
}

#[test]
fn direct_pipes_come_first() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &[]).ready();
    let right_and_late = format!("echo 3; {WRITES_ON}");
    let wrong_and_late = format!("echo 4; {WRITES_ON}");
    for (lines, kinds, direct_dialogues) in [
        (["echo 3"; 3], "Accepted Accepted Accepted", 3),
        (["echo 3", right_and_late.as_str(), "echo 3"], "Accepted Accepted Accepted", 2),
        ([wrong_and_late.as_str(), "echo 3", "echo 4"], "WrongAnswer Accepted WrongAnswer", 1),
        (["echo 4"; 3], "WrongAnswer WrongAnswer WrongAnswer", 1),
    ] {
        let before = sandbox.server.runs_of("with direct pipes");
        rig.expect(&dialogue(&lines, WANTS_THREE), kinds);
        assert_eq!(sandbox.server.runs_of("with direct pipes") - before, 2 * direct_dialogues, "{lines:?}");
    }
    // The interactor may be the late writer too.
    rig.expect(&dialogue(&["echo 3"], &format!("{WANTS_THREE} && {WRITES_ON}")), "Accepted");
}

#[test]
fn both_sides_share_a_core() {
    let cores = "grep Cpus_allowed_list /proc/self/status | cut -f 2";
    let compares = format!(r#"cat $1; echo; read theirs; [ "$theirs" -eq "$({cores})" ]"#);
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        Rig::new(sandbox, "shell", &[]).expect(&dialogue(&[cores], &compares), "Accepted");
    }
}

#[test]
fn a_time_out_is_repeated_on_all_cores() {
    if !has_two_cores() {
        return;
    }
    let needs_one_core = "[ $(nproc) = 1 ] && echo 3";
    for sandbox in [Sandbox::Local, Sandbox::GoJudge] {
        let rig = Rig::new(sandbox, "shell", &["--slots", "1"]);
        let judge = |lines: &[&str], kinds| rig.expect(&with(dialogue(lines, WANTS_THREE), CPU, 200), kinds);
        // These are more cases than a job has second chances.
        judge(&[NEEDS_CORES; 3], "Accepted Accepted Accepted");
        judge(&[SPINS, needs_one_core], "TimeLimitExceeded Accepted");
    }
}

/// Each interactor loses its peer in the first run, and then ends in a way that could be a fault of its own.
#[test]
fn an_interactors_end_hides_no_time_out() {
    if !has_two_cores() {
        return;
    }
    let rig = Rig::new(Sandbox::Local, "shell", &["--slots", "1"]);
    for (convention, ending) in [("heng", "read reply || exit 0; echo ok >&2"), ("icpc", "read reply && exit 42")] {
        let interactor = jury(convention, "shell", &format!("cat $1; echo; {ending}"));
        let job = with(dialogue(&[NEEDS_CORES], WANTS_THREE), "/interactor", interactor);
        rig.expect(&with(job, CPU, 200), "Accepted");
    }
}

/// A busy host can cause the wall limit, and with it the failure of an interactor that loses its peer.
#[test]
fn an_interactors_end_hides_no_wall_limit() {
    let sandbox = GoJudge::start();
    let rig = judger(&[&sandbox], "shell", &[]).ready();
    let interactor = jury("icpc", "shell", "cat $1; echo; read reply && exit 42");
    let job = with(dialogue(&[SLEEP], WANTS_THREE), "/interactor", interactor);
    let before = sandbox.server.runs_of("case.answer");
    rig.expect(&with(job, CPU, 200), "SystemRuntimeError");
    // The dialogue runs over direct pipes, over drained ones, and at least once more to confirm the failure.
    let dialogues = sandbox.server.runs_of("case.answer") - before;
    assert!(dialogues >= 3, "{dialogues}");
}
