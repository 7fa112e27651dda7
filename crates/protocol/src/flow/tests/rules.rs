//! The rules of flow control, one by one.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use super::{CONTEST, PLAIN, PRACTICE};
use crate::JudgeId;
use crate::controller::report::SystemStatus;
use crate::controller::{ControllerModel, Time};
use crate::fair_order::{FairTag, Line, Rank, WaitingRow};
use crate::flow::deferral::Missing;
use crate::flow::limit::{News, Start};
use crate::flow::{Bounds, Count, CountedJob, Flow, LaneBounds, Shared, Uncounted};

fn at(second: f64) -> Time {
    Time::default() + Duration::from_secs_f64(1e9 + second)
}

fn id(number: usize) -> JudgeId {
    JudgeId(Uuid::from_u128(number as u128))
}

fn start(number: usize, sent: f64, waited: f64) -> Start {
    let waited = Duration::from_secs_f64(waited);
    Start { judge_id: id(number).0, sent_at: at(sent), waited, since_finish: Duration::ZERO }
}

fn started(flow: &mut Flow, number: usize, sent: f64) {
    flow.heard(News { starts: vec![start(number, sent, 0.0)], ..News::default() }, &[]);
}

fn send(flow: &mut Flow, number: usize) {
    flow.read(PRACTICE.name);
    flow.sent(PRACTICE.name, Some(id(number)));
}

/// The report at second 9 of a judger whose jobs have these states.
fn judger(before: &SystemStatus, slots: usize, states: &[&str]) -> SystemStatus {
    let jobs: Vec<_> = states.iter().enumerate().map(|(job, state)| json!({"id": id(job).0, "state": state})).collect();
    let status = json!({"queued": 1, "jobs": jobs, "sandboxes": [{"slots": slots}]});
    before.with_judger(serde_json::from_value(status).unwrap(), at(9.0), at(9.0))
}

fn heng(queued: usize, second: f64) -> SystemStatus {
    let mut report = SystemStatus::default();
    report.queued = queued;
    report.at = at(second);
    report
}

/// What a count finds. The jobs are numbered from 0, and belong to the lane of practice.
#[derive(Clone)]
struct Situation<'a> {
    bounds: Bounds,
    /// When each unstarted job was sent.
    unstarted: &'a [f64],
    running: usize,
    report: Option<SystemStatus>,
    lanes: [LaneBounds<'a>; 2],
    replicas: usize,
    second: f64,
}

const EMPTY: Situation<'_> = Situation {
    bounds: PLAIN.bounds,
    unstarted: &[],
    running: 0,
    report: None,
    lanes: [CONTEST, PRACTICE],
    replicas: 1,
    second: 9.0,
};

impl Situation<'_> {
    fn with_limit(self, limit_min: usize) -> Self {
        Situation { bounds: Bounds { limit_min, ..self.bounds }, ..self }
    }

    fn count(&self, flow: &mut Flow) {
        let job = |number| {
            let sent_at = at(self.unstarted.get(number).copied().unwrap_or(0.0));
            CountedJob {
                judge_id: id(number).0,
                lane: PRACTICE.name.to_owned(),
                user: FairTag(1),
                sent_at,
                answered_at: Some(sent_at),
                has_started: number >= self.unstarted.len(),
            }
        };
        let count = Count { at: at(self.second), jobs: (0..self.unstarted.len() + self.running).map(job).collect() };
        let is_judger = self.report.as_ref().is_some_and(|report| report.slots().is_some());
        let model = &ControllerModel { judge: is_judger.into(), ..ControllerModel::default() };
        flow.counted(
            &count,
            Shared { model, report: self.report.as_ref(), lanes: &self.lanes, replicas: self.replicas },
        );
    }

    fn flow(&self) -> Flow {
        let mut flow = Flow::new(self.bounds);
        self.count(&mut flow);
        flow
    }

    /// What each lane could send if the other had nothing.
    fn to_send_with(&self, flow: &Flow) -> [usize; 2] {
        [0, 1].map(|lane| {
            let mut quota = flow.to_send(&self.lanes);
            std::iter::from_fn(|| quota.has_one_for(lane).then(|| quota.take(lane))).count()
        })
    }

    fn to_send(&self) -> [usize; 2] {
        self.to_send_with(&self.flow())
    }
}

#[test]
fn the_limit_follows_the_starts() {
    let mut model = ControllerModel::default();
    // For five seconds, so many jobs start every quarter of a second after this wait.
    let mut limit_after = |from: f64, starts: usize, wait: f64| {
        let starts = vec![start(0, from, wait); starts];
        let news = News { has_update: true, starts, send_time: Duration::from_millis(5), ..News::default() };
        (1..=20).for_each(|step| model.hear(&news, at(from + f64::from(step) / 4.0)));
        model.limit.size(at(from + 5.0))
    };
    assert_eq!(limit_after(0.0, 1, 0.0), 1, "a trickle needs no more");
    assert_eq!(limit_after(5.0, 32, 0.5), 1, "jobs that wait add nothing");
    assert_eq!(limit_after(10.0, 32, 0.01), 21);
    assert_eq!(limit_after(15.0, 4, 1.0), 3);
    assert_eq!(limit_after(20.0, 0, 0.0), 1, "nothing starts any more");
}

#[test]
fn a_start_counts_once_on_any_replica() {
    let situation = Situation { unstarted: &[8.0], replicas: 2, ..EMPTY };
    let mut flow = situation.flow();
    for (job, sent, free) in [(7, 8.5, 0), (0, 8.0, 1), (0, 8.0, 1), (8, 9.5, 2), (8, 9.5, 2)] {
        started(&mut flow, job, sent);
        assert_eq!(situation.to_send_with(&flow), [free; 2]);
    }
    assert_eq!(situation.with_limit(9).to_send(), [4; 2], "half of what is free");
}

#[test]
fn events_during_a_count_count_once() {
    let situation = Situation { bounds: Bounds { limit_min: 5, ..EMPTY.bounds }, ..EMPTY };
    for listed in [&[][..], &[8.0], &[8.0, 8.0]] {
        let mut flow = situation.flow();
        flow.begin_count();
        send(&mut flow, 0);
        send(&mut flow, 1);
        flow.refused(id(1));
        flow.read(PRACTICE.name);
        Situation { unstarted: listed, ..situation.clone() }.count(&mut flow);
        assert_eq!(situation.to_send_with(&flow), [3; 2], "{listed:?}");
    }
}

#[test]
fn single_jobs_probe_for_lost_ones() {
    let free = |unstarted: &[f64], report, second| Situation { unstarted, report, second, ..EMPTY }.to_send()[1];
    let mut sent = vec![0.0];
    for second in (1..200).map(f64::from) {
        sent.extend(vec![second; free(&sent, None, second)]);
    }
    assert_eq!(sent, [0.0, 2.0, 8.0, 32.0, 92.0, 152.0]);
    assert_eq!(free(&[0.0], Some(heng(5, 9.0)), 9.0), 1, "the queue may be other clients'");
    assert_eq!(free(&[0.0], Some(heng(1, 9.0)), 9.0), 0);
    assert_eq!(free(&[0.0], Some(heng(0, 0.5)), 1.0), 1);
    assert_eq!(free(&[0.7], Some(heng(0, 0.5)), 1.0), 0, "the report is older than the job");
    let lanes = [LaneBounds { reserve: 400, ..CONTEST }, PRACTICE];
    assert_eq!(Situation { unstarted: &[0.0], lanes, ..EMPTY }.with_limit(3).to_send(), [2, 1], "also past a reserve");
}

#[test]
fn a_reserve_keeps_its_share_of_the_limit() {
    let lanes = [LaneBounds { reserve: 128, ..CONTEST }, PRACTICE];
    assert_eq!(Situation { lanes, ..EMPTY }.with_limit(20).to_send(), [20, 15]);
    assert_eq!(Situation { lanes, running: 380, ..EMPTY }.with_limit(20).to_send(), [20, 4]);
}

#[test]
fn an_unset_cap_grows_with_the_slots() {
    let to_send = |slots, cap, second| {
        let report = Some(judger(&SystemStatus::default(), slots, &[]));
        let lanes = [LaneBounds { reserve: 128, ..CONTEST }, PRACTICE];
        Situation { bounds: Bounds { limit_min: 9_999, cap }, report, lanes, second, ..EMPTY }.to_send()
    };
    assert_eq!(to_send(256, None, 9.0), [512, 384]);
    assert_eq!(to_send(257, None, 9.0), [514, 386]);
    assert_eq!(to_send(1_000, None, 9.0), [2_000, 1_872], "the reserve stays 128 jobs");
    assert_eq!(to_send(1_000, None, 99.0), [1_628, 1_500], "a late status: the reserve keeps 128/512 of the limit");
    assert_eq!(to_send(1_000, Some(512), 9.0), [512, 384]);
}

#[test]
fn each_lane_may_have_jobs_waiting_in_the_judger() {
    let to_send = |waiting: usize, state: &str, running: usize| {
        let report = Some(judger(&SystemStatus::default(), 4, &vec![state; waiting]));
        Situation { unstarted: &vec![0.0; waiting], running, report, ..EMPTY }.to_send()
    };
    assert_eq!(to_send(0, "queued", 1), [132, 132], "the limit, three idle slots, and a quarter of the cap");
    assert_eq!(to_send(128, "queued", 4), [129, 1]);
    assert_eq!(to_send(129, "queued", 4), [129, 0]);
    assert_eq!(to_send(129, "blocked", 4), [129, 0]);
}

#[test]
fn blocked_jobs_leave_idle_slots_to_others() {
    let load = |report: &SystemStatus| {
        let flow = Situation { unstarted: &[0.0, 0.1], report: Some(report.clone()), ..EMPTY }.flow();
        let publishing = flow.to_publish();
        let load = publishing.listing().unwrap();
        (load.queued.len(), load.blocked.len())
    };
    let queued = judger(&SystemStatus::default(), 1, &["queued", "queued"]);
    assert_eq!(load(&queued), (2, 0));
    let blocked = judger(&queued, 1, &["blocked", "blocked"]);
    assert_eq!(load(&blocked), (0, 2));
    assert_eq!(load(&judger(&blocked, 1, &["queued", "running"])), (0, 1));
}

#[test]
fn a_blocked_job_affects_only_a_line_with_its_user() {
    let report = Some(judger(&SystemStatus::default(), 1, &["queued", "blocked"]));
    let publishing = Situation { unstarted: &[0.0, 0.1], report, ..EMPTY }.flow().to_publish();
    for (tag, expected) in [(2, &[id(0).0][..]), (1, &[id(0).0, id(1).0]), (FairTag::BEHIND + 1, &[id(0).0, id(1).0])] {
        let mut line = Line::default();
        line.add(WaitingRow { tag: FairTag(tag), id: Uuid::nil(), rank: Rank::Ordinary });
        assert_eq!(publishing.listing().unwrap().affecting(&line), expected, "{tag}");
    }
}

#[test]
fn idle_slots_widen_what_a_count_may_miss() {
    let report = Some(judger(&SystemStatus::default(), 100, &[]));
    let publishing = Situation { running: 30, report, ..EMPTY }.with_limit(2).flow().to_publish();
    assert_eq!(publishing.listing().unwrap().uncounted(3), Uncounted { jobs: 19, further_jobs: 70, since: at(8.0) });
}

#[test]
fn only_delayed_jobs_count_under_their_lanes_cap() {
    let to_send = |lacked: &str, cap| {
        let job = |number, state| json!({"id": id(number).0, "state": state, "missing": Missing::named(lacked)});
        let status = json!({
            "jobs": [job(0, "blocked"), job(1, "yielded")],
            "languages": [{"name": "working"}, {"name": "broken"}, {"name": "untested"}],
            "sandboxes": [{"slots": 4, "languages": ["working"], "failed_languages": [{"language": "broken"}]}],
            "failing_transfers": [{"missing": Missing::named("damaged"), "error": "", "failing_ms": 0}],
        });
        let report = SystemStatus::default().with_judger(serde_json::from_value(status).unwrap(), at(9.0), at(9.0));
        let bounds = Bounds { cap: Some(4), ..EMPTY.bounds };
        let lanes = [CONTEST, LaneBounds { cap, ..PRACTICE }];
        Situation { bounds, unstarted: &[0.0], running: 2, report: Some(report), lanes, ..EMPTY }.to_send()
    };
    for (lacked, under_cap) in [("damaged", 2), ("broken", 2), ("working", 2), ("arriving", 0), ("untested", 0)] {
        assert_eq!(to_send(lacked, Some(3)), [3, under_cap], "{lacked}");
        assert_eq!(to_send(lacked, None), [3, 3], "{lacked}");
    }
}

#[test]
fn a_stream_is_refilled_when_half_empty() {
    let refills =
        |limit, entries: [usize; 3]| entries.map(|entries| EMPTY.with_limit(limit).flow().to_publish().refill(entries));
    assert_eq!(refills(5, [0, 10, 11]), [20, 10, 0]);
    assert_eq!(refills(129, [0, 256, 257]), [512, 256, 0]);
}

#[test]
fn twice_the_limit_may_be_first_jobs() {
    let report = Some(judger(&SystemStatus::default(), 4, &[]));
    let publishing = Situation { running: 4, report, ..EMPTY }.with_limit(5).flow().to_publish();
    assert_eq!(publishing.admission(0, &[]).rows, 10);
}

#[test]
fn slow_posts_raise_the_limit() {
    let mut flow = EMPTY.flow();
    let mut model = ControllerModel::default();
    flow.accepted(Duration::from_millis(900));
    flow.accepted(Duration::from_millis(400));
    for step in 1..=40 {
        flow.heard(News { starts: vec![start(0, 0.0, 0.0); 5], ..News::default() }, &[]);
        model.hear(&flow.take_news().unwrap(), at(f64::from(step) / 4.0));
    }
    assert_eq!(model.limit.size(at(10.0)), 19, "20 starts a second, for twice the shortest time plus 150 ms");
}

/// The model after so many jobs have waited this long, none of them behind a finish.
fn after_waits(mut model: ControllerModel, jobs: usize, seconds: u64) -> ControllerModel {
    let waited = Duration::from_secs(seconds);
    let starts = vec![Start { waited, since_finish: waited, ..start(0, 0.0, 0.0) }; jobs];
    model.hear(&News { starts, running: 100, ..News::default() }, at(0.0));
    model
}

#[test]
fn a_long_wait_is_no_preparation_and_delays_probes() {
    for (seconds, preparation) in [(10, 10), (11, 0)] {
        let limit = after_waits(ControllerModel::default(), 3, seconds).limit;
        assert_eq!(json!(limit)["preparation"]["secs"], preparation);
        let is_due = |second: u64| limit.is_probe_due(at(0.0), at(0.0), at(second as f64));
        assert_eq!([2 * seconds - 1, 2 * seconds].map(is_due), [false, true]);
    }
}

#[test]
fn the_estimate_of_slots_is_soon_given_up() {
    let prepared = after_waits(ControllerModel::default(), 1_000, 1);
    assert_eq!([100, 1].map(|running| prepared.slots.to_fill(running, at(0.0))), [150, 8]);
    assert_eq!([255, 256].map(|jobs| after_waits(prepared.clone(), jobs, 0).slots.to_fill(100, at(0.0))), [150, 0]);
}
