//! A judge's backend that submits the plan by HTTP, one by one and in batches, and repeats some requests as real ones do.
//!
//! It only uses what the API documents. What its answers should have been is said in the report.

use std::cell::RefCell;
use std::collections::HashMap;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use futures_util::StreamExt;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_lab::workload::{Expected, Planned, Repeat};
use serde_json::{Value, json};
use uuid::Uuid;

/// Items of a batch.
const BATCH: usize = 25;
/// One in this many of those sent only once goes alone; the others go in batches.
const ALONE_EVERY: usize = 2;
/// Longest wait for an answer.
const ANSWER_LIMIT: Duration = Duration::from_secs(30);
/// How often a request without an answer, or with 503, is sent again; its key makes that safe.
const TRIES: u32 = 40;
const TRY_AGAIN: Duration = Duration::from_millis(250);

/// What the service answered.
#[derive(Debug, Default)]
pub struct Answers {
    /// The expected outcome of each accepted submission.
    pub accepted: HashMap<Uuid, Expected>,
    /// Submissions that were sent twice at once with one key.
    pub sent_twice: usize,
    /// Of those, pairs that got one id, the second marked as a replay.
    pub got_one_id: usize,
    /// Keys that were sent again with another body.
    pub sent_other_body: usize,
    /// Of those, requests that were refused with 409.
    pub refused: usize,
    /// Requests, batches counted once.
    pub requests: usize,
    /// Requests sent again because there was no answer or 503.
    pub tried_again: usize,
}

/// The client and its recorded responses.
pub struct Client {
    http: awc::Client,
    base: String,
    answers: RefCell<Answers>,
}

struct Answer {
    status: u16,
    is_replay: bool,
    body: Value,
}

/// What one request carries.
enum Unit<'a> {
    One(&'a Planned),
    Batch(Vec<&'a Planned>),
}

impl Client {
    /// A client of the service at this address. Must be made inside an actix system.
    pub fn new(base: String) -> Client {
        let connector = awc::Connector::new().limit(0).timeout(ANSWER_LIMIT);
        let http = awc::Client::builder().connector(connector).timeout(ANSWER_LIMIT).finish();
        Client { http, base, answers: RefCell::default() }
    }

    /// Submits everything, with this many requests in progress at once. Errors: an answer that a valid submission must not get.
    pub async fn submit(&self, plan: &[Planned], concurrency: usize) -> anyhow::Result<()> {
        let sends = futures_util::stream::iter(units(plan)).map(|unit| async move {
            match unit {
                Unit::One(planned) => self.submit_one(planned).await,
                Unit::Batch(batch) => self.submit_batch(&batch).await,
            }
        });
        let mut sends = std::pin::pin!(sends.buffer_unordered(concurrency.max(1)));
        while let Some(sent) = sends.next().await {
            sent?;
        }
        Ok(())
    }

    /// Submits one, and returns its id.
    pub async fn submit_alone(&self, key: &str, body: &Value) -> anyhow::Result<Uuid> {
        accepted_id(&self.post(key, body).await?)
    }

    /// Reads a path of the API.
    pub async fn get(&self, path: &str) -> anyhow::Result<Value> {
        let request = self.http.get(format!("{}{path}", self.base)).bearer_auth(ADMIN_TOKEN);
        let mut response = request.send().await.map_err(|error| anyhow!("GET {path}: {error}"))?;
        Ok(response.json().await?)
    }

    /// The responses so far.
    pub fn answers(self) -> Answers {
        self.answers.into_inner()
    }

    async fn submit_one(&self, planned: &Planned) -> anyhow::Result<()> {
        if planned.repeat == Repeat::SameBody {
            return self.submit_twice(planned).await;
        }
        let id = self.submit_alone(&planned.key, &planned.body).await?;
        self.answers.borrow_mut().accepted.insert(id, planned.expected);
        if planned.repeat == Repeat::OtherBody {
            let mut other = planned.body.clone();
            other["problem_id"] = json!("another-problem");
            let is_refused = self.post(&planned.key, &other).await?.status == 409;
            let mut answers = self.answers.borrow_mut();
            answers.sent_other_body += 1;
            answers.refused += usize::from(is_refused);
        }
        Ok(())
    }

    async fn submit_twice(&self, planned: &Planned) -> anyhow::Result<()> {
        let (first, second) =
            futures_util::future::join(self.post(&planned.key, &planned.body), self.post(&planned.key, &planned.body))
                .await;
        let (first, second) = (first?, second?);
        let (id, other) = (accepted_id(&first)?, accepted_id(&second)?);
        let mut answers = self.answers.borrow_mut();
        answers.accepted.insert(id, planned.expected);
        answers.accepted.insert(other, planned.expected);
        answers.sent_twice += 1;
        answers.got_one_id += usize::from(id == other && (first.is_replay || second.is_replay));
        Ok(())
    }

    async fn submit_batch(&self, batch: &[&Planned]) -> anyhow::Result<()> {
        let item = |planned: &&Planned| {
            let mut item = planned.body.clone();
            item["idempotency_key"] = json!(planned.key);
            item
        };
        let body = json!({ "items": batch.iter().map(item).collect::<Vec<_>>() });
        let answer = self.send("/v1/submissions:batch", None, &body).await?;
        let items = answer.body["items"].as_array().filter(|items| answer.status == 200 && items.len() == batch.len());
        let items = items.with_context(|| format!("a batch was answered {}: {}", answer.status, answer.body))?;
        for (planned, item) in batch.iter().zip(items) {
            let id = item["submission"]["id"].as_str().and_then(|id| Uuid::parse_str(id).ok());
            let id = id.with_context(|| format!("{} of a batch was answered: {item}", planned.key))?;
            self.answers.borrow_mut().accepted.insert(id, planned.expected);
        }
        Ok(())
    }

    async fn post(&self, key: &str, body: &Value) -> anyhow::Result<Answer> {
        self.send("/v1/submissions", Some(key), body).await
    }

    /// Sends until there is an answer other than 503.
    async fn send(&self, path: &str, key: Option<&str>, body: &Value) -> anyhow::Result<Answer> {
        self.answers.borrow_mut().requests += 1;
        let mut last = anyhow!("never sent");
        for _ in 0..TRIES {
            match self.send_once(path, key, body).await {
                Ok(answer) if answer.status != 503 => return Ok(answer),
                Ok(answer) => last = anyhow!("503: {}", answer.body),
                Err(error) => last = error,
            }
            self.answers.borrow_mut().tried_again += 1;
            tokio::time::sleep(TRY_AGAIN).await;
        }
        Err(last.context(format!("POST {path} got no answer in {TRIES} tries")))
    }

    async fn send_once(&self, path: &str, key: Option<&str>, body: &Value) -> anyhow::Result<Answer> {
        let mut request = self.http.post(format!("{}{path}", self.base)).bearer_auth(ADMIN_TOKEN);
        if let Some(key) = key {
            request = request.insert_header(("Idempotency-Key", key));
        }
        let mut response = request.send_json(body).await.map_err(|error| anyhow!("{error}"))?;
        let is_replay = response.headers().contains_key("Idempotency-Replayed");
        let bytes = response.body().limit(4 * 1024 * 1024).await.map_err(|error| anyhow!("{error}"))?;
        let body = serde_json::from_slice(&bytes).unwrap_or(Value::Null);
        Ok(Answer { status: response.status().as_u16(), is_replay, body })
    }
}

fn accepted_id(answer: &Answer) -> anyhow::Result<Uuid> {
    match (answer.status, answer.body["id"].as_str().map(Uuid::parse_str)) {
        (202, Some(Ok(id))) => Ok(id),
        _ => bail!("a valid submission was answered {}: {}", answer.status, answer.body),
    }
}

/// Those whose key is used again go alone, and every second of the others, so that both routes are used.
fn units(plan: &[Planned]) -> Vec<Unit<'_>> {
    let (once, again): (Vec<&Planned>, Vec<&Planned>) =
        plan.iter().partition(|planned| planned.repeat == Repeat::Never);
    let mut units: Vec<Unit<'_>> = again.into_iter().map(Unit::One).collect();
    for chunk in once.chunks(BATCH * ALONE_EVERY) {
        let (alone, batch): (Vec<_>, Vec<_>) =
            chunk.iter().enumerate().partition(|(number, _)| number % ALONE_EVERY == 0);
        units.extend(alone.into_iter().map(|(_, planned)| Unit::One(planned)));
        units.push(Unit::Batch(batch.into_iter().map(|(_, planned)| *planned).collect()));
    }
    units.retain(|unit| !matches!(unit, Unit::Batch(batch) if batch.is_empty()));
    units
}
