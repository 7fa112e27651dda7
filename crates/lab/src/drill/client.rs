//! A simulated back end. It submits over HTTP with idempotency keys, and retries through another replica after a timeout or a 503.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::time::{Duration, Instant};

use anyhow::{Context, anyhow, bail};
use futures_util::future::try_join_all;
use serde_json::{Value, json};

use crate::variables::ADMIN_TOKEN;
use crate::workload;

/// Longest wait for one answer.
const ANSWER_LIMIT: Duration = Duration::from_secs(10);
/// Before a request is sent again.
const PAUSE: Duration = Duration::from_millis(100);
/// If a submission is not accepted within this time, the service has failed to recover.
const PATIENCE: Duration = Duration::from_secs(120);
/// Requests in progress at once.
const CONCURRENCY: usize = 64;
/// Unexpected answers that are kept.
const ANOMALIES_MAX: usize = 20;

/// One submission.
#[derive(Clone, Debug)]
pub(super) struct Submission {
    pub(super) key: String,
    pub(super) body: Value,
}

/// The responses that the client received.
#[derive(Clone, Debug, Default)]
pub(super) struct Heard {
    /// Id and key of each submission that was answered 202.
    pub(super) answered: HashMap<String, String>,
    /// Requests that got no answer, and were sent again.
    pub(super) unanswered: u64,
    /// Requests that were answered 503, and were sent again.
    pub(super) asked_to_retry: u64,
    /// Answers that a valid submission must never get.
    pub(super) anomalies: Vec<String>,
    /// How long each single submission waited for its 202, repetitions included.
    pub(super) waits_ms: Vec<f32>,
}

/// The client. It must be made inside an actix system.
pub(super) struct Client {
    http: awc::Client,
    replicas: Vec<String>,
    turn: Cell<usize>,
    heard: RefCell<Heard>,
}

impl Client {
    /// A client of these replicas.
    pub(super) fn new(replicas: Vec<String>) -> Client {
        let connector = awc::Connector::new().limit(0).timeout(ANSWER_LIMIT);
        let http = awc::Client::builder().connector(connector).timeout(ANSWER_LIMIT).finish();
        Client { http, replicas, turn: Cell::new(0), heard: RefCell::default() }
    }

    /// The responses so far.
    pub(super) fn heard(&self) -> Heard {
        self.heard.borrow().clone()
    }

    /// Submits this many, spread evenly over `duration`, and continues at that pace while `goes_on` says so. Returns how many there were. What is
    /// submitted comes from `templates`, again and again with other keys. Errors: a submission was not taken for two minutes.
    pub(super) async fn submit_all(
        &self,
        templates: &[Submission],
        (count, duration): (usize, Duration),
        goes_on: impl Fn() -> bool,
    ) -> anyhow::Result<usize> {
        let (began, next) = (Instant::now(), Cell::new(0));
        let gap = duration.div_f64(count.max(1) as f64);
        let worker = async || {
            while next.get() < count || goes_on() {
                let number = next.replace(next.get() + 1);
                tokio::time::sleep(gap.mul_f64(number as f64).saturating_sub(began.elapsed())).await;
                let template = templates.get(number % templates.len().max(1)).context("nothing to submit")?;
                self.submit(&Submission { key: format!("drill-{number}"), body: template.body.clone() }).await?;
            }
            anyhow::Ok(())
        };
        try_join_all((0..CONCURRENCY).map(|_| worker())).await?;
        Ok(next.get())
    }

    /// Submits one and returns its id.
    pub(super) async fn submit(&self, submission: &Submission) -> anyhow::Result<String> {
        let began = Instant::now();
        let answer = self.send("/v1/submissions", Some(&submission.key), &submission.body, 202).await?;
        self.heard.borrow_mut().waits_ms.push(began.elapsed().as_secs_f32() * 1000.0);
        let Some(id) = answer["id"].as_str() else { bail!("{} was answered without an id: {answer}", submission.key) };
        self.heard.borrow_mut().answered.insert(id.to_owned(), submission.key.clone());
        Ok(id.to_owned())
    }

    /// Has a submission rejudged. Repeated after no answer, it may be rejudged twice.
    pub(super) async fn rejudge(&self, submission: &str) -> anyhow::Result<()> {
        let path = format!("/v1/admin/submissions/{submission}:rejudge");
        self.send(&path, None, &json!({}), 202).await.map(drop)
    }

    /// Sends a callback as the controller does, once, and returns the answer's status.
    pub(super) async fn call_back(&self, url: &str, body: String) -> anyhow::Result<u16> {
        let request = self.http.post(url).content_type("application/json");
        Ok(request.send_body(body).await.map_err(|error| anyhow!("{error}"))?.status().as_u16())
    }

    /// Submits many in one request and returns their ids.
    pub(super) async fn submit_batch(&self, batch: &[Submission]) -> anyhow::Result<Vec<String>> {
        let item = |submission: &Submission| {
            let mut item = submission.body.clone();
            item["idempotency_key"] = json!(submission.key);
            item
        };
        let body = json!({ "items": batch.iter().map(item).collect::<Vec<_>>() });
        let answer = self.send("/v1/submissions:batch", None, &body, 200).await?;
        let mut ids = Vec::new();
        for (number, submission) in batch.iter().enumerate() {
            let item = &answer["items"][number];
            let Some(id) = item["submission"]["id"].as_str().filter(|_| item["status"] == 202) else {
                bail!("{} of a batch was answered {item}", submission.key);
            };
            self.heard.borrow_mut().answered.insert(id.to_owned(), submission.key.clone());
            ids.push(id.to_owned());
        }
        Ok(ids)
    }

    /// Reads a JSON answer of the first replica, whatever its status.
    pub(super) async fn get(&self, path: &str) -> anyhow::Result<Value> {
        let request = self.http.get(format!("{}{path}", self.replicas[0])).bearer_auth(ADMIN_TOKEN);
        let mut response = request.send().await.map_err(|error| anyhow!("{error}"))?;
        response.json().await.map_err(|error| anyhow!("{error}"))
    }

    /// Sends until the answer is the expected one; the key makes that safe.
    pub(super) async fn send(
        &self,
        path: &str,
        key: Option<&str>,
        body: &Value,
        expected: u16,
    ) -> anyhow::Result<Value> {
        let began = Instant::now();
        loop {
            let last = match self.send_once(path, key, body).await {
                Ok((status, answer)) if status == expected => return Ok(answer),
                Ok((503, answer)) => {
                    self.heard.borrow_mut().asked_to_retry += 1;
                    anyhow!("503 {answer}")
                }
                Ok((status, answer)) => {
                    let said = format!("{} was answered {status}: {answer}", key.unwrap_or(path));
                    let mut heard = self.heard.borrow_mut();
                    if heard.anomalies.len() < ANOMALIES_MAX {
                        heard.anomalies.push(said.clone());
                    }
                    anyhow!(said)
                }
                Err(error) => {
                    self.heard.borrow_mut().unanswered += 1;
                    error
                }
            };
            if began.elapsed() > PATIENCE {
                return Err(last.context(format!(
                    "{} was not taken for {} s",
                    key.unwrap_or(path),
                    PATIENCE.as_secs()
                )));
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Sends once, and returns the answer's status and body.
    pub(super) async fn send_once(&self, path: &str, key: Option<&str>, body: &Value) -> anyhow::Result<(u16, Value)> {
        // Each try goes to the next replica, so that a repetition does not meet the same one.
        let turn = self.turn.replace(self.turn.get() + 1) % self.replicas.len();
        let mut request = self.http.post(format!("{}{path}", self.replicas[turn])).bearer_auth(ADMIN_TOKEN);
        if let Some(key) = key {
            request = request.insert_header(("Idempotency-Key", key));
        }
        let mut response = request.send_json(body).await.map_err(|error| anyhow!("{error}"))?;
        let bytes = response.body().limit(4 * 1024 * 1024).await.map_err(|error| anyhow!("{error}"))?;
        let body = serde_json::from_slice(&bytes).unwrap_or_else(|_| json!(String::from_utf8_lossy(&bytes)));
        Ok((response.status().as_u16(), body))
    }
}

/// The demo's own submissions: every kind of request and verdict, several users, contests and courses.
pub(super) fn submissions(count: usize, seed: u64) -> Vec<Submission> {
    let plan = workload::plan(count, seed, false).into_iter().enumerate();
    plan.map(|(number, planned)| Submission { key: format!("drill-{number}"), body: planned.body }).collect()
}
