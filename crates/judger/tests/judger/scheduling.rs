//! Progress, withdrawn jobs, and how lanes share the slots.

use judge_relay_protocol::judger_status::JobState;
use serde_json::{Value, json};

use crate::harness::{JOBS, JUDGES, Rig, Sandbox, in_both_sandboxes, job_id, kinds_of, program, request, until, with};
use crate::typed::{CPU, obeying, three};

in_both_sandboxes!(a_withdrawn_job_frees_its_slot);

const SLEEP: &str = "import time; time.sleep(999)";

fn one_slot(sandbox: Sandbox) -> Rig {
    Rig::new(sandbox, "python", &["--slots", "1", "--drain-ms", "0", "--download-allow", "loopback"])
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

fn a_withdrawn_job_frees_its_slot(sandbox: Sandbox) {
    let rig = one_slot(sandbox);
    let [running, waiting, last] = [endless(), endless(), three("print(3)")].map(|job| rig.submit(&job));
    until(|| (reports(&rig, running) > 0).then_some(()));
    assert_eq!(state(&rig, waiting), Some(JobState::Queued));
    withdraw(&rig, waiting);
    withdraw(&rig, running);
    assert_eq!(kinds_of(&rig.result(last)), "Accepted");
    assert_eq!(state(&rig, running), None);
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
        &with(request(program("python", SLEEP), &[("", ""); 9]), "/callbackUrls", urls).to_string(),
    );
    assert_eq!(state(&rig, 7), Some(JobState::Running));
}

#[test]
fn a_long_job_yields_to_a_heavier_lane() {
    let rig = one_slot(Sandbox::Local);
    // Each run of a case asks for its input again.
    let by_url = |path, text: &str| json!({"remote": {"url": rig.web.file(path, text)}});
    let practice = with(with(endless(), "/files/1.in", by_url("/first", "")), "/files/2.in", by_url("/second", SLEEP));
    let practice = rig.submit(&practice);
    until(|| rig.web.requests("/second").pop());
    let contest = rig.submit(&in_lane(endless(), "contest", 8));
    until(|| (state(&rig, contest) == Some(JobState::Running)).then_some(()));

    // The waiting job keeps its deadline alive, and the contest keeps its slot beyond its own slice.
    let before = reports(&rig, practice);
    until(|| (reports(&rig, practice) > before && reports(&rig, contest) >= 2).then_some(()));
    assert_eq!(state(&rig, practice), Some(JobState::Yielded));

    withdraw(&rig, contest);
    until(|| (rig.web.requests("/second").len() == 2).then_some(()));
    assert_eq!(rig.web.requests("/first").len(), 1);
}

#[test]
fn lanes_share_by_weight() {
    let rig = one_slot(Sandbox::Local);
    let blocking = rig.submit(&in_lane(endless(), "first", 100));
    for (lane, weight) in [("light", 1), ("heavy", 4)] {
        let source = json!({"remote": {"url": rig.web.file(&format!("/order/{lane}"), "print(3)")}});
        for _ in 0..5 {
            rig.submit(&in_lane(with(three(""), "/program/source", source.clone()), lane, weight));
        }
    }
    withdraw(&rig, blocking);
    let order = until(|| Some(rig.web.requests("/order/")).filter(|order| order.len() >= 5));
    assert_eq!(order[..5].iter().filter(|request| request.word() == "/order/heavy").count(), 4);
}
