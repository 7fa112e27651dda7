//! The drill's HTTP client. It repeats a request as a back end should: after no answer, and after a temporary refusal.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix_web::http::Method;
use anyhow::Context;
use awc::error::SendRequestError;
use judge_relay_base::{tls, visible};
use judge_relay_cli::err;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::{Instant, sleep, timeout};
use url::Url;

use super::Settings;

const CONNECT_LIMIT: Duration = Duration::from_secs(3);
const REQUEST_LIMIT: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_secs(1);
/// Shorter than the idle timeouts of common proxies: a request on a connection that is being closed fails.
const KEEP_ALIVE: Duration = Duration::from_secs(2);
const ANSWER_BYTES_MAX: usize = 8 << 20;

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error("no connection: {0}")]
    NoConnection(String),
    #[error("no answer: {0}")]
    NoAnswer(String),
    #[error("status {0}: {1}")]
    Status(u16, String),
    #[error("the answer is not one of judge-relay: {0}")]
    Unreadable(String),
}

impl Failure {
    pub(super) fn is_temporary(&self) -> bool {
        matches!(self, Failure::NoConnection(_) | Failure::NoAnswer(_) | Failure::Status(408 | 429 | 500.., _))
    }

    /// Its name in the report.
    pub(super) fn kind(&self) -> String {
        match self {
            Failure::NoConnection(_) => "no connection".to_owned(),
            Failure::NoAnswer(_) => "no answer".to_owned(),
            Failure::Status(status, _) => status.to_string(),
            Failure::Unreadable(_) => "unreadable".to_owned(),
        }
    }
}

/// A list of the API.
#[derive(Deserialize)]
pub(super) struct Page<T> {
    pub(super) items: Vec<T>,
}

pub(super) struct Request {
    method: Method,
    path: String,
    query: Vec<(&'static str, String)>,
    key: Option<String>,
    body: Option<Value>,
}

impl Request {
    pub(super) fn new(method: Method, path: &str) -> Request {
        Request { method, path: path.to_owned(), query: Vec::new(), key: None, body: None }
    }

    pub(super) fn query(mut self, name: &'static str, value: &str) -> Request {
        self.query.push((name, value.to_owned()));
        self
    }

    pub(super) fn idempotency_key(self, key: &str) -> Request {
        Request { key: Some(key.to_owned()), ..self }
    }

    pub(super) fn body(self, body: Value) -> Request {
        Request { body: Some(body), ..self }
    }
}

/// A client with one token.
#[derive(Clone)]
pub(super) struct Client {
    http: awc::Client,
    base: Url,
    token: String,
    /// How long a request is repeated.
    pub(super) wait: Duration,
    /// The kind of the failure that was printed last.
    printed: Rc<RefCell<String>>,
}

impl Client {
    pub(super) fn new(settings: &Settings, token: &str) -> anyhow::Result<Client> {
        let tls = tls::client_config(settings.ca_file.as_deref()).context("--ca-file cannot be used")?;
        let connector =
            awc::Connector::new().rustls_0_23(Arc::new(tls)).timeout(CONNECT_LIMIT).conn_keep_alive(KEEP_ALIVE);
        let http = awc::Client::builder().connector(connector).disable_redirects().disable_timeout().finish();
        let (base, wait) = (settings.url.clone(), Duration::from_secs(settings.wait));
        Ok(Client { http, base, token: token.to_owned(), wait, printed: Rc::default() })
    }

    pub(super) fn with_token(&self, token: &str) -> Client {
        Client { token: token.to_owned(), ..self.clone() }
    }

    /// Repeats the request until it succeeds, is refused for good, or the time is up.
    pub(super) async fn call<T: DeserializeOwned>(&self, request: &Request) -> Result<T, Failure> {
        self.call_observed(request, |_| {}).await
    }

    /// The same, and shows `observe` each failure.
    pub(super) async fn call_observed<T: DeserializeOwned>(
        &self,
        request: &Request,
        observe: impl Fn(&Failure),
    ) -> Result<T, Failure> {
        let deadline = Instant::now() + self.wait;
        loop {
            match self.send(request).await.inspect_err(&observe) {
                Err(failure) if failure.is_temporary() && Instant::now() < deadline => {
                    if self.printed.replace(failure.kind()) != failure.kind() {
                        err!(
                            "{} {} is repeated after {}",
                            request.method,
                            request.path,
                            visible::line(&failure.to_string())
                        );
                    }
                }
                other => return other,
            }
            sleep(PAUSE).await;
        }
    }

    /// Sends the request once. An empty answer counts as `null`.
    pub(super) async fn send<T: DeserializeOwned>(&self, request: &Request) -> Result<T, Failure> {
        let answer = timeout(REQUEST_LIMIT, self.exchange(request)).await;
        let (status, body) = answer.map_err(|_| Failure::NoAnswer(format!("none within {REQUEST_LIMIT:?}")))??;
        if !(200..300).contains(&status) {
            let problem: Value = serde_json::from_slice(&body).unwrap_or_default();
            let detail = problem["detail"].as_str().unwrap_or("not an answer of judge-relay");
            let fields = problem.get("problems").map(|fields| format!(" {fields}")).unwrap_or_default();
            return Err(Failure::Status(status, format!("{detail}{fields}")));
        }
        let json: &[u8] = if body.is_empty() { b"null" } else { &body };
        serde_json::from_slice(json).map_err(|error| Failure::Unreadable(error.to_string()))
    }

    async fn exchange(&self, request: &Request) -> Result<(u16, bytes::Bytes), Failure> {
        let mut url = self.base.clone();
        url.set_path(&format!("{}{}", self.base.path().trim_end_matches('/'), request.path));
        for (name, value) in &request.query {
            url.query_pairs_mut().append_pair(name, value);
        }
        let mut http = self.http.request(request.method.clone(), url.as_str()).bearer_auth(&self.token);
        if let Some(key) = &request.key {
            http = http.insert_header(("Idempotency-Key", key.as_str()));
        }
        let sent = match &request.body {
            Some(body) => http.send_json(body),
            None => http.send(),
        };
        let mut response = sent.await.map_err(|error| match error {
            SendRequestError::Connect(error) => Failure::NoConnection(error.to_string()),
            error => Failure::NoAnswer(error.to_string()),
        })?;
        let body = response.body().limit(ANSWER_BYTES_MAX).await;
        Ok((response.status().as_u16(), body.map_err(|error| Failure::NoAnswer(error.to_string()))?))
    }
}
