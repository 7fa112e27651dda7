//! The check of a callback, up to CallbackVerifier's mailbox: the URL's signature, then a permit, then the body.
//!
//! It runs on the HTTP worker that has the request. So a forged callback is refused before its body is read, and a
//! flood of them takes no permit and no room in the mailbox. Each callback is counted here, once, by its outcome.

use std::sync::Arc;
use std::time::Duration;

use actix::Addr;
use bytes::{Bytes, BytesMut};
use futures_util::{Stream, StreamExt};
use judge_relay_base::telemetry::METRICS;
use judge_relay_config::Config;
use judge_relay_protocol::CallbackKind;
use judge_relay_protocol::callback_url::{AuthenticCallback, CallbackKeys, Rejection};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;
use uuid::Uuid;

use super::{CallbackVerifier, TimeLimits};
use crate::actors::{NotStored, Stored, VerifyCallback};

/// The judge sends at most 10 MiB. A longer body is truncated, and then recorded as unreadable.
const BODY_BYTES_MAX: usize = 10 * 1024 * 1024;
/// The bytes of a body that one permit stands for.
const BYTES_PER_PERMIT: usize = 4 * 1024;
/// The longest wait for a permit. After that the judge has to retry.
const PERMIT_LIMIT: Duration = Duration::from_millis(500);
/// Timeout for reading the body.
const BODY_LIMIT: Duration = Duration::from_secs(10);

/// The part of CallbackVerifier that the HTTP workers share.
pub struct CallbackCheck {
    keys: CallbackKeys,
    time_limits: TimeLimits,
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

impl CallbackCheck {
    /// A check that passes authentic callbacks to `verifier`.
    pub fn new(config: &Config, verifier: Addr<CallbackVerifier>) -> CallbackCheck {
        let callbacks = Arc::new(Semaphore::new(config.callbacks.concurrency));
        let bytes = Arc::new(Semaphore::new(config.callbacks.bytes_max / BYTES_PER_PERMIT));
        CallbackCheck {
            keys: config.callbacks.keys.clone(),
            time_limits: TimeLimits::of(config),
            verifier,
            callbacks,
            bytes,
        }
    }

    /// Checks the signature of a URL with these path segments and this query.
    pub fn authenticate(
        &self,
        kind: CallbackKind,
        submission: &str,
        judge_id: &str,
        query: &str,
    ) -> Result<AuthenticCallback, Rejection> {
        let checked = self.keys.verify(kind, submission, judge_id, query);
        checked.inspect_err(|rejection| count(kind, rejection.as_str()))
    }

    /// Reads the body of an authentic callback, and waits until the actor has stored it. `length` is the announced one.
    pub async fn store<E>(
        &self,
        callback: AuthenticCallback,
        length: Option<usize>,
        chunks: impl Stream<Item = Result<Bytes, E>> + Unpin,
    ) -> Result<Stored, NotStored> {
        let kind = callback.kind();
        let failure = |why: &str| {
            count(kind, why);
            NotStored
        };
        let room = length.unwrap_or(BODY_BYTES_MAX).min(BODY_BYTES_MAX);
        let _permits = self.permits(room).await.ok_or_else(|| failure("busy"))?;
        let body = read_body(chunks).await.ok_or_else(|| failure("body_incomplete"))?;
        let received_at = Instant::now();
        let limit = self.time_limits.answer(body.len());
        let answer = self.verifier.send(VerifyCallback { callback, body, received_at }).timeout(limit).await;
        METRICS.callback_seconds.observe(received_at.elapsed().as_secs_f64());
        let stored = answer.map_err(|_| failure("no_answer"))?.map_err(|NotStored| failure("not_stored"))?;
        count(kind, stored.as_str());
        Ok(stored)
    }

    /// The response to the self-test's challenge, which proves that this is the same installation. `None` for an
    /// unknown key.
    pub fn proof(&self, key_id: &str, question: Uuid) -> Option<String> {
        self.keys.proof(key_id, question)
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

fn count(kind: CallbackKind, outcome: &str) {
    METRICS.callbacks_total.with_label_values(&[kind.as_str(), outcome]).inc();
}

/// The body, truncated at the limit; `None` if it broke off or timed out.
async fn read_body<E>(mut chunks: impl Stream<Item = Result<Bytes, E>> + Unpin) -> Option<Bytes> {
    let reading = async {
        let mut body = BytesMut::new();
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk.ok()?;
            let room = BODY_BYTES_MAX.saturating_sub(body.len());
            body.extend_from_slice(&chunk[..chunk.len().min(room)]);
        }
        Some(body.freeze())
    };
    tokio::time::timeout(BODY_LIMIT, reading).await.ok().flatten()
}
