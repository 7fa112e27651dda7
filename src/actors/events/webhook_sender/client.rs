//! One webhook request: resolve the host, check its addresses, and connect to an address that passed. No redirects, no proxies.

use std::cell::RefCell;
use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

use awc::error::{ConnectError, SendRequestError};
use awc::http::header::{RETRY_AFTER, USER_AGENT};
use bytes::Bytes;
use chrono::{DateTime, Utc};
use judge_relay_protocol::webhook::address::AddressPolicy;
use judge_relay_protocol::webhook::delivery::{DeliveryOutcome, retry_after};
use judge_relay_store::webhooks::WebhookAttempt;
use standardwebhooks::{HEADER_WEBHOOK_ID, HEADER_WEBHOOK_SIGNATURE, HEADER_WEBHOOK_TIMESTAMP};
use tokio::time::{Instant, timeout_at};
use url::Url;

/// Shorter than the idle timeouts of common servers: a request on a connection that the server is closing fails.
const KEEP_ALIVE: Duration = Duration::from_secs(1);
/// How long the addresses of a host are reused.
const DNS_TTL: Duration = Duration::from_secs(10);
/// The body of an answer is read only to reuse the connection, and only within these limits.
const BODY_BYTES_MAX: usize = 64 * 1024;
const BODY_WAIT: Duration = Duration::from_millis(200);

/// A signed event.
pub struct Request {
    /// The endpoint's URL.
    pub url: String,
    /// The event's id.
    pub id: String,
    /// The time that was signed.
    pub at: DateTime<Utc>,
    /// The value of `webhook-signature`.
    pub signature: String,
    /// The bytes that were signed.
    pub body: Bytes,
}

/// The addresses of a host name; none if the lookup fails. It may block.
pub type Resolver = fn(&str) -> Vec<IpAddr>;

/// The system's resolver.
pub fn resolve(host: &str) -> Vec<IpAddr> {
    (host, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip()).collect()
}

/// The client for all endpoints. It belongs to the thread that makes it.
pub struct Client {
    http: RefCell<awc::Client>,
    tls: Arc<rustls::ClientConfig>,
    policy: AddressPolicy,
    timeout: Duration,
    resolver: Resolver,
    resolved: RefCell<HashMap<String, (Instant, Vec<IpAddr>)>>,
}

impl Client {
    /// `timeout` covers a whole request, with the lookup.
    pub fn new(policy: AddressPolicy, timeout: Duration, tls: Arc<rustls::ClientConfig>, resolver: Resolver) -> Client {
        let http = RefCell::new(http_client(timeout, Arc::clone(&tls)));
        Client { http, tls, policy, timeout, resolver, resolved: RefCell::default() }
    }

    /// Sends a request once.
    pub async fn send(&self, request: &Request) -> (DeliveryOutcome, WebhookAttempt) {
        let began = Instant::now();
        let (outcome, status, error) = match self.post(request, began).await {
            Ok((status, wait)) => {
                let error = match status {
                    200..=299 => None,
                    300..=399 => Some(format!("HTTP {status}; redirects are not followed, so use the final URL")),
                    _ => Some(format!("HTTP {status}")),
                };
                (DeliveryOutcome::Answered(status, wait), Some(status), error)
            }
            Err((outcome, error)) => {
                (outcome, None, Some(judge_relay_base::visible::line(&error).chars().take(300).collect()))
            }
        };
        (outcome, WebhookAttempt { at: request.at, duration_ms: began.elapsed().as_millis() as u64, status, error })
    }

    /// Returns the status and `Retry-After`.
    async fn post(
        &self,
        request: &Request,
        began: Instant,
    ) -> Result<(u16, Option<Duration>), (DeliveryOutcome, String)> {
        let deadline = began + self.timeout;
        let url =
            Url::parse(&request.url).map_err(|error| (DeliveryOutcome::NotSent, format!("invalid URL: {error}")))?;
        let resolved = timeout_at(deadline, self.lookup(&url)).await.ok().flatten().unwrap_or_default();
        let allowed = self
            .policy
            .check(&url, |_| resolved)
            .map_err(|rule| (DeliveryOutcome::NotSent, format!("the URL {rule}")))?;
        let mut error = "the host name cannot be resolved".to_owned();
        for address in allowed {
            let sending = self
                .http
                .borrow()
                .post(url.as_str())
                .address(SocketAddr::new(address, url.port_or_known_default().unwrap_or_default()))
                .content_type("application/json")
                .insert_header((USER_AGENT, concat!("judge-relay/", env!("CARGO_PKG_VERSION"))))
                .insert_header((HEADER_WEBHOOK_ID, request.id.as_str()))
                .insert_header((HEADER_WEBHOOK_TIMESTAMP, request.at.timestamp()))
                .insert_header((HEADER_WEBHOOK_SIGNATURE, request.signature.as_str()))
                .send_body(request.body.clone());
            let too_slow = |_| (DeliveryOutcome::NoAnswer, format!("no answer within {:?}", self.timeout));
            match timeout_at(deadline, sending).await.map_err(too_slow)? {
                Ok(answer) if answer.status().is_informational() => {
                    // awc has put the connection back into its pool, where another event would get this one's final answer.
                    self.http.replace(http_client(self.timeout, Arc::clone(&self.tls)));
                    return Err((
                        DeliveryOutcome::NoAnswer,
                        format!("HTTP {}; turn interim answers off for this URL", answer.status()),
                    ));
                }
                Ok(mut answer) => {
                    let header = answer.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
                    let wait = header.and_then(|value| retry_after(value, request.at + began.elapsed()));
                    drop(tokio::time::timeout(BODY_WAIT, answer.body().limit(BODY_BYTES_MAX)).await);
                    return Ok((answer.status().as_u16(), wait));
                }
                Err(SendRequestError::Connect(cause)) if !matches!(cause, ConnectError::Disconnected) => {
                    error = format!("cannot connect: {cause}");
                }
                Err(cause) => return Err((DeliveryOutcome::NoAnswer, format!("no valid answer: {cause}"))),
            }
        }
        Err((DeliveryOutcome::NotSent, error))
    }

    async fn lookup(&self, url: &Url) -> Option<Vec<IpAddr>> {
        let host = url.domain()?;
        self.resolved.borrow_mut().retain(|_, (at, addresses)| at.elapsed() < DNS_TTL && !addresses.is_empty());
        if let Some((_, addresses)) = self.resolved.borrow().get(host) {
            return Some(addresses.clone());
        }
        let (resolver, name) = (self.resolver, host.to_owned());
        let addresses = tokio::task::spawn_blocking(move || resolver(&name)).await.ok()?;
        self.resolved.borrow_mut().insert(host.to_owned(), (Instant::now(), addresses.clone()));
        Some(addresses)
    }
}

fn http_client(timeout: Duration, tls: Arc<rustls::ClientConfig>) -> awc::Client {
    let connector = awc::Connector::new()
        .rustls_0_23(tls)
        .timeout(timeout / 3)
        .handshake_timeout(timeout / 3)
        .conn_keep_alive(KEEP_ALIVE)
        // Slow endpoints could exhaust a shared limit. Each endpoint has its own.
        .limit(0);
    awc::Client::builder().connector(connector).disable_redirects().disable_timeout().finish()
}
