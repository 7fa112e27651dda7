//! The clients of the drill `overload`. Unlike those of other drills, they report a refusal instead of retrying.

use std::cell::Cell;
use std::collections::HashSet;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use judge_relay_operations::common::api_client::{ApiClient, Request};
use serde_json::{Value, json};

use crate::drill::client::Client;
use crate::drill::oracle::Database;
use crate::drill::scenarios::body;
use crate::drill::waiting::until;

// Each name is that of a tenant, and also its token.
pub(super) const FLOODER: &str = "flooder";
pub(super) const BYSTANDER: &str = "bystander";
pub(super) const RETRIER: &str = "retrier";
/// A second user of the tenant `FLOODER`.
pub(super) const NEIGHBOUR: &str = "flooder-neighbour";

const ANSWER_LIMIT: Duration = Duration::from_secs(15);

/// One request to submit.
pub(super) struct Try {
    /// `None` unless it was answered with 202.
    pub(super) id: Option<String>,
    pub(super) took: Duration,
    pub(super) ended: Instant,
}

pub(super) struct Traffic<'a> {
    /// Keeps the answers for the oracle.
    client: &'a Client,
    api: ApiClient,
    body: Value,
    keys: Cell<usize>,
    requests: Cell<usize>,
    accepted: Cell<usize>,
}

impl<'a> Traffic<'a> {
    /// Makes the tenants' tokens.
    pub(super) async fn start(client: &'a Client, replicas: Vec<String>, database: &Database) -> anyhow::Result<Self> {
        let tokens = format!(
            "insert into api_tokens (token_hash, name, tenant, role)
             select sha256(name::bytea), name, name, 'client'
             from unnest(array['{FLOODER}', '{BYSTANDER}', '{RETRIER}']) name"
        );
        database.ask(&tokens).await?;
        Ok(Traffic {
            client,
            api: ApiClient::local(replicas, "", None, ANSWER_LIMIT),
            body: body("sum", "default", "accepted"),
            keys: Cell::new(0),
            requests: Cell::new(0),
            accepted: Cell::new(0),
        })
    }

    /// The answers 202 so far.
    pub(super) fn accepted(&self) -> usize {
        self.accepted.get()
    }

    /// An unused idempotency key. It begins with its user, whose name begins with its tenant.
    pub(super) fn new_key(&self, user: &str) -> String {
        format!("{user}-{}", self.keys.replace(self.keys.get() + 1))
    }

    fn body(&self, key: &str) -> Value {
        let mut body = self.body.clone();
        body["user_id"] = json!(key.rsplit_once('-').map(|(user, _)| user));
        body
    }

    /// The URL at the next replica.
    fn url(&self, path: &str) -> String {
        self.api.url(self.requests.replace(self.requests.get() + 1), path)
    }

    pub(super) async fn submit(&self, key: &str) -> Try {
        let tenant = key.split('-').next().unwrap_or_default();
        let request =
            Request::post(&self.url("/v1/submissions")).idempotency_key(key).raw_body(self.body(key).to_string());
        let began = Instant::now();
        let answer = self.api.with_token(tenant).send(&request).await;
        let id = answer.ok().and_then(|answer| self.client.note_submission(key, &answer));
        self.accepted.set(self.accepted.get() + usize::from(id.is_some()));
        Try { id, took: began.elapsed(), ended: Instant::now() }
    }

    pub(super) async fn submit_new(&self, user: &str) -> Try {
        self.submit(&self.new_key(user)).await
    }

    /// Submits a batch with one item for each of `size` users. Returns whether it was stored.
    pub(super) async fn submit_batch(&self, tenant: &str, size: usize) -> bool {
        let keys: Vec<String> = (0..size).map(|user| self.new_key(&format!("{tenant}-{user}"))).collect();
        let item = |key: &String| {
            let mut item = self.body(key);
            item["idempotency_key"] = json!(key);
            item
        };
        let body = json!({ "items": keys.iter().map(item).collect::<Vec<_>>() });
        let request = Request::post(&self.url("/v1/submissions:batch")).raw_body(body.to_string());
        self.api.with_token(tenant).send(&request).await.is_ok_and(|answer| self.client.note_batch(&keys, &answer))
    }

    /// Returns the submission's id.
    pub(super) async fn submit_until_accepted(&self, tenant: &str) -> anyhow::Result<String> {
        self.repeat(&self.new_key(tenant)).await
    }

    async fn repeat(&self, key: &str) -> anyhow::Result<String> {
        until(&format!("the 202 of {key}"), async || self.submit(key).await.id).await
    }

    /// Repeats the requests that were committed without a 202, as their clients would.
    pub(super) async fn repeat_unanswered(&self, database: &Database) -> anyhow::Result<()> {
        let answered: HashSet<String> = self.client.heard().answered.into_values().collect();
        for key in database.ask("select idempotency_key from submissions").await? {
            if !answered.contains(&key) {
                self.repeat(&key).await?;
            }
        }
        Ok(())
    }

    /// Whether the answer is 200.
    pub(super) async fn read(&self, tenant: &str, path: &str) -> bool {
        self.api.with_token(tenant).send(&Request::get(&self.url(path))).await.is_ok_and(|answer| answer.status == 200)
    }
}

/// Begins requests at this rate per second, however long they take. Returns when all have ended.
pub(super) async fn at_rate<T>(rate: f64, duration: Duration, request: impl AsyncFn() -> T) -> Vec<T> {
    let began = tokio::time::Instant::now();
    let mut running = FuturesUnordered::new();
    let mut ended = Vec::new();
    for number in 0..(rate * duration.as_secs_f64()).ceil() as u32 {
        let due = began + Duration::from_secs_f64(f64::from(number) / rate);
        while tokio::time::Instant::now() < due {
            tokio::select! {
                Some(outcome) = running.next() => ended.push(outcome),
                () = tokio::time::sleep_until(due) => {}
            }
        }
        running.push(request());
    }
    ended.extend(running.collect::<Vec<_>>().await);
    ended
}
