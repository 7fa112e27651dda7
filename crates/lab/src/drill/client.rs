//! A simulated back end. It submits over HTTP with idempotency keys, and retries through another replica after a timeout or a 503.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use futures_util::future::try_join_all;
use judge_relay_operations::common::api_client::{Answer, ApiClient, Outcome, Request, Retry};
use serde_json::{Value, json};

use super::oracle::status::known_problems;
use super::run::DrillParameters;
use crate::variables::ADMIN_TOKEN;
use crate::workload;

/// Longest wait for one answer.
const ANSWER_LIMIT: Duration = Duration::from_secs(10);
/// If a submission is not accepted within the limit, the service has failed to recover.
const RETRY: Retry = Retry { pause: Duration::from_millis(100), limit: Duration::from_secs(120) };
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
    api: ApiClient,
    heard: RefCell<Heard>,
}

impl Client {
    /// A client of these replicas.
    pub(super) fn new(replicas: Vec<String>) -> Client {
        Client { api: ApiClient::local(replicas, ADMIN_TOKEN, None, ANSWER_LIMIT), heard: RefCell::default() }
    }

    /// The responses so far.
    pub(super) fn heard(&self) -> Heard {
        self.heard.borrow().clone()
    }

    /// Submits the drill's count, spread evenly over its duration, and continues at that pace while `goes_on` says so. Returns how many there were. What is
    /// submitted comes from `templates`, again and again with other keys. Errors: a submission was not taken for two minutes.
    pub(super) async fn submit_all(
        &self,
        templates: &[Submission],
        parameters: &DrillParameters<'_>,
        goes_on: impl Fn() -> bool,
    ) -> anyhow::Result<usize> {
        let count = parameters.size.count;
        let (began, next) = (Instant::now(), Cell::new(0));
        let gap = Duration::from_secs_f64(parameters.size.seconds / count.max(1) as f64);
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

    /// Records the answer to a submission that was sent in another way, and returns its id if it was accepted.
    pub(super) fn note_submission(&self, key: &str, answer: &Answer) -> Option<String> {
        if answer.status != 202 {
            self.note_refusal(key, answer);
            return None;
        }
        self.note_accepted(key, &answer.json())
    }

    /// The same for a batch. Returns whether all its items were accepted.
    pub(super) fn note_batch(&self, keys: &[String], answer: &Answer) -> bool {
        if answer.status != 200 {
            self.note_refusal("a batch", answer);
            return false;
        }
        let items = &answer.json()["items"];
        keys.iter().enumerate().all(|(at, key)| self.note_accepted(key, &items[at]["submission"]).is_some())
    }

    fn note_accepted(&self, key: &str, submission: &Value) -> Option<String> {
        let id = submission["id"].as_str()?.to_owned();
        self.heard.borrow_mut().answered.insert(id.clone(), key.to_owned());
        Some(id)
    }

    fn note_refusal(&self, name: &str, answer: &Answer) {
        let mut heard = self.heard.borrow_mut();
        match answer.status {
            503 => heard.asked_to_retry += 1,
            _ => heard.anomalies.push(format!("{name} was answered {answer}")),
        }
        heard.anomalies.truncate(ANOMALIES_MAX);
    }

    /// Has a submission rejudged. Repeated after no answer, it may be rejudged twice.
    pub(super) async fn rejudge(&self, submission: &str) -> anyhow::Result<()> {
        let path = format!("/v1/admin/submissions/{submission}:rejudge");
        self.send(&path, None, &json!({}), 202).await.map(drop)
    }

    /// Sends a callback as the controller does, once, and returns the answer's status.
    pub(super) async fn call_back(&self, url: &str, body: String) -> anyhow::Result<u16> {
        Ok(self.api.send(&Request::post(url).raw_body(body)).await?.status)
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
        let answer = self.api.send(&Request::get(&self.api.url(0, path))).await?;
        Ok(serde_json::from_slice(&answer.body)?)
    }

    /// The code, the text and the detail of each urgent notice.
    pub(super) async fn urgent_notices(&self) -> anyhow::Result<Vec<String>> {
        let status = self.get("/v1/status").await?;
        let notices = known_problems(&status).context("the status is unknown")?;
        let written = |notice: &Value| {
            Vec::from_iter(["code", "text", "detail"].iter().filter_map(|field| notice[field].as_str())).join(": ")
        };
        Ok(notices.iter().filter(|notice| notice["urgent"] == true).map(written).collect())
    }

    /// Reads the text at any URL.
    pub(super) async fn text(&self, url: &str) -> anyhow::Result<String> {
        Ok(String::from_utf8_lossy(&self.api.send(&Request::get(url)).await?.body).into_owned())
    }

    /// Sends until the answer is the expected one; the key makes that safe.
    pub(super) async fn send(
        &self,
        path: &str,
        key: Option<&str>,
        body: &Value,
        expected: u16,
    ) -> anyhow::Result<Value> {
        let name = key.unwrap_or(path);
        let try_again = |outcome: &Outcome| {
            let mut heard = self.heard.borrow_mut();
            match outcome {
                Ok(answer) if answer.status == expected => return false,
                Ok(answer) if answer.status == 503 => heard.asked_to_retry += 1,
                Ok(answer) => heard.anomalies.push(format!("{name} was answered {answer}")),
                Err(_) => heard.unanswered += 1,
            }
            heard.anomalies.truncate(ANOMALIES_MAX);
            true
        };
        let last = match self.api.repeat(&post(path, key, body), RETRY, try_again).await {
            Ok(answer) if answer.status == expected => return Ok(answer.json()),
            Ok(answer) => answer.to_string(),
            Err(why) => why.to_string(),
        };
        bail!("{name} was not taken for {} s: {last}", RETRY.limit.as_secs())
    }

    /// Sends once, and returns the answer's status and body.
    pub(super) async fn send_once(&self, path: &str, key: Option<&str>, body: &Value) -> anyhow::Result<(u16, Value)> {
        let answer = self.api.send(&post(path, key, body)).await?;
        Ok((answer.status, answer.json()))
    }
}

fn post(path: &str, key: Option<&str>, body: &Value) -> Request {
    let request = Request::post(path).raw_body(body.to_string());
    match key {
        Some(key) => request.idempotency_key(key),
        None => request,
    }
}

/// The demo's own submissions: every kind of request and verdict, several users, contests and courses.
pub(super) fn submissions(count: usize, seed: u64) -> Vec<Submission> {
    let plan = workload::plan(count, seed, false).into_iter().enumerate();
    plan.map(|(number, planned)| Submission { key: format!("drill-{number}"), body: planned.body }).collect()
}
