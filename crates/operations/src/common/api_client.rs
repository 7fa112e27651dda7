//! The client of this service's own HTTP API, for the operator commands, the demo, the drills and the benchmarks.
//!
//! Each caller decides which outcomes are worth another try, because they make or test different promises.

use std::cell::Cell;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use bytes::Bytes;
use futures_util::stream;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Full, StreamBody};
pub use hyper::Method;
use hyper::Response;
use hyper::body::{Frame, Incoming};
use hyper::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, PROXY_AUTHORIZATION, USER_AGENT};
use judge_relay_base::tls;
use judge_relay_http_client::{CommandClient, ExchangeError, Proxy, command_client, read_whole, send_body};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use serde_json::Value;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use url::{Host, Url, form_urlencoded};

const REMOTE_CONNECT_LIMIT: Duration = Duration::from_secs(5);
const REMOTE_SILENCE_LIMIT: Duration = Duration::from_secs(60);
const REMOTE_REQUEST_LIMIT: Duration = Duration::from_secs(15);
const REMOTE_CONNECTIONS_MAX: usize = 100;
const ANSWER_BYTES_MAX: usize = 8 << 20;
/// A message quotes this many characters of an answer.
const QUOTED_MAX: usize = 500;
/// Bytes of a file that are read at once.
const PART_BYTES: usize = 256 << 10;

/// A name or an ID as one segment of a path.
pub fn segment(name: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
    utf8_percent_encode(name, ESCAPED).to_string()
}

/// Whether requests for this URL stay on this machine.
pub fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        host => host == Some(Host::Domain("localhost")),
    }
}

/// A request that can be sent more than once.
#[derive(Clone)]
pub struct Request {
    method: Method,
    target: String,
    query: Vec<(String, String)>,
    headers: Vec<(&'static str, String)>,
    body: Option<Payload>,
    is_repeatable: bool,
}

#[derive(Clone)]
enum Payload {
    Json(Bytes),
    /// A whole file, which is streamed.
    File(Arc<File>),
}

impl Request {
    /// `target` is a whole URL, or a path. Each try of a path goes to the client's next replica.
    pub fn new(method: Method, target: &str) -> Request {
        let is_repeatable = method == Method::GET;
        Request { method, target: target.to_owned(), query: Vec::new(), headers: Vec::new(), body: None, is_repeatable }
    }

    pub fn get(target: &str) -> Request {
        Request::new(Method::GET, target)
    }

    pub fn post(target: &str) -> Request {
        Request::new(Method::POST, target)
    }

    pub fn query(mut self, name: &str, value: &str) -> Request {
        self.query.push((name.to_owned(), value.to_owned()));
        self
    }

    pub fn query_if(self, name: &str, value: Option<impl ToString>) -> Request {
        value.into_iter().fold(self, |request, value| request.query(name, &value.to_string()))
    }

    pub fn header(mut self, name: &'static str, value: &str) -> Request {
        self.headers.push((name, value.to_owned()));
        self
    }

    pub fn idempotency_key(self, key: &str) -> Request {
        self.header("Idempotency-Key", key).repeatable()
    }

    /// Declares that sending it twice does no harm.
    pub fn repeatable(self) -> Request {
        Request { is_repeatable: true, ..self }
    }

    pub const fn is_repeatable(&self) -> bool {
        self.is_repeatable
    }

    pub fn method(&self) -> &Method {
        &self.method
    }

    pub fn command(self, command: &impl Serialize) -> Request {
        self.raw_body(serde_json::to_vec(command).unwrap_or_default())
    }

    pub fn file(self, file: File) -> Request {
        Request { body: Some(Payload::File(Arc::new(file))), ..self }
    }

    pub fn body(self, json: Value) -> Request {
        self.raw_body(json.to_string())
    }

    /// Sets a body that is JSON text already.
    pub fn raw_body(self, json: impl Into<Bytes>) -> Request {
        Request { body: Some(Payload::Json(json.into())), ..self }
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
    /// Receives the body, which may take up to `limit`.
    pub async fn read(
        response: Response<Incoming>,
        bytes_max: usize,
        limit: Duration,
    ) -> Result<Answer, ExchangeError> {
        Ok(Answer {
            status: response.status().as_u16(),
            is_replay: response.headers().contains_key("Idempotency-Replayed"),
            body: read_whole(response.into_body(), bytes_max, limit).await?,
        })
    }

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
    http: CommandClient,
    proxy: Option<Proxy>,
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
            http: command_client(request_limit, None, Arc::new(tls::system_client_config()), None),
            proxy: None,
            permits: Arc::new(Semaphore::new(connections.unwrap_or(Semaphore::MAX_PERMITS))),
            replicas,
            turn: Cell::new(0),
            token: token.to_owned(),
            request_limit,
        }
    }

    /// A client of a real installation, which may be behind TLS and a proxy. It follows no redirect.
    pub fn remote(url: &str, token: &str, ca_file: Option<&Path>) -> anyhow::Result<ApiClient> {
        // A proxy would take a loopback address for its own.
        let is_elsewhere = Url::parse(url).is_ok_and(|url| !is_loopback(&url));
        let proxy = url.parse().ok().filter(|_| is_elsewhere).and_then(|url| Proxy::of(&url));
        let tls = Arc::new(tls::client_config(ca_file)?);
        Ok(ApiClient {
            http: command_client(REMOTE_CONNECT_LIMIT, Some(REMOTE_SILENCE_LIMIT), tls, proxy.clone()),
            proxy,
            permits: Arc::new(Semaphore::new(REMOTE_CONNECTIONS_MAX)),
            replicas: vec![url.trim_end_matches('/').to_owned()],
            turn: Cell::new(0),
            token: token.to_owned(),
            request_limit: REMOTE_REQUEST_LIMIT,
        })
    }

    pub const fn proxy(&self) -> Option<&Proxy> {
        self.proxy.as_ref()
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
        let _permit = self.permits.acquire().await;
        let response = self.open(request, self.request_limit).await?;
        Ok(Answer::read(response, ANSWER_BYTES_MAX, self.request_limit).await?)
    }

    /// Sends the request once, and waits up to `limit` for the head of the answer.
    pub async fn open(&self, request: &Request, limit: Duration) -> Result<Response<Incoming>, ExchangeError> {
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
        http = http.header(USER_AGENT, judge_relay_http_client::USER_AGENT);
        if let Some(credentials) = self.proxy.as_ref().and_then(Proxy::authorization) {
            http = http.header(PROXY_AUTHORIZATION, credentials);
        }
        for (name, value) in &request.headers {
            http = http.header(*name, value);
        }
        let whole = |bytes| Full::new(bytes).map_err(io::Error::other).boxed_unsync();
        let (http, body) = match request.body.clone() {
            None => (http, whole(Bytes::new())),
            Some(Payload::Json(json)) => (http.header(CONTENT_TYPE, "application/json"), whole(json)),
            Some(Payload::File(file)) => {
                let size = file.metadata().map_err(|error| ExchangeError::Invalid(error.to_string()))?.len();
                (http.header(CONTENT_TYPE, "application/octet-stream").header(CONTENT_LENGTH, size), streamed(file))
            }
        };
        send_body(&self.http, http, body, limit).await
    }
}

/// Reads by position, because an abandoned try may still be reading the same file.
fn streamed(file: Arc<File>) -> UnsyncBoxBody<Bytes, io::Error> {
    let mut position = 0;
    let mut next_part = move || {
        let mut part = vec![0; PART_BYTES];
        let size = file.read_at(&mut part, position)?;
        part.truncate(size);
        position += size as u64;
        Ok((size > 0).then(|| Frame::data(part.into())))
    };
    StreamBody::new(stream::iter(std::iter::from_fn(move || next_part().transpose()))).boxed_unsync()
}
