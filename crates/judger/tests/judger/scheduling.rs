//! Progress, withdrawn jobs, and jobs that yield their slot. The shares are tested on a virtual clock.

use std::collections::BTreeSet;

use judge_relay_judger::stand_in::HELD_PREFIX;
use judge_relay_protocol::judger_status::JobState;
use serde_json::{Value, json};

use crate::harness::{
    GoJudge, JOBS, JUDGES, NO_ISOLATION, Rig, Sandbox, TOKEN, job_id, kinds_of, program, request, until, with,
};
use crate::sandboxes::until_working;
use crate::typed::{CPU, SLEEP, job, obeying, three};

#[test]
fn local() {
    a_withdrawn_job_frees_its_slot(&one_slot(Sandbox::Local));
}

#[test]
fn go_judge() {
    a_withdrawn_job_frees_its_slot(&one_slot(Sandbox::GoJudge));
}

fn one_slot(sandbox: Sandbox) -> Rig {
    Rig::new(sandbox, "shell", &["--slots", "1", "--drain-ms", "0", "--download-allow", "loopback"])
}

fn in_lane(job: Value, lane: &str, weight: u32) -> Value {
    with(job, "/origin", json!({"tenant": "default", "lane": lane, "weight": weight}))
}

/// Its second case outlasts the test.
fn endless() -> Value {
    with(obeying(&[("", ""), (SLEEP, "")]), CPU, 60_000)
}

pub fn state(rig: &Rig, job: u32) -> Option<JobState> {
    rig.status().jobs.iter().find(|held| held.id == job_id(job)).map(|held| held.state)
}

pub fn withdraw(rig: &Rig, job: u32) {
    assert_eq!(rig.signed("DELETE", &format!("{JOBS}/{}", job_id(job)), "").word(), "204");
}

/// How often the job has reported that one of its two cases is done.
fn reports(rig: &Rig, job: u32) -> usize {
    let progress = json!({"state": "judging", "cases_done": 1, "cases_total": 2});
    rig.web.requests(&format!("/job/{job}/update")).iter().filter(|update| update.json() == progress).count()
}

fn a_withdrawn_job_frees_its_slot(rig: &Rig) {
    let [running, waiting, last] = [endless(), endless(), three("echo 3")].map(|job| rig.submit(&job));
    until(|| reports(rig, running), |seen| *seen > 0);
    assert_eq!(state(rig, waiting), Some(JobState::Queued));
    withdraw(rig, waiting);
    withdraw(rig, running);
    assert_eq!(kinds_of(&rig.result(last)), "Accepted");
    assert_eq!(state(rig, running), None);
    assert!(rig.web.requests(&format!("/job/{running}/finish")).is_empty());
}

#[test]
fn the_long_form_has_its_attempts_id() {
    let rig = one_slot(Sandbox::Local);
    let finish = rig.web.url(&format!("/heng/finish/{}/{}?g=1", job_id(6), job_id(7).simple()));
    let urls = json!({"update": rig.web.url("/update"), "finish": finish});
    rig.signed(
        "POST",
        JUDGES,
        &with(request(program("shell", SLEEP), &[("", ""); 9]), "/callbackUrls", urls).to_string(),
    );
    assert_eq!(state(&rig, 7), Some(JobState::Running));
}

#[test]
fn a_long_job_yields_to_another_lane() {
    let rig = one_slot(Sandbox::Local);
    // Each run of a case asks for its input again.
    let by_url = json!({"remote": {"url": rig.web.file("/first", "")}});
    let practice = rig.submit(&with(obeying(&[("sleep 0.5", ""); 500]), "/files/1.in", by_url));
    rig.web.until_request("/first");
    let contest = rig.submit(&in_lane(with(three(SLEEP), CPU, 60_000), "contest", 8));
    until(|| rig.updates(contest), |all| all.len() == 2);

    // The waiting job keeps its deadline alive.
    let updates = || rig.web.requests(&format!("/job/{practice}/update"));
    let before = updates().len();
    until(updates, |all| all.len() > before + 1);
    assert_eq!(state(&rig, practice), Some(JobState::Yielded));

    let cases_done = || updates().pop()?.json()["cases_done"].as_u64();
    let paused_at = cases_done();
    withdraw(&rig, contest);
    until(cases_done, |seen| *seen > paused_at);
    assert_eq!(rig.web.requests("/first").len(), 1);
}

/// If each update were a message of its own, a mailbox would serve only about 400 jobs.
/// This test needs about 1,300 open files.
#[test]
fn hundreds_of_jobs_renew_their_deadlines() {
    const SLOTS: usize = 200;
    let sandboxes = [(); 3].map(|()| GoJudge::start());
    let places = sandboxes.each_ref().map(|sandbox| format!("{}={SLOTS}", sandbox.url())).join(",");
    let rig = Rig::start(&["--sandbox", &places, "--only-languages", "plaintext", "--drain-ms", "0"], TOKEN).unwrap();
    until_working(&rig, sandboxes.len());
    let held = with(job("plaintext", HELD_PREFIX, &[("", "ok")]), CPU, 60_000);
    let jobs = SLOTS * sandboxes.len();
    for _ in 0..jobs {
        rig.submit(&held);
    }
    let count_renewed = || {
        let reports = rig.web.requests("/job/").into_iter().filter(|update| update.json()["cases_done"] == 0);
        let mut reported = BTreeSet::new();
        let repeated = reports.map(|update| update.word().to_owned()).filter(|path| !reported.insert(path.clone()));
        BTreeSet::from_iter(repeated).len()
    };
    until(count_renewed, |count| *count == jobs);
}

#[test]
fn a_hanging_job_yields_to_another_user() {
    let rig = one_slot(Sandbox::Local);
    let hanging = rig.submit(&with(with(obeying(&[(SLEEP, ""); 500]), CPU, 200), "/origin/user", "bob"));
    rig.expect(&with(three("echo 3"), "/origin/user", "ann"), "Accepted");
    assert_eq!(state(&rig, hanging), Some(JobState::Running));
}

#[test]
fn own_failures_empty_no_slot() {
    let rig = Rig::new(Sandbox::Local, "shell", &["--slots", "2", "--drain-ms", "0"]);
    let neighbour = rig.submit(&with(three(SLEEP), CPU, 60_000));
    rig.expect(&three("exit 137"), "RuntimeError");
    rig.expect(&three("exec dd if=/dev/zero of=/dev/null bs=100M count=1"), "MemoryLimitExceeded");
    assert_eq!(state(&rig, neighbour), Some(JobState::Running));
}

#[test]
fn many_jobs_run_each_case_once() {
    let flags = ["--slots", "4", "--parallel-cases", "false", "--download-allow", "loopback"];
    let rig = Rig::new(Sandbox::Local, "plaintext,shell", &[&flags[..], &NO_ISOLATION].concat());
    // Behind these, so many jobs gather that plans are delayed.
    let blockers = [(); 4].map(|()| rig.submit(&endless()));
    let by_url = json!({"remote": {"url": rig.web.file("/second", "")}});
    let quick = with(job("plaintext", "3", &[("", "3"); 3]), "/files/2.in", by_url);
    let numbers = [(); 60].map(|()| rig.submit(&quick));
    for blocker in blockers {
        withdraw(&rig, blocker);
    }
    for number in numbers {
        assert_eq!(kinds_of(&rig.result(number)), "Accepted Accepted Accepted");
    }
    assert_eq!(rig.web.requests("/second").len(), numbers.len());
}
