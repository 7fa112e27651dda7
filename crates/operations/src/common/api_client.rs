//! The client of this service's own HTTP API, for the demo, the drills and the benchmarks.
//!
//! Each caller decides which outcomes are worth another try, because they test different promises.

use std::cell::Cell;
use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hyper::Method;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use judge_relay_base::tls;
use judge_relay_http_client::{ExchangeError, HttpClient, command_client, read_whole, send, trusted_client};
use serde_json::Value;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use url::form_urlencoded;

const REMOTE_CONNECT_LIMIT: Duration = Duration::from_secs(3);
const REMOTE_REQUEST_LIMIT: Duration = Duration::from_secs(15);
const REMOTE_CONNECTIONS_MAX: usize = 100;
const ANSWER_BYTES_MAX: usize = 8 << 20;
/// A message quotes this many characters of an answer.
const QUOTED_MAX: usize = 500;

/// A request that can be sent more than once.
pub struct Request {
    method: Method,
    target: String,
    query: Vec<(&'static str, String)>,
    headers: Vec<(&'static str, String)>,
    body: Option<Bytes>,
}

impl Request {
    /// `target` is a whole URL, or a path. Each try of a path goes to the client's next replica.
    pub fn new(method: Method, target: &str) -> Request {
        Request { method, target: target.to_owned(), query: Vec::new(), headers: Vec::new(), body: None }
    }

    pub fn get(target: &str) -> Request {
        Request::new(Method::GET, target)
    }

    pub fn post(target: &str) -> Request {
        Request::new(Method::POST, target)
    }

    pub fn query(mut self, name: &'static str, value: &str) -> Request {
        self.query.push((name, value.to_owned()));
        self
    }

    pub fn header(mut self, name: &'static str, value: &str) -> Request {
        self.headers.push((name, value.to_owned()));
        self
    }

    pub fn idempotency_key(self, key: &str) -> Request {
        self.header("Idempotency-Key", key)
    }

    pub fn body(self, json: Value) -> Request {
        self.raw_body(json.to_string())
    }

    /// Sets a body that is JSON text already.
    pub fn raw_body(self, json: impl Into<Bytes>) -> Request {
        Request { body: Some(json.into()), ..self }
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method, self.target)
    }
}

/// A complete answer, of any status.
pub struct Answer {
    pub status: u16,
    /// Whether an earlier request with the same idempotency key had the effect.
    pub is_replay: bool,
    pub body: Bytes,
}

impl Answer {
    /// The body as JSON, or null if it is something else.
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {:.QUOTED_MAX$}", self.status, String::from_utf8_lossy(&self.body))
    }
}

/// Why a request has no answer.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Unanswered {
    #[error("no connection: {0}")]
    NoConnection(String),
    #[error("no answer: {0}")]
    NoAnswer(String),
}

impl From<ExchangeError> for Unanswered {
    fn from(error: ExchangeError) -> Unanswered {
        match error {
            ExchangeError::Invalid(why) | ExchangeError::NoConnection(why) => Unanswered::NoConnection(why),
            ExchangeError::Tls(_) => Unanswered::NoConnection(error.to_string()),
            ExchangeError::NotHttp(_) => Unanswered::NoAnswer(error.to_string()),
            ExchangeError::Broken(why) => Unanswered::NoAnswer(why),
            ExchangeError::TimedOut(limit) => Unanswered::NoAnswer(format!("none within {limit:?}")),
        }
    }
}

/// The result of one try.
pub type Outcome = Result<Answer, Unanswered>;

/// How a request is repeated.
#[derive(Clone, Copy)]
pub struct Retry {
    /// The pause between two tries.
    pub pause: Duration,
    /// A try that ends later than this is the last one.
    pub limit: Duration,
}

/// A client with one token. Its connections belong to the actix system of the thread that created it.
#[derive(Clone)]
pub struct ApiClient {
    http: HttpClient,
    /// Each request holds a permit.
    permits: Arc<Semaphore>,
    replicas: Vec<String>,
    turn: Cell<usize>,
    token: String,
    request_limit: Duration,
}

impl ApiClient {
    /// A client of replicas on this machine. `connections` limits the concurrent requests.
    pub fn local(replicas: Vec<String>, token: &str, connections: Option<usize>, request_limit: Duration) -> ApiClient {
        ApiClient {
            http: trusted_client(request_limit, Arc::new(tls::system_client_config())),
            permits: Arc::new(Semaphore::new(connections.unwrap_or(Semaphore::MAX_PERMITS))),
            replicas,
            turn: Cell::new(0),
            token: token.to_owned(),
            request_limit,
        }
    }

    /// A client of a real installation, which may be behind TLS and a proxy. It follows no redirect.
    pub fn remote(url: &str, token: &str, ca_file: Option<&Path>) -> anyhow::Result<ApiClient> {
        Ok(ApiClient {
            http: command_client(REMOTE_CONNECT_LIMIT, Arc::new(tls::client_config(ca_file)?)),
            permits: Arc::new(Semaphore::new(REMOTE_CONNECTIONS_MAX)),
            replicas: vec![url.trim_end_matches('/').to_owned()],
            turn: Cell::new(0),
            token: token.to_owned(),
            request_limit: REMOTE_REQUEST_LIMIT,
        })
    }

    pub fn with_token(&self, token: &str) -> ApiClient {
        ApiClient { token: token.to_owned(), ..self.clone() }
    }

    /// The URL of `path` at one replica. The number wraps around.
    pub fn url(&self, replica: usize, path: &str) -> String {
        format!("{}{path}", self.replicas[replica % self.replicas.len()])
    }

    /// Sends the request until `try_again` returns false or the time is up. Returns the last outcome.
    pub async fn repeat(&self, request: &Request, retry: Retry, try_again: impl Fn(&Outcome) -> bool) -> Outcome {
        let deadline = Instant::now() + retry.limit;
        loop {
            let outcome = self.send(request).await;
            if !try_again(&outcome) || Instant::now() >= deadline {
                return outcome;
            }
            sleep(retry.pause).await;
        }
    }

    /// Sends the request once.
    pub async fn send(&self, request: &Request) -> Outcome {
        let outcome = timeout(self.request_limit, self.exchange(request)).await;
        outcome.map_err(|_| ExchangeError::TimedOut(self.request_limit))?
    }

    async fn exchange(&self, request: &Request) -> Outcome {
        let mut url = if request.target.starts_with('/') {
            self.url(self.turn.replace(self.turn.get() + 1), &request.target)
        } else {
            request.target.clone()
        };
        if !request.query.is_empty() {
            let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(&request.query).finish();
            url = format!("{url}?{query}");
        }
        let mut http = hyper::Request::builder().method(request.method.clone()).uri(url);
        http = http.header(AUTHORIZATION, format!("Bearer {}", self.token));
        for (name, value) in &request.headers {
            http = http.header(*name, value);
        }
        if request.body.is_some() {
            http = http.header(CONTENT_TYPE, "application/json");
        }
        let _permit = self.permits.acquire().await;
        let response = send(&self.http, http, request.body.clone().unwrap_or_default(), self.request_limit).await?;
        Ok(Answer {
            status: response.status().as_u16(),
            is_replay: response.headers().contains_key("Idempotency-Replayed"),
            body: read_whole(response.into_body(), ANSWER_BYTES_MAX, self.request_limit).await?,
        })
    }
}
