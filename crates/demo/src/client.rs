//! A back end that submits the plan by HTTP, one by one and in batches, and repeats some requests as real ones do.
//!
//! It only uses what the API documents. What its answers should have been is said in the report.

use std::cell::RefCell;
use std::collections::HashMap;
use std::time::Duration;

use anyhow::{Context, bail};
use futures_util::StreamExt;
use judge_relay_lab::workload::{Expected, Planned, Repeat};
use judge_relay_operations::common::api_client::{Answer, ApiClient, Outcome, Request, Retry};
use serde_json::{Value, json};
use uuid::Uuid;

/// Items of a batch.
const BATCH: usize = 25;
/// One in this many of those sent only once goes alone; the others go in batches.
const ALONE_EVERY: usize = 2;
/// Longest wait for an answer.
const ANSWER_LIMIT: Duration = Duration::from_secs(30);
/// A request without an answer, or with 503, is sent again; its key makes that safe.
const RETRY: Retry = Retry { pause: Duration::from_millis(250), limit: Duration::from_secs(60) };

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
    api: ApiClient,
    answers: RefCell<Answers>,
}

/// What one request carries.
enum Unit<'a> {
    One(&'a Planned),
    Batch(Vec<&'a Planned>),
}

impl Client {
    /// A client of the service at this address. Must be made inside an actix system.
    pub fn new(base: String, token: &str) -> Client {
        Client { api: ApiClient::local(vec![base], token, None, ANSWER_LIMIT), answers: RefCell::default() }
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
        Ok(serde_json::from_slice(&self.send(&Request::get(path)).await?.body)?)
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
        let answer = self.send(&Request::post("/v1/submissions:batch").body(body)).await?;
        let json = answer.json();
        let items = json["items"].as_array().filter(|items| answer.status == 200 && items.len() == batch.len());
        let items = items.with_context(|| format!("a batch was answered {answer}"))?;
        for (planned, item) in batch.iter().zip(items) {
            let id = item["submission"]["id"].as_str().and_then(|id| Uuid::parse_str(id).ok());
            let id = id.with_context(|| format!("{} of a batch was answered: {item}", planned.key))?;
            self.answers.borrow_mut().accepted.insert(id, planned.expected);
        }
        Ok(())
    }

    async fn post(&self, key: &str, body: &Value) -> anyhow::Result<Answer> {
        self.send(&Request::post("/v1/submissions").idempotency_key(key).raw_body(body.to_string())).await
    }

    /// Sends until there is an answer other than 503.
    async fn send(&self, request: &Request) -> anyhow::Result<Answer> {
        self.answers.borrow_mut().requests += 1;
        let try_again = |outcome: &Outcome| {
            let has_failed = matches!(outcome, Err(_) | Ok(Answer { status: 503, .. }));
            self.answers.borrow_mut().tried_again += usize::from(has_failed);
            has_failed
        };
        self.api.repeat(request, RETRY, try_again).await.with_context(|| request.to_string())
    }
}

fn accepted_id(answer: &Answer) -> anyhow::Result<Uuid> {
    match (answer.status, answer.json()["id"].as_str().map(Uuid::parse_str)) {
        (202, Some(Ok(id))) => Ok(id),
        _ => bail!("a valid submission was answered {answer}"),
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
