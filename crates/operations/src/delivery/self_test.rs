//! Checks that callbacks can arrive. The service sends a challenge to its own callback endpoint through `BASE_URL`.
//! Only a process with the same callback keys can answer it, which rules out other installations and servers that
//! answer 200 to everything.
//!
//! The result appears in the log, in `/v1/status` and in a gauge. Nothing depends on it, because the judge may use
//! a different network path.

use std::cell::Cell;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use hyper::{Request, StatusCode};
use judge_relay_base::telemetry::METRICS;
use judge_relay_base::tls;
use judge_relay_config::Config;
use judge_relay_http_client::{HttpClient, read_whole, send, trusted_client};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

/// Intervals between probes, after a success and after a failure.
const EVERY: Duration = Duration::from_secs(300);
const AGAIN: Duration = Duration::from_secs(10);
/// The longest wait for the answer.
const LIMIT: Duration = Duration::from_secs(5);
/// Consecutive failures before a problem is reported. No traffic reaches the first pod while it starts.
const FAILURES: u32 = 3;
/// An answer is a line of hex digits; a web page may be long.
const ANSWER_BYTES_MAX: usize = 4 * 1024;

/// The latest result of this process. CallbackProber writes it, and the status reads it without waiting for an actor.
static FOUND: Mutex<Arrival> = Mutex::new(Arrival { would_arrive: None, problem: None });

/// Whether callbacks would reach the service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, ToSchema)]
pub struct Arrival {
    /// Whether this process reached its own callback endpoint through `BASE_URL`. Null if that isn't known yet.
    pub would_arrive: Option<bool>,
    /// Why callbacks wouldn't arrive, and how to fix it.
    pub problem: Option<String>,
}

/// The latest result of this process.
pub fn found() -> Arrival {
    FOUND.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

/// The periodic probe. It stays on one thread.
pub struct SelfTest {
    client: HttpClient,
    config: Arc<Config>,
    due: Cell<Instant>,
    failures: Cell<u32>,
}

impl SelfTest {
    /// The first probe is due at once.
    pub fn new(config: &Arc<Config>) -> SelfTest {
        METRICS.callbacks_would_arrive.set(-1);
        let tls = tls::client_config(config.controller.ca_file.as_deref()).unwrap_or_else(|error| {
            log::warn!("BASE_URL is tried without the certificates of HENG_CA_FILE: {error:#}");
            tls::system_client_config()
        });
        let client = trusted_client(LIMIT, Arc::new(tls));
        SelfTest { client, config: Arc::clone(config), due: Cell::new(Instant::now()), failures: Cell::new(0) }
    }

    /// Probes if a probe is due.
    pub async fn pass(&self) {
        if Instant::now() >= self.due.get() {
            self.look().await;
        }
    }

    /// Probes and publishes the result. `None`: no conclusion yet.
    pub async fn look(&self) -> Option<Arrival> {
        let answer = self.ask().await;
        let is_well = answer.is_ok();
        self.due.set(Instant::now() + if is_well { EVERY } else { AGAIN });
        self.failures.set(if is_well { 0 } else { self.failures.get().saturating_add(1) });
        if !is_well && self.failures.get() < FAILURES {
            return None;
        }
        let arrival = Arrival { would_arrive: Some(is_well), problem: answer.err() };
        METRICS.callbacks_would_arrive.set(i64::from(is_well));
        let before = std::mem::replace(&mut *FOUND.lock().unwrap_or_else(PoisonError::into_inner), arrival.clone());
        match &arrival.problem {
            Some(problem) if before.would_arrive != Some(false) => {
                log::error!("callbacks of the judge would not arrive: {problem}");
            }
            None if before.would_arrive == Some(false) => log::info!("BASE_URL leads to this service again"),
            _ => {}
        }
        Some(arrival)
    }

    /// Sends the challenge to the callback endpoint at `BASE_URL`. The error says what answered instead, and what to do.
    pub async fn ask(&self) -> Result<(), String> {
        let callbacks = &self.config.callbacks;
        let challenge = callbacks.keys.challenge(&callbacks.base_url, Uuid::new_v4());
        let sent = send(&self.client, Request::post(challenge.url), "", LIMIT).await;
        let response = sent.map_err(|error| {
            format!(
                "BASE_URL cannot be called from here ({error}); it must lead to this service's port, for the judge, too"
            )
        })?;
        let status = response.status();
        let answer = read_whole(response.into_body(), ANSWER_BYTES_MAX, LIMIT).await.unwrap_or_default();
        if status == StatusCode::OK && answer == challenge.proof {
            return Ok(());
        }
        Err(match status.as_u16() {
            200 => "BASE_URL leads to something that answers 200 and is not this service: a web page, or an \
                 installation with another secret in JUDGE_RELAY_CALLBACK_KEYS; point it to this service, with the \
                 path unchanged"
                .to_owned(),
            404 => "BASE_URL leads to something that answers 404: a proxy that changes the path, or an installation \
                 with other JUDGE_RELAY_CALLBACK_KEYS; point it to this service, with the path unchanged"
                .to_owned(),
            status => format!(
                "BASE_URL leads to something that answers {status}; point it to this service, without redirects or \
                 logins"
            ),
        })
    }
}
