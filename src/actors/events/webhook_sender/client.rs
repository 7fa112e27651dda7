//! One webhook request. No redirects, no proxies.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use chrono::{DateTime, Utc};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, LOCATION, RETRY_AFTER, USER_AGENT};
use judge_relay_base::tls::TlsCause;
use judge_relay_base::visible;
use judge_relay_http_client::{
    ExchangeError, HttpClient, NoAddress, RequestError, Resolver, http_client, peer_of, root_cause,
};
use judge_relay_protocol::webhook::address::{AddressPolicy, is_public};
use judge_relay_protocol::webhook::delivery::{DeliveryOutcome, retry_after};
use judge_relay_store::events::webhooks::WebhookAttempt;
use judge_relay_supervision::catch_item;
use standardwebhooks::{HEADER_WEBHOOK_ID, HEADER_WEBHOOK_SIGNATURE, HEADER_WEBHOOK_TIMESTAMP};
use tokio::time::Instant;

/// So much of a failed answer is kept, of its body and of its `Location`.
const BODY_BYTES_KEPT: usize = 256;
/// An error is cut after this many characters, because it can quote the receiver's certificate. Our advice fits.
const ERROR_CHARS_MAX: usize = 600;
/// The rest of a body is read only to reuse the connection, and only within these limits.
const BODY_BYTES_MAX: usize = 64 * 1024;
const BODY_WAIT: Duration = Duration::from_millis(200);
/// The body of a failure tells its cause, which is worth a longer wait.
const FAILURE_BODY_WAIT: Duration = Duration::from_secs(1);

/// A signed event.
pub struct Request {
    /// The endpoint's URL, without a user or password.
    pub url: String,
    /// What follows `Basic` in the `Authorization` header.
    pub credentials: Option<String>,
    /// The event's id.
    pub id: String,
    /// The time that was signed.
    pub at: DateTime<Utc>,
    /// The value of `webhook-signature`.
    pub signature: String,
    /// The bytes that were signed.
    pub body: Bytes,
}

/// The client for all endpoints with the same address policy.
pub struct Client {
    http: HttpClient,
    timeout: Duration,
}

impl Client {
    /// `timeout` covers a whole request, with the lookup.
    pub fn new(policy: AddressPolicy, timeout: Duration, tls: Arc<rustls::ClientConfig>, resolver: Resolver) -> Client {
        // The connector gives up first, which shows that the request was not sent.
        let http = http_client(policy, timeout * 2 / 3, tls, resolver);
        Client { http, timeout }
    }

    /// Sends a request once.
    pub async fn send(&self, request: &Request) -> (DeliveryOutcome, WebhookAttempt) {
        let began = Instant::now();
        let posted = catch_item(self.post(request, began)).await;
        let posted = posted.unwrap_or_else(|panic| Err((DeliveryOutcome::NoAnswer, format!("judge-relay {panic}"))));
        let (outcome, attempt) = posted.unwrap_or_else(|(outcome, error)| {
            (outcome, WebhookAttempt { error: Some(visible::line(&error)), ..WebhookAttempt::default() })
        });
        (outcome, WebhookAttempt { at: request.at, duration_ms: began.elapsed().as_millis() as u64, ..attempt })
    }

    /// Fails if no answer arrives. The attempt lacks its times.
    async fn post(
        &self,
        request: &Request,
        began: Instant,
    ) -> Result<(DeliveryOutcome, WebhookAttempt), (DeliveryOutcome, String)> {
        let mut post = hyper::Request::post(&request.url);
        if let Some(credentials) = &request.credentials {
            post = post.header(AUTHORIZATION, format!("Basic {credentials}"));
        }
        let post = post
            .header(CONTENT_TYPE, "application/json")
            .header(USER_AGENT, judge_relay_http_client::USER_AGENT)
            .header(HEADER_WEBHOOK_ID, &request.id)
            .header(HEADER_WEBHOOK_TIMESTAMP, request.at.timestamp())
            .header(HEADER_WEBHOOK_SIGNATURE, &request.signature)
            .body(Full::new(request.body.clone()))
            .map_err(|error| (DeliveryOutcome::NotSent, format!("invalid URL: {error}")))?;
        let too_slow = |_| (DeliveryOutcome::NoAnswer, format!("no answer within {:?}", self.timeout));
        let answer = tokio::time::timeout(self.timeout, self.http.request(post)).await.map_err(too_slow)?;
        let answer = answer.map_err(|error| failure(&error))?;
        let (status, peer) = (answer.status().as_u16(), peer_of(&answer));
        let header = answer.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        let wait = header.and_then(|value| retry_after(value, request.at + began.elapsed()));
        let error = match status {
            200..=299 => None,
            300..=399 => Some(format!("HTTP {status}; redirects are not followed, so use the final URL")),
            _ => Some(format!("HTTP {status}")),
        };
        // An error page can quote the credentials in any encoding, so searching it for them wouldn't be enough.
        let is_kept = error.is_some() && request.credentials.is_none();
        let location = answer.headers().get(LOCATION).filter(|_| is_kept && answer.status().is_redirection());
        let location = location.map(|value| as_text(value.as_bytes()));
        let body = beginning(answer.into_body(), if is_kept { FAILURE_BODY_WAIT } else { BODY_WAIT }).await;
        let attempt = WebhookAttempt {
            status: Some(status),
            error,
            answer: Some(body).filter(|body| is_kept && !body.is_empty()),
            location,
            answer_is_private: is_kept && !peer.is_some_and(is_public),
            ..WebhookAttempt::default()
        };
        Ok((DeliveryOutcome::Answered(status, wait), attempt))
    }
}

/// The first bytes of a body.
async fn beginning(body: Incoming, wait: Duration) -> String {
    let (mut body, mut kept) = (Limited::new(body, BODY_BYTES_MAX), Vec::new());
    let read = async {
        while let Some(Ok(frame)) = body.frame().await {
            let room = BODY_BYTES_KEPT - kept.len();
            kept.extend(frame.into_data().unwrap_or_default().into_iter().take(room));
        }
    };
    tokio::time::timeout(wait, read).await.ok();
    as_text(&kept)
}

/// The bytes that are kept, as text that PostgreSQL can store and a terminal can show.
fn as_text(bytes: &[u8]) -> String {
    let kept = &bytes[..bytes.len().min(BODY_BYTES_KEPT)];
    // The limit may have cut a character in two.
    visible::lines(String::from_utf8_lossy(kept).replace("\r\n", "\n").trim_end_matches(char::REPLACEMENT_CHARACTER))
}

fn failure(error: &RequestError) -> (DeliveryOutcome, String) {
    let cause = root_cause(error);
    if cause.is::<NoAddress>() {
        return (DeliveryOutcome::NotSent, cause.to_string());
    }
    let error = ExchangeError::from(error);
    let shown: String = error.to_string().chars().take(ERROR_CHARS_MAX).collect();
    match error {
        ExchangeError::Tls(failure) => (DeliveryOutcome::NotSent, shown + advice(failure.cause)),
        ExchangeError::NoConnection(_) => (DeliveryOutcome::NotSent, shown),
        _ => (DeliveryOutcome::NoAnswer, shown),
    }
}

/// The fixes that are specific to webhooks.
const fn advice(cause: TlsCause) -> &'static str {
    match cause {
        TlsCause::Untrusted => {
            "; check that the receiver sends its intermediate certificates. If its authority is private, add that, \
             or the certificate itself if it is self-signed, to JUDGE_RELAY_WEBHOOK_CA_FILE; only setting that \
             variable needs a restart"
        }
        TlsCause::ClientCertificate => "; webhooks can't send a client certificate, so verify their signature instead",
        _ => "",
    }
}
