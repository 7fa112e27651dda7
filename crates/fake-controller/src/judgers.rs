//! The judgers: which slot gets the next job, and what `GET /judger/systemStatus` says about them and the queues.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use serde_json::{Value, json};

use super::world::{Shared, World};

/// Each slot is a judger of its own, up to this number. Further slots are spread over these judgers.
const JUDGERS_MAX: usize = 64;

/// One connection of a judger.
struct Judger {
    id: u64,
    index: usize,
    slots: usize,
    connected_at: String,
    finished: u64,
    /// The last report; none before the first.
    report: Option<LoadReport>,
}

#[derive(Clone, Copy, Default)]
struct LoadReport {
    compiling: u64,
    judging: u64,
    finished: u64,
}

/// The judgers that the controller lists.
#[derive(Default)]
pub(super) struct Judgers {
    connected: Vec<Judger>,
    /// The judgers that disconnected last.
    closed: Vec<Judger>,
    /// Judgers of an earlier process with the same id. They stay `online` with their last report.
    dead: Vec<Judger>,
    slots: usize,
    /// Free slots, first in, first out: a judger that finishes sooner gets more jobs.
    free: VecDeque<usize>,
}

impl Judgers {
    /// Takes the slot that has been free for the longest time.
    pub(super) fn take_slot(&mut self) -> Option<usize> {
        self.free.pop_front()
    }

    /// Frees a slot after a job, unless its judger has left.
    pub(super) fn release(&mut self, slot: usize) {
        if slot < self.slots {
            self.connected[slot % JUDGERS_MAX].finished += 1;
            self.free.push_back(slot);
        }
    }

    /// Ends all connections. With `unnoticed` the controller keeps listing them as `online`.
    pub(super) fn disconnect(&mut self, unnoticed: bool) {
        let judgers = std::mem::take(&mut self.connected);
        if unnoticed {
            self.dead.extend(judgers);
        } else {
            self.closed = judgers;
        }
        self.slots = 0;
        self.free.clear();
    }
}

/// Renews the judgers' reports regularly.
pub(super) async fn report(shared: Arc<Shared>) {
    loop {
        shared.with(World::collect_reports);
        tokio::time::sleep(shared.config.timing.report_interval).await;
    }
}

impl World {
    /// Connects or disconnects judgers until they match the switches. A judger that leaves finishes its jobs.
    pub(super) fn connect_judgers(&mut self) {
        let slots = self.switches.judge_parallel;
        if slots == self.judgers.slots {
            return;
        }
        let count = slots.min(JUDGERS_MAX);
        for index in self.judgers.connected.len()..count {
            let (id, connected_at) =
                (self.number(), judge_relay_base::clock::now().format("%Y-%m-%dT%H:%M:%S%:z").to_string());
            self.judgers.connected.push(Judger { id, index, slots: 0, connected_at, finished: 0, report: None });
        }
        let judgers = &mut self.judgers;
        if judgers.connected.len() > count {
            judgers.closed = judgers.connected.split_off(count);
        }
        for judger in &mut judgers.connected {
            judger.slots = (slots - judger.index).div_ceil(JUDGERS_MAX);
        }
        let busy: HashSet<usize> = self.held.values().map(|held| held.slot).collect();
        judgers.free = (0..slots).filter(|slot| !busy.contains(slot)).collect();
        judgers.slots = slots;
    }

    fn collect_reports(&mut self) {
        let mut reports = [LoadReport::default(); JUDGERS_MAX];
        for held in self.held.values() {
            let report = &mut reports[held.slot % JUDGERS_MAX];
            report.judging += u64::from(held.is_compiled);
            report.compiling += u64::from(!held.is_compiled);
        }
        for (judger, report) in self.judgers.connected.iter_mut().zip(reports) {
            judger.report = Some(LoadReport { finished: judger.finished, ..report });
        }
    }

    /// The body of `GET /judger/systemStatus`. `inDb` includes lost jobs; `cbQueue` leaves out failed callbacks and those in flight.
    pub(super) fn system_status(&self) -> Value {
        let Judgers { connected, closed, dead, .. } = &self.judgers;
        let online = dead.iter().chain(connected).map(|judger| judger.listed("online"));
        let judgers: Vec<Value> = closed.iter().map(|judger| judger.listed("closed")).chain(online).collect();
        let task = json!({"inDb": self.jobs.len(), "inQueue": self.queue.len(), "cbQueue": self.callbacks.len()});
        json!({"controller": {"hardware": hardware(), "task": task}, "judgers": judgers})
    }
}

impl Judger {
    fn listed(&self, status: &str) -> Value {
        let name = format!("judger-{}", self.index + 1);
        let info = json!({
            "maxTaskCount": self.slots, "coreCount": self.slots, "name": name, "software": "fake-judger",
            "ip": "127.0.0.1", "timeRatio": 1, "createTime": self.connected_at,
        });
        let mut listed = json!({"wsId": format!("{name}.{:064x}", self.id), "status": status, "info": info});
        if let Some(LoadReport { compiling, judging, finished }) = self.report {
            let judge = json!({
                "pending": 0, "preparing": {"downloading": 0, "readingCache": 0, "compiling": compiling},
                "judging": judging, "finished": finished, "total": compiling + judging + finished,
            });
            listed["report"] = json!({"hardware": hardware(), "judge": judge});
        }
        listed
    }
}

fn hardware() -> Value {
    json!({"cpu": {"percentage": 0.4, "loadavg": [0.8, 0.7, 0.5]}, "memory": {"percentage": 0.3}})
}
