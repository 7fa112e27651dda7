//! What every scenario needs: submitting, waiting, reading the controller's records, and recording what it finds.

use std::time::{Duration, Instant, SystemTime};

use anyhow::bail;
use judge_relay_fake_controller::{FakeHandle, Journal};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::drill::client::{Client, Submission};
use crate::drill::environment::DrillEnvironment;
use crate::drill::oracle::Database;
use crate::drill::recorder::Recorder;
use crate::drill::run::DrillParameters;
use crate::drill::watch::Watcher;
use crate::sql::totals::{self, RunProgress};

/// The most items that the API takes in one batch.
const BATCH: usize = 500;
const PATIENCE: Duration = Duration::from_secs(240);
const POLL_EVERY: Duration = Duration::from_millis(50);
/// `/v1/status` costs many queries.
const STATUS_EVERY: Duration = Duration::from_millis(500);

/// A running service with its fake controller, and what a scenario has found so far.
pub(super) struct Context<'a> {
    pub(super) parameters: &'a DrillParameters<'a>,
    pub(super) fake: &'a FakeHandle,
    database: &'a Database,
    pub(super) environment: &'a DrillEnvironment,
    pub(super) client: Client,
    pub(super) watcher: Watcher<'a>,
    pub(super) record: Recorder<'a>,
}

impl<'a> Context<'a> {
    pub(super) fn new(environment: &'a DrillEnvironment, parameters: &'a DrillParameters<'a>) -> anyhow::Result<Self> {
        Ok(Self {
            parameters,
            fake: &environment.controller,
            database: &environment.database,
            environment,
            client: Client::new(environment.replicas.urls()),
            watcher: Watcher::new(environment, parameters)?,
            record: Recorder::start(parameters, &environment.database),
        })
    }

    /// Picks the value of the full or the short form.
    pub(super) fn full_or_short<T>(&self, full: T, short: T) -> T {
        if self.parameters.is_short { short } else { full }
    }

    /// Submits in as few transactions as possible, and returns the ids in order.
    pub(super) async fn submit(&self, bodies: impl IntoIterator<Item = Value>) -> anyhow::Result<Vec<String>> {
        let keyed = |body| Submission { key: Uuid::new_v4().to_string(), body };
        let mut ids = Vec::new();
        for batch in bodies.into_iter().map(keyed).collect::<Vec<_>>().chunks(BATCH) {
            ids.extend(self.client.submit_batch(batch).await?);
        }
        Ok(ids)
    }

    /// Submits one to the contest lane, and returns its id and the time of the answer that confirmed its commit.
    pub(super) async fn submit_single(&self) -> anyhow::Result<(String, SystemTime)> {
        let single = Submission { key: Uuid::new_v4().to_string(), body: body("single", "contest", "accepted") };
        Ok((self.client.submit(&single).await?, SystemTime::now()))
    }

    /// Polls until `look` finds something.
    pub(super) async fn until<T>(&self, what: &str, look: impl AsyncFn() -> Option<T>) -> anyhow::Result<T> {
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            if let Some(found) = look().await {
                return Ok(found);
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
        let (progress, pending) = (self.progress().await, self.fake.with_journal(|journal| journal.pending));
        bail!("waited {PATIENCE:?} for {what}: {progress:?}, {pending:?}, controller {}", self.controller().await)
    }

    /// Waits until the controller's records meet a condition.
    pub(super) async fn until_recorded(&self, what: &str, condition: impl Fn(&Journal) -> bool) -> anyhow::Result<()> {
        self.until(what, async || self.fake.with_journal(&condition).then_some(())).await
    }

    /// Waits until a judger starts the submission, and returns when that was.
    pub(super) async fn until_started(&self, id: &str) -> anyhow::Result<SystemTime> {
        self.until("the start of a submission", async || self.starts(id).first().copied()).await
    }

    /// Waits until `/v1/status` shows this state of the controller.
    pub(super) async fn until_state(&self, state: &str) -> anyhow::Result<()> {
        let look = async || {
            tokio::time::sleep(STATUS_EVERY).await;
            (self.controller().await["state"] == state).then_some(())
        };
        self.until(&format!("the state {state}"), look).await
    }

    /// Makes judging instant and waits until `judged + parked` submissions have ended, which must be in these numbers.
    pub(super) async fn settle(&self, judged: usize, parked: usize) -> anyhow::Result<()> {
        self.fake.set(|switches| switches.judge_seconds = 0.0);
        let look = async || {
            // The controller's records cost nothing, so PostgreSQL is asked second.
            self.fake.with_journal(Journal::is_quiet).then_some(())?;
            let progress = self.progress().await?;
            let has_ended = progress.judged + progress.parked == (judged + parked) as i64;
            (has_ended && self.fake.with_journal(Journal::is_quiet)).then_some(progress)
        };
        let found = self.until("the end of all submissions", look).await?;
        if found.parked != parked as i64 {
            self.record.violation(format!("{} submissions are parked, not {parked}", found.parked));
        }
        Ok(())
    }

    /// Runs a statement, and returns its first column.
    pub(super) async fn sql(&self, sql: &str) -> anyhow::Result<Vec<String>> {
        self.database.ask(sql).await
    }

    pub(super) async fn progress(&self) -> Option<RunProgress> {
        totals::progress(self.watcher.pool()).await.ok()
    }

    async fn controller(&self) -> Value {
        self.client.get("/v1/status").await.unwrap_or_default()["controller"].clone()
    }

    /// When each judging of a submission started.
    pub(super) fn starts(&self, id: &str) -> Vec<SystemTime> {
        self.fake.with_journal(|journal| {
            let jobs: Vec<u64> =
                journal.jobs().filter(|job| job.finish_url.contains(id)).map(|job| job.number).collect();
            journal.runs().filter(|run| jobs.contains(&run.job)).map(|run| run.started_at).collect()
        })
    }

    /// The largest number of judgings that one of these submissions has had.
    pub(super) fn most_judgings(&self, ids: &[String]) -> f64 {
        ids.iter().map(|id| self.starts(id).len()).max().unwrap_or(0) as f64
    }
}

/// A submission for which the fake finds `verdict`. Each problem has a user of its own. The CPU limits are so low that
/// the minimum sets every deadline.
pub(in crate::drill) fn body(problem: &str, lane: &str, verdict: &str) -> Value {
    let program = |source: &str| {
        json!({
            "source": { "type": "direct", "content": source },
            "environment": { "language": "cpp", "system": "Linux", "arch": "x64", "options": {} },
            "limit": {
                "runtime": { "memory": 268_435_456, "cpuTime": 200, "output": 67_108_864 },
                "compiler": { "memory": 536_870_912, "cpuTime": 1000, "output": 67_108_864, "message": 65_536 },
            },
        })
    };
    let request = json!({
        "judge": { "type": "special", "user": program(&format!("// verdict: {verdict}")), "spj": program("// checker") },
        "data": { "type": "direct", "content": "" },
        "test": { "cases": [{ "input": "1.in", "output": "1.out" }], "policy": "all" },
    });
    json!({ "problem_id": problem, "user_id": format!("user-{problem}"), "lane": lane, "request": request })
}
