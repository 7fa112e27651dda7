//! The HTTP load generator for submissions and callbacks. It measures only latencies.

use std::cell::Cell;
use std::time::{Duration, Instant};

use actix_web::web::Bytes;
use anyhow::{anyhow, ensure};
use awc::http::StatusCode;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::try_join_all;
use serde_json::{Value, json};

use crate::variables::ADMIN_TOKEN;

/// The size of a typical source, in bytes.
const SOURCE_BYTES: usize = 1_500;
const CASES: usize = 2;
const TIMEOUT: Duration = Duration::from_secs(30);
/// The retry interval and the overall timeout.
const AGAIN: Duration = Duration::from_millis(50);
const AGAIN_LIMIT: Duration = Duration::from_secs(60);

/// What a submission looks like.
#[derive(Clone, Debug)]
pub(super) struct Job {
    /// The judge request.
    pub(super) request: String,
    /// Its lanes, in turns; none: the usual one.
    pub(super) lanes: Vec<String>,
}

impl Default for Job {
    fn default() -> Job {
        Job::of(SOURCE_BYTES, CASES)
    }
}

impl Job {
    /// A job with a source of this many bytes and this many cases.
    pub(super) fn of(source_bytes: usize, cases: usize) -> Job {
        Job { request: request(source_bytes, cases).to_string(), lanes: Vec::new() }
    }

    /// The submission of that number, without the braces around it.
    fn fields(&self, number: usize) -> String {
        let (problem, user) = (number / 7 % 100, number % 500);
        let lane = match self.lanes.get(number % self.lanes.len().max(1)) {
            Some(lane) => format!(r#""lane":"{lane}","#),
            None => String::new(),
        };
        format!(r#""problem_id":"problem-{problem}","user_id":"user-{user}",{lane}"request":{}"#, self.request)
    }
}

/// HTTP clients of some replicas, which take turns. Must be made where they are used: their connections live on that thread.
pub(super) struct Clients {
    client: awc::Client,
    urls: Vec<String>,
    job: Job,
}

impl Clients {
    pub(super) fn new(urls: &[String], connections: usize, job: Job) -> Clients {
        let connector = awc::Connector::new().limit(connections).timeout(TIMEOUT);
        let client = awc::Client::builder().connector(connector).timeout(TIMEOUT).finish();
        Clients { client, urls: urls.to_vec(), job }
    }

    /// Reads a path of the API, which may be a long poll. Errors: it was not answered 200.
    pub(super) async fn get(&self, path: &str) -> anyhow::Result<String> {
        let request = self.client.get(format!("{}{path}", self.urls[0])).bearer_auth(ADMIN_TOKEN).timeout(2 * TIMEOUT);
        let mut answer = request.send().await.map_err(|error| anyhow!("{path} did not answer: {error}"))?;
        let body = String::from_utf8_lossy(&answer.body().await?).into_owned();
        ensure!(answer.status() == StatusCode::OK, "{path} was answered {}: {body}", answer.status());
        Ok(body)
    }

    /// Submits one, whose key is its number. Errors: it was not accepted.
    pub(super) async fn submit(&self, number: usize) -> anyhow::Result<()> {
        let url = format!("{}/v1/submissions", self.urls[number % self.urls.len()]);
        let body = format!("{{{}}}", self.job.fields(number));
        self.post(&url, &number.to_string(), body, StatusCode::ACCEPTED).await.map(drop)
    }

    /// Submits some together. Errors: one of them was not accepted.
    pub(super) async fn submit_batch(&self, numbers: std::ops::Range<usize>) -> anyhow::Result<()> {
        let url = format!("{}/v1/submissions:batch", self.urls[numbers.start % self.urls.len()]);
        let wanted = numbers.len();
        let item = |number: usize| format!(r#"{{"idempotency_key":"{number}",{}}}"#, self.job.fields(number));
        let body = format!(r#"{{"items":[{}]}}"#, numbers.map(item).collect::<Vec<_>>().join(","));
        let answer = self.post(&url, "", body, StatusCode::OK).await?;
        let accepted = String::from_utf8_lossy(&answer).matches(r#""status":202"#).count();
        ensure!(accepted == wanted, "{accepted} of {wanted} items were accepted: {}", beginning(&answer));
        Ok(())
    }

    /// Starts a run and waits for its end. Errors: its verdict is not `accepted`.
    pub(super) async fn run(&self, body: &Value) -> anyhow::Result<()> {
        let url = format!("{}/v1/runs?wait=25", self.urls[0]);
        let answer = self.post(&url, "", body.to_string(), StatusCode::OK).await?;
        ensure!(serde_json::from_slice::<Value>(&answer)?["verdict"] == "accepted", "a run: {}", beginning(&answer));
        Ok(())
    }

    /// Opens a page of the dashboard as its administrator. Errors: it was not shown.
    pub(super) async fn open_page(&self, page: &str) -> anyhow::Result<()> {
        let url = format!("{}/dashboard/{page}", self.urls[0]);
        let session = format!("judge-relay-session={}", URL_SAFE_NO_PAD.encode(ADMIN_TOKEN));
        let answer = self.client.get(&url).insert_header(("Cookie", session)).send().await;
        let mut answer = answer.map_err(|error| anyhow!("{url} did not answer: {error}"))?;
        let body = answer.body().limit(1024 * 1024).await?;
        ensure!(answer.status() == StatusCode::OK, "{url} was answered {}: {}", answer.status(), beginning(&body));
        Ok(())
    }

    /// Sends a callback, or anything else, to an address. Errors: it was not answered 200.
    pub(super) async fn call_back(&self, url: &str, body: &'static [u8]) -> anyhow::Result<()> {
        self.post(url, "", body, StatusCode::OK).await.map(drop)
    }

    /// Posts, and again after a 503, as every caller must: it means that PostgreSQL was silent for a moment.
    async fn post(
        &self,
        url: &str,
        key: &str,
        body: impl Into<Bytes>,
        expected: StatusCode,
    ) -> anyhow::Result<Vec<u8>> {
        let (body, began) = (body.into(), Instant::now());
        loop {
            let (status, answer) = self.post_once(url, key, body.clone()).await?;
            if status == expected {
                return Ok(answer);
            }
            let is_passing = status == StatusCode::SERVICE_UNAVAILABLE && began.elapsed() < AGAIN_LIMIT;
            ensure!(is_passing, "{url} {key} was answered {status}: {}", beginning(&answer));
            tokio::time::sleep(AGAIN).await;
        }
    }

    async fn post_once(&self, url: &str, key: &str, body: Bytes) -> anyhow::Result<(StatusCode, Vec<u8>)> {
        let mut request = self.client.post(url).insert_header(("Content-Type", "application/json"));
        request = request.insert_header(("Authorization", format!("Bearer {ADMIN_TOKEN}")));
        if !key.is_empty() {
            request = request.insert_header(("Idempotency-Key", key));
        }
        let answer = request.send_body(body).await;
        let mut response = answer.map_err(|error| anyhow!("{url} {key} did not answer: {error}"))?;
        // Read to its end, so that the connection is used again.
        let answer = response.body().limit(1024 * 1024).await;
        let answer = answer.map_err(|error| anyhow!("the answer of {url} {key} broke off: {error}"))?;
        Ok((response.status(), answer.to_vec()))
    }
}

fn beginning(answer: &[u8]) -> String {
    String::from_utf8_lossy(answer).chars().take(500).collect()
}

/// Whether this replica is ready.
pub(super) async fn is_ready(url: &str) -> bool {
    let answer = awc::Client::default().get(format!("{url}/readyz")).send().await;
    answer.is_ok_and(|answer| answer.status() == StatusCode::OK)
}

/// Does `one` for the numbers from `from` on, `count` of them, `side_by_side` at a time.
pub(super) async fn all(
    from: usize,
    count: usize,
    side_by_side: usize,
    one: impl AsyncFn(usize) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let next = Cell::new(from);
    let one_client = async || {
        loop {
            let number = next.get();
            if number >= from + count {
                return anyhow::Ok(());
            }
            next.set(number + 1);
            one(number).await?;
        }
    };
    try_join_all((0..side_by_side).map(|_| one_client())).await.map(drop)
}

/// Does `one` for the numbers below `count` at this pace, whether or not earlier ones have ended, and returns how long each took,
/// milliseconds.
pub(super) async fn paced(
    count: usize,
    per_second: f64,
    one: impl AsyncFn(usize) -> anyhow::Result<()>,
) -> anyhow::Result<Vec<f64>> {
    let began = tokio::time::Instant::now();
    let timed = async |number: usize| {
        tokio::time::sleep_until(began + Duration::from_secs_f64(number as f64 / per_second)).await;
        // Timer lateness must not count as server latency.
        let sent = Instant::now();
        one(number).await?;
        anyhow::Ok(sent.elapsed().as_secs_f64() * 1000.0)
    };
    try_join_all((0..count).map(timed)).await
}

/// A job as the controller takes it.
fn request(source_bytes: usize, cases: usize) -> Value {
    let limit = json!({ "memory": 134_217_728, "cpuTime": 1000, "output": 67_108_864 });
    let compiler = json!({ "memory": 536_870_912, "cpuTime": 10_000, "output": 67_108_864, "message": 102_400 });
    json!({
        "judge": { "type": "normal", "user": {
            "source": { "type": "direct", "content": source(source_bytes) },
            "environment": { "language": "cpp", "system": "Linux", "arch": "x64", "options": {} },
            "limit": { "runtime": limit, "compiler": compiler },
        }},
        "dynamicFiles": [{ "type": "remote", "name": "in", "file": { "type": "direct", "content": "1\n" } }],
        "test": { "cases": vec![json!({ "input": "in", "output": "in" }); cases], "policy": "all" },
    })
}

/// A program that PostgreSQL can compress about as well as what people write: not blanks, and no noise.
fn source(bytes: usize) -> String {
    let line = |number: u32| format!("int value_{number} = {};\n", number.wrapping_mul(2_654_435_761));
    let mut source = "int main() { return 0; }\n".to_owned();
    let mut number = 0;
    while source.len() < bytes {
        source.push_str(&line(number));
        number += 1;
    }
    source.truncate(bytes);
    source
}

/// A finish as the controller sends it for a job of two cases.
pub(super) const FINISH: &[u8] = br#"{"result":{"cases":[{"kind":"Accepted","time":15,"memory":3518464},{"kind":"Accepted","time":15,"memory":3518464}]}}"#;
