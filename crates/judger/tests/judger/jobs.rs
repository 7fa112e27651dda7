//! The judger's own job format: its route, scores and the files that a program may write.

use judge_relay_judging::job::SOURCE_BYTES_MAX;
use serde_json::{Value, json};

use crate::cases::run_cases;
use crate::harness::{JOBS, Rig, Sandbox, job_id, with};
use crate::typed::{job, jury, obeying, three};
use crate::web;

#[test]
fn local() {
    run_cases(
        &Rig::new(Sandbox::Local, "c,plaintext,shell", &[]),
        &[
            &wrong_jobs_are_refused,
            &groups_earn_points,
            &a_failing_checker_costs_no_points,
            &plain_text_loses_its_byte_order_mark,
            &scratch_files,
            &named_files,
        ],
    );
}

#[test]
fn go_judge() {
    run_cases(&Rig::new(Sandbox::GoJudge, "shell", &[]), &[&scratch_files, &named_files]);
}

#[test]
fn a_job_is_judged_once() {
    let rig = Rig::new(Sandbox::Local, "shell", &["--slots", "1"]);
    let start = "sleep 0.01; echo 3 #";
    let large = three(&format!("{start}{}", "\"".repeat(SOURCE_BYTES_MAX - start.len())));
    let result = rig.expect(&large, "Accepted");
    assert_eq!(result["sandbox"], "local");
    assert_eq!(result["cases"][0]["name"], "secret/1");
    assert!(result["cases"][0]["wallTime"].as_u64().unwrap() > 0, "{result}");

    let answer = rig.post_job(&large, 1);
    assert_eq!(answer.word(), "201");
    rig.expect(&large, "Accepted");
    assert_eq!(rig.web.requests("/job/1/finish").len(), 1);
}

fn wrong_jobs_are_refused(rig: &Rig) {
    rig.expect_refusal(&with(three(""), "/rounds", 2), "unknown field `rounds`");
    rig.expect_refusal(&with(three(""), "/check", "none"), "without an interactor");
    rig.expect_refusal(&with(three(""), "/named_files/output", "a/b"), "the file name a/b");
    rig.expect_refusal(&scored(three("")), "only cases that exist");
    for (method, path) in [("POST", JOBS.to_owned()), ("DELETE", format!("{JOBS}/{}", job_id(1)))] {
        assert_eq!(web::call(rig.address, method, &path, &[("x-heng-accesskey", "HENG_AK")], "").word(), "403");
    }
}

/// For five cases.
fn scored(job: Value) -> Value {
    let groups = json!([
        {"name": "small", "points": 20, "rule": "all", "cases": [0, 1], "requires": []},
        {"name": "large", "points": 35, "rule": "all", "cases": [2], "requires": [0]},
        {"name": "mixed", "points": 45, "rule": "each", "cases": [0, 3, 4], "requires": []},
    ]);
    with(with(job, "/groups", groups), "/policy", "fuse")
}

fn groups_earn_points(rig: &Rig) {
    let cases = ["4", "3", "3", "4", "3"].map(|answer| ("", answer));
    let result =
        rig.expect(&scored(job("plaintext", "3", &cases)), "WrongAnswer Unjudged Unjudged WrongAnswer Accepted");
    assert_eq!(result["score"]["score"], 15.0);
    assert_eq!(result["score"]["max_score"], 100.0);
    assert_eq!(result["score"]["groups"][2], json!({"name": "mixed", "score": 15.0, "max_score": 45.0}));
    let result = rig.expect(&scored(job("c", "int", &cases)), &["CompileError"; 5].join(" "));
    assert_eq!(result["score"]["score"], 0.0);
}

fn a_failing_checker_costs_no_points(rig: &Rig) {
    let checker = jury("testlib", "shell", "read code <$1; exit $code");
    let codes = scored(job("plaintext", "3", &["1", "0", "0", "3", "0"].map(|code| (code, ""))));
    let result = rig.expect(&with(codes, "/check", json!({"checker": checker})), &["SystemRuntimeError"; 5].join(" "));
    assert_eq!(result.get("score"), None);
    assert!(result["cases"][0]["extraMessage"].as_str().unwrap().starts_with("in case 4,"), "{result}");
}

fn plain_text_loses_its_byte_order_mark(rig: &Rig) {
    rig.expect(&job("plaintext", "\u{feff}3", &[("", "3")]), "Accepted");
}

fn scratch_files(rig: &Rig) {
    // With -C, the files must be new.
    let writes = r#"set -eC; echo a >log; echo a >"${TMPDIR:-/tmp}/log"; echo 3"#;
    rig.expect(&obeying(&[(writes, "3"); 2]), "Accepted Accepted");
}

fn named_files(rig: &Rig) {
    let copies = "set -e; echo noise; head -c 3 <>a.in >a.out; true >a.in";
    let too_much = "head -c 5M /dev/zero >a.out";
    let job = obeying(&[(copies, "set"), (copies, "set"), ("echo 3", "3"), ("", "3"), (too_much, "")]);
    let job = with(job, "/named_files", json!({"input": "a.in", "output": "a.out"}));
    rig.expect(&job, "Accepted Accepted Accepted WrongAnswer OutpuLimitExceeded");

    let job = crate::typed::job("shell", ". ./a.in", &[("echo 3 >a.out", "3"), ("echo 3", "3"), ("cat >a.out", "")]);
    let files = json!({"input": "a.in", "output": "a.out", "are_required": true});
    rig.expect(&with(job, "/named_files", files), "Accepted RuntimeError Accepted");
}
