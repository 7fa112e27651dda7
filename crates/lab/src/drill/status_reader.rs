//! Reads the replicas' status throughout a drill, as whoever is on call would, and has the oracle judge it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use super::client::Client;
use super::fault::{Measured, Plan};
use super::oracle::status::{self, Notice, Part};

/// Between two reads, which cost many queries.
const READ_EVERY: Duration = Duration::from_secs(1);
/// Twice the minute for which the status remembers a broken worker.
const CLEAN_WITHIN: Duration = Duration::from_secs(120);

/// It stops reading when dropped.
pub(super) struct StatusReader {
    shared: Rc<Shared>,
    _task: JoinSet<()>,
}

struct Shared {
    /// One for each replica.
    clients: Vec<Client>,
    broken: Vec<Part>,
    /// The first violation of each code.
    false_blame: RefCell<BTreeMap<String, String>>,
}

impl StatusReader {
    /// A plan that measures PostgreSQL's work has the status read only at its end.
    pub(super) fn start(urls: Vec<String>, plan: &Plan) -> StatusReader {
        let clients = urls.into_iter().map(|url| Client::new(vec![url])).collect();
        let shared = Rc::new(Shared { clients, broken: plan.broken_parts(), false_blame: RefCell::default() });
        let mut task = JoinSet::new();
        if plan.measured == Measured::Nothing && !plan.reads_status {
            task.spawn_local(Rc::clone(&shared).read_in_turn());
        }
        StatusReader { shared, _task: task }
    }

    /// Reads one replica now. `None`: it gave no notices.
    pub(super) async fn read(&self, replica: usize) -> Option<Vec<Notice>> {
        self.shared.read(replica).await
    }

    /// Call it when all faults are repaired and all replicas run. It waits until their status is clean.
    pub(super) async fn violations(&self) -> Vec<String> {
        let deadline = Instant::now() + CLEAN_WITHIN;
        let mut violations = Vec::new();
        for replica in 0..self.shared.clients.len() {
            let mut left = self.leftovers(replica).await;
            while !left.is_empty() && Instant::now() < deadline {
                tokio::time::sleep(READ_EVERY).await;
                left = self.leftovers(replica).await;
            }
            let sentence =
                |what| format!("{CLEAN_WITHIN:?} after the repair, the status of replica {} {what}", replica + 1);
            violations.extend(left.into_iter().map(sentence));
        }
        violations.extend(self.shared.false_blame.borrow().values().cloned());
        violations
    }

    async fn leftovers(&self, replica: usize) -> Vec<String> {
        let Some(notices) = self.read(replica).await else { return vec!["cannot be read".to_owned()] };
        notices.into_iter().filter(Notice::must_end).map(|notice| format!("still says: {}", notice.text)).collect()
    }
}

impl Shared {
    async fn read_in_turn(self: Rc<Shared>) {
        for replica in (0..self.clients.len()).cycle() {
            tokio::time::sleep(READ_EVERY).await;
            self.read(replica).await;
        }
    }

    async fn read(&self, replica: usize) -> Option<Vec<Notice>> {
        let notices = status::notices(&self.clients.get(replica)?.get("/v1/status").await.ok()?)?;
        for notice in notices.iter().filter(|notice| notice.is_false_blame(&self.broken)) {
            let sentence = format!("the status of replica {} blamed a healthy part: {}", replica + 1, notice.text);
            self.false_blame.borrow_mut().entry(notice.code.clone()).or_insert(sentence);
        }
        Some(notices)
    }
}
