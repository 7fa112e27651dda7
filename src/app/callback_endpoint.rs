//! The endpoint for the judge's callbacks. It verifies the URL's signature, takes a permit, then reads the body, which
//! other modules interpret.
//!
//! 2xx: stored. 404: not authentic, for whatever reason. 503: not stored, and the judge retries. It never
//! redirects. A refusal closes the connection.

use std::sync::Arc;
use std::time::Duration;

use actix::Addr;
use actix_web::http::header;
use actix_web::web::{self, Bytes, BytesMut};
use actix_web::{HttpRequest, HttpResponse};
use futures_util::StreamExt;
use judge_relay_base::telemetry::METRICS;
use judge_relay_config::Config;
use judge_relay_protocol::CallbackKind;
use judge_relay_protocol::link::{NO_SUCH_CALLBACK, NOT_STORED};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;
use uuid::Uuid;

use crate::actors::VerifyCallback;
use crate::actors::delivery::callback_verifier::{self, CallbackVerifier};

/// The judge sends at most 10 MiB. A longer body is truncated, and then recorded as unreadable.
pub const BODY_BYTES_MAX: usize = 10 * 1024 * 1024;
/// The bytes of a body that one permit stands for.
const BYTES_PER_PERMIT: usize = 4 * 1024;
/// The longest wait for a permit. After that the judge has to retry.
const PERMIT_LIMIT: Duration = Duration::from_millis(500);
/// Timeout for reading the body.
const BODY_LIMIT: Duration = Duration::from_secs(10);

/// The state of the callback endpoint.
pub struct CallbackEndpoint {
    config: Arc<Config>,
    verifier: Addr<CallbackVerifier>,
    /// Limits the callbacks that are handled at once.
    callbacks: Arc<Semaphore>,
    /// Limits the memory that their bodies take.
    bytes: Arc<Semaphore>,
}

/// What one callback holds until it is answered.
struct Permits {
    _slot: OwnedSemaphorePermit,
    _room: OwnedSemaphorePermit,
}

impl CallbackEndpoint {
    /// An endpoint that passes authentic callbacks to `verifier`.
    pub fn new(config: Arc<Config>, verifier: Addr<CallbackVerifier>) -> CallbackEndpoint {
        let callbacks = Arc::new(Semaphore::new(config.callbacks.concurrency));
        let bytes = Arc::new(Semaphore::new(config.callbacks.bytes_max / BYTES_PER_PERMIT));
        CallbackEndpoint { config, verifier, callbacks, bytes }
    }

    /// Reserves a callback slot and memory for the body before reading it.
    async fn permits(&self, length: usize) -> Option<Permits> {
        let units = u32::try_from(length.div_ceil(BYTES_PER_PERMIT).max(1)).ok()?;
        let both = async {
            let slot = Arc::clone(&self.callbacks).acquire_owned().await.ok()?;
            let room = Arc::clone(&self.bytes).acquire_many_owned(units).await.ok()?;
            Some(Permits { _slot: slot, _room: room })
        };
        tokio::time::timeout(PERMIT_LIMIT, both).await.ok().flatten()
    }
}

/// Mounts the two callback routes and the route of the self-test.
pub fn configure(service: &mut web::ServiceConfig, endpoint: web::Data<CallbackEndpoint>) {
    service
        .app_data(endpoint)
        .route("/heng/update/{submission_id}/{judge_id}", web::post().to(update))
        .route("/heng/finish/{submission_id}/{judge_id}", web::post().to(finish))
        .route("/heng/proof/{key_id}/{question}", web::post().to(prove));
}

/// Answers the self-test's challenge, which proves that this endpoint belongs to the same installation.
async fn prove(path: web::Path<(String, Uuid)>, endpoint: web::Data<CallbackEndpoint>) -> HttpResponse {
    let (key_id, question) = path.into_inner();
    match endpoint.config.callbacks.keys.proof(&key_id, question) {
        Some(proof) => HttpResponse::Ok().body(proof),
        None => HttpResponse::NotFound().body("no such key"),
    }
}

async fn update(
    request: HttpRequest,
    path: web::Path<(String, String)>,
    payload: web::Payload,
    endpoint: web::Data<CallbackEndpoint>,
) -> HttpResponse {
    receive(&endpoint, CallbackKind::Update, &request, &path, payload).await
}

async fn finish(
    request: HttpRequest,
    path: web::Path<(String, String)>,
    payload: web::Payload,
    endpoint: web::Data<CallbackEndpoint>,
) -> HttpResponse {
    receive(&endpoint, CallbackKind::Finish, &request, &path, payload).await
}

async fn receive(
    endpoint: &CallbackEndpoint,
    kind: CallbackKind,
    request: &HttpRequest,
    (submission, judge_id): &(String, String),
    payload: web::Payload,
) -> HttpResponse {
    let callback = match endpoint.config.callbacks.keys.verify(kind, submission, judge_id, request.query_string()) {
        Ok(callback) => callback,
        Err(rejection) => {
            count(kind, rejection.as_str());
            return HttpResponse::NotFound().force_close().body(NO_SUCH_CALLBACK);
        }
    };
    judge_relay_api::limits::connections::authenticated(request);
    let length = request.headers().get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
    let Some(permits) = endpoint.permits(length.unwrap_or(BODY_BYTES_MAX).min(BODY_BYTES_MAX)).await else {
        return ask_to_retry(kind, "busy");
    };
    let Some(body) = read_body(payload).await else { return ask_to_retry(kind, "body_incomplete") };
    let received_at = Instant::now();
    let limit = callback_verifier::answer_limit(&endpoint.config, body.len());
    let message = VerifyCallback { callback, body, received_at };
    let stored = endpoint.verifier.send(message).timeout(limit).await;
    METRICS.callback_seconds.observe(received_at.elapsed().as_secs_f64());
    drop(permits);
    match stored {
        Ok(Ok(stored)) => {
            count(kind, stored.as_str());
            HttpResponse::Ok().finish()
        }
        Ok(Err(_)) => ask_to_retry(kind, "not_stored"),
        Err(_) => ask_to_retry(kind, "no_answer"),
    }
}

/// Counts each callback once, by outcome. Only this module knows the final outcome.
fn count(kind: CallbackKind, outcome: &str) {
    METRICS.callbacks_total.with_label_values(&[kind.as_str(), outcome]).inc();
}

/// Answers 503, so that the judge sends the callback again. heng-controller does so after 30 to 70 seconds, whatever
/// the response says.
fn ask_to_retry(kind: CallbackKind, why: &str) -> HttpResponse {
    count(kind, why);
    HttpResponse::ServiceUnavailable().force_close().insert_header((header::RETRY_AFTER, "30")).body(NOT_STORED)
}

/// The body, truncated at the limit; `None` if it broke off or timed out.
async fn read_body(mut payload: web::Payload) -> Option<Bytes> {
    let reading = async {
        let mut body = BytesMut::new();
        while let Some(chunk) = payload.next().await {
            let chunk = chunk.ok()?;
            let room = BODY_BYTES_MAX.saturating_sub(body.len());
            body.extend_from_slice(&chunk[..chunk.len().min(room)]);
        }
        Some(body.freeze())
    };
    tokio::time::timeout(BODY_LIMIT, reading).await.ok().flatten()
}
