//! How the drill calls the API. It repeats a request as a back end should: after no answer or a temporary refusal.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use anyhow::Context;
use judge_relay_base::visible;
use judge_relay_cli::err;
pub(super) use judge_relay_operations::common::api_client::Request;
use judge_relay_operations::common::api_client::{Answer, ApiClient, Outcome, Retry, Unanswered};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use url::Position;

use super::Settings;

const PAUSE: Duration = Duration::from_secs(1);

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error(transparent)]
    Unanswered(Unanswered),
    #[error("status {0}: {1}")]
    Status(u16, String),
    #[error("the answer is not one of judge-relay: {0}")]
    Unreadable(String),
}

impl Failure {
    pub(super) fn is_temporary(&self) -> bool {
        matches!(self, Failure::Unanswered(_) | Failure::Status(408 | 429 | 500.., _))
    }

    /// Its name in the report.
    pub(super) fn kind(&self) -> String {
        match self {
            Failure::Unanswered(Unanswered::NoConnection(_)) => "no connection".to_owned(),
            Failure::Unanswered(Unanswered::NoAnswer(_)) => "no answer".to_owned(),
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

/// A client with one token.
#[derive(Clone)]
pub(super) struct Client {
    api: ApiClient,
    /// How long a request is repeated.
    pub(super) wait: Duration,
    /// The kind of the failure that was printed last.
    printed: Rc<RefCell<String>>,
}

impl Client {
    pub(super) fn new(settings: &Settings, token: &str) -> anyhow::Result<Client> {
        let url = &settings.url[..Position::AfterPath];
        let api = ApiClient::remote(url, token, settings.ca_file.as_deref()).context("--ca-file cannot be used")?;
        Ok(Client { api, wait: Duration::from_secs(settings.wait), printed: Rc::default() })
    }

    pub(super) fn with_token(&self, token: &str) -> Client {
        Client { api: self.api.with_token(token), ..self.clone() }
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
        let try_again = |outcome: &Outcome| {
            let Err(failure) = successful(outcome) else { return false };
            observe(&failure);
            if failure.is_temporary() && self.printed.replace(failure.kind()) != failure.kind() {
                err!("{request} is repeated after {}", visible::line(&failure.to_string()));
            }
            failure.is_temporary()
        };
        let retry = Retry { pause: PAUSE, limit: self.wait };
        decode(successful(&self.api.repeat(request, retry, try_again).await)?).inspect_err(&observe)
    }

    /// Sends the request once.
    pub(super) async fn send<T: DeserializeOwned>(&self, request: &Request) -> Result<T, Failure> {
        decode(successful(&self.api.send(request).await)?)
    }
}

fn successful(outcome: &Outcome) -> Result<&Answer, Failure> {
    let answer = outcome.as_ref().map_err(|why| Failure::Unanswered(why.clone()))?;
    if (200..300).contains(&answer.status) {
        return Ok(answer);
    }
    let error = answer.json();
    let detail = error["detail"].as_str().unwrap_or("not an answer of judge-relay");
    let fields = error.get("problems").map(|fields| format!(" {fields}")).unwrap_or_default();
    Err(Failure::Status(answer.status, format!("{detail}{fields}")))
}

/// An empty body counts as `null`.
fn decode<T: DeserializeOwned>(answer: &Answer) -> Result<T, Failure> {
    let json: &[u8] = if answer.body.is_empty() { b"null" } else { &answer.body };
    serde_json::from_slice(json).map_err(|error| Failure::Unreadable(error.to_string()))
}
