//! Requests to a test's service, and their answers. `harness::socket` has requests that stop halfway.

use std::sync::Arc;

use hyper::body::Incoming;
use hyper::header::{HeaderName, HeaderValue};
use judge_relay_base::tls;
use judge_relay_http_client::{read_whole, send, trusted_client};
use serde_json::{Value, json};

use super::{ApiOnly, InProcess, Processes, TestApp};
use crate::harness::engine::PATIENCE;
use crate::harness::socket::session_of;

/// A way to run in which the routes and the pages are served.
pub trait HasApi {}

impl HasApi for Processes {}
impl HasApi for InProcess {}
impl HasApi for ApiOnly {}
/// The test starts the replicas.
impl HasApi for () {}

impl<Actors: HasApi> TestApp<Actors> {
    /// The URL of a path at the first replica. A whole URL stays as it is.
    pub fn url(&self, path: &str) -> String {
        if path.starts_with("http") { path.to_owned() } else { format!("{}{path}", self.base) }
    }

    pub async fn get(&self, path: &str, token: &str) -> Answer {
        self.send("GET", path, token, &[], "").await
    }

    /// Reads a route or a page: the token is also sent as the dashboard's cookie.
    pub async fn visit(&self, path: &str, token: &str) -> Answer {
        self.send("GET", path, token, &[("Cookie", &session_of(token))], "").await
    }

    /// The JSON of a route, which must answer 200.
    pub async fn read(&self, path: &str, token: &str) -> Value {
        self.get(path, token).await.json_with(200)
    }

    /// Posts with an idempotency key.
    pub async fn post(&self, path: &str, token: &str, key: &str, body: &Value) -> Answer {
        self.send("POST", path, token, &[("Idempotency-Key", key)], &body.to_string()).await
    }

    /// Posts without a key; null is no body.
    pub async fn act(&self, token: &str, path: &str, body: &Value) -> Answer {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.send("POST", path, token, &[], body).await
    }

    /// An empty token is not sent. A body is declared as JSON unless `headers` say something else.
    pub async fn send(
        &self,
        method: &str,
        path: &str,
        token: &str,
        headers: &[(&str, &str)],
        body: impl AsRef<[u8]>,
    ) -> Answer {
        let answer = self.try_send(method, path, token, headers, body).await;
        answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"))
    }

    /// Like [`send`](Self::send), where perhaps nobody listens.
    pub async fn try_send(
        &self,
        method: &str,
        path: &str,
        token: &str,
        headers: &[(&str, &str)],
        body: impl AsRef<[u8]>,
    ) -> Result<Answer, String> {
        let bearer = format!("Bearer {token}");
        let mut all = Vec::new();
        all.extend((!token.is_empty()).then_some(("Authorization", &*bearer)));
        all.extend((!body.as_ref().is_empty()).then_some(("Content-Type", "application/json")));
        all.extend(headers);
        exchange(method, &self.url(path), &all, body.as_ref()).await
    }
}

/// Each request has a connection of its own. One that is kept alive would count against the service's limits, and the
/// service might close it just when the next request is sent.
pub async fn open(
    method: &str,
    url: &str,
    headers: &[(&str, &str)],
    body: &[u8],
) -> Result<hyper::Response<Incoming>, String> {
    let client = trusted_client(PATIENCE, Arc::new(tls::system_client_config()));
    let mut request = hyper::Request::builder().method(method).uri(url);
    let all = request.headers_mut().expect("a method and a URL");
    for (name, value) in headers {
        let name: HeaderName = name.parse().expect("the name of a header");
        all.insert(name, HeaderValue::from_bytes(value.as_bytes()).map_err(|error| error.to_string())?);
    }
    send(&client, request, body.to_vec(), PATIENCE).await.map_err(|error| error.to_string())
}

pub(super) async fn exchange(method: &str, url: &str, headers: &[(&str, &str)], body: &[u8]) -> Result<Answer, String> {
    let (head, body) = open(method, url, headers, body).await?.into_parts();
    let text = |value: &HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
    let headers = head.headers.iter().map(|(name, value)| (name.to_string(), text(value))).collect();
    let body = read_whole(body, usize::MAX, PATIENCE).await.map_err(|error| error.to_string())?;
    let is_binary = body.starts_with(b"PK\x03\x04") || body.starts_with(b"\x89PNG");
    let text = if is_binary { hex::encode(body) } else { String::from_utf8(body.to_vec()).expect("UTF-8") };
    Ok(Answer { url: url.to_owned(), status: head.status.as_u16(), headers, text })
}

/// Posts without a token or a content type.
pub async fn post_to(url: &str, body: impl AsRef<[u8]>) -> Answer {
    exchange("POST", url, &[], body.as_ref()).await.unwrap_or_else(|error| panic!("POST {url}: {error}"))
}

/// What came back.
#[derive(Debug)]
pub struct Answer {
    /// What was asked for, so that a failure names it.
    url: String,
    pub status: u16,
    pub headers: Vec<(String, String)>,
    pub text: String,
}

impl Answer {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// The body, which must come with this status.
    #[track_caller]
    pub fn json_with(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "{}: {}", self.url, self.text);
        self.json()
    }

    /// Does the server close the connection after it?
    pub fn closes(&self) -> bool {
        self.header("connection") == Some("close")
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| &**value)
    }

    /// The body, which must be an error of this status in the form of RFC 9457.
    pub fn problem(&self, status: u16) -> Value {
        let body = self.json();
        assert_eq!((self.status, &body["status"]), (status, &json!(status)), "{self:?}");
        assert_eq!(self.header("content-type"), Some("application/problem+json"), "{self:?}");
        assert!(body["type"].as_str().is_some_and(|kind| kind.starts_with("urn:judge-relay:")), "{self:?}");
        for field in ["title", "detail"] {
            assert!(body[field].as_str().is_some_and(|text| !text.is_empty()), "{self:?}");
        }
        body
    }

    /// The paths of all problems, in order.
    pub fn paths(&self) -> Vec<String> {
        paths_of(&self.problem(422))
    }
}

pub fn paths_of(problem: &Value) -> Vec<String> {
    let problems = problem["problems"].as_array().unwrap_or_else(|| panic!("no problems in {problem}"));
    problems.iter().map(|problem| problem["path"].as_str().expect("a path").to_owned()).collect()
}
