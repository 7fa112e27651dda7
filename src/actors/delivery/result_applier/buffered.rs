//! How the applier drains the `results` stream, which buffers finishes while PostgreSQL is unavailable.

use std::time::Duration;

use judge_relay_base::kill_point::KillPoint;
use judge_relay_protocol::heng::result::parse_finish;
use judge_relay_store::dead_letters::{self, DeadEntry};
use judge_relay_store::results::{Incoming, Via};
use judge_relay_stream::{BufferedFinish, Entry, StreamError, Undecodable};
use judge_relay_supervision::{Progress, catch_item};
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::{ApplyQueue, NAME, START};

impl ApplyQueue {
    /// Applies finishes that were buffered in Redis.
    pub(super) async fn apply_buffered(&self) -> anyhow::Result<Progress> {
        let count = self.read_count.get();
        // Halve in advance, so that the next read is smaller after an error, timeout or panic.
        self.read_count.set((count / 2).max(1));
        let (progress, went_well) = self.apply_next(count).await?;
        if went_well {
            self.read_count.set((count * 2).min(self.engine.config.pace.batch));
        }
        Ok(progress)
    }

    /// Applies up to `count` buffered finishes, and returns whether both stores succeeded.
    async fn apply_next(&self, count: usize) -> anyhow::Result<(Progress, bool)> {
        // A count of one means that larger reads failed. Use the longer timeout, or this read could fail for ever too.
        let patient = (count == 1).then(|| self.engine.streams.patient());
        let streams = patient.as_ref().unwrap_or(&self.engine.streams);
        // Until this pass succeeds, assume that its entries remain in the pending list.
        let after = self.reread_after.replace(Some(START.to_owned()));
        let read = match &after {
            Some(after) => streams.read_own(&self.engine.consumer(), "results", after, count).await,
            None => streams.read_new(&self.engine.consumer(), &[("results".to_owned(), count)]).await,
        };
        let entries = match read {
            Ok(entries) => entries,
            // Directly applied callbacks do not need Redis, so its outage is not an error of this actor.
            Err(error) => {
                *self.buffer_polled_at.borrow_mut() = Some(Instant::now());
                if let StreamError::Missing(stream) = error {
                    log::debug!("{stream} is missing; the Reconciler creates it");
                }
                return Ok((Progress::Idle, false));
            }
        };
        let left = self.apply_entries(&entries).await?;
        if left == Left::Some {
            self.left_over.set(true);
        }
        // Past what was read, not from the start: an entry that is left for a newer process must not hold up those behind it.
        let last = entries.last().map(|entry| entry.id.clone());
        *self.reread_after.borrow_mut() = after.as_ref().and(last);
        if entries.is_empty() {
            if after.is_some() {
                return Ok((Progress::More, true));
            }
            *self.buffer_polled_at.borrow_mut() = Some(Instant::now());
            *self.reread_after.borrow_mut() = self.left_over.replace(false).then(|| START.to_owned());
            return Ok((Progress::Idle, true));
        }
        Ok((Progress::More, left == Left::None))
    }

    /// Applies entries of the results stream and acks them; what cannot be read becomes a dead letter.
    async fn apply_entries(&self, entries: &[Entry]) -> anyhow::Result<Left> {
        if entries.is_empty() {
            return Ok(Left::None);
        }
        let (mut finishes, mut readable, mut done) = (Vec::new(), Vec::new(), Vec::new());
        let now_ms = self.engine.streams.now_ms().await?;
        for entry in entries {
            match BufferedFinish::read(entry) {
                Ok(finish) => {
                    finishes.push(from_stream(finish, entry, now_ms).await);
                    readable.push(entry);
                }
                Err(Undecodable::Newer(_)) => {}
                Err(Undecodable::Broken(why)) => {
                    let dead_letter = DeadEntry {
                        boundary: NAME,
                        cause_class: "undecodable_entry",
                        message: why,
                        stream: entry.key.clone(),
                        stream_id: entry.id.clone(),
                        payload: Some(entry.to_json()),
                        submission: None,
                    };
                    dead_letters::keep(&self.engine.pool, &dead_letter).await?;
                    done.push(entry);
                }
            }
        }
        let effects = if finishes.is_empty() { Vec::new() } else { self.apply(&finishes).await? };
        KillPoint::BufferedApplied.pass();
        // Only what is committed is acked.
        done.extend(readable.iter().zip(&effects).filter(|(_, effect)| effect.is_some()).map(|(entry, _)| *entry));
        self.engine.streams.ack_entries(done.into_iter()).await?;
        Ok(if effects.contains(&None) { Left::Some } else { Left::None })
    }
}

/// Are entries left that are to be tried again?
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Left {
    None,
    Some,
}

/// Parses a buffered finish. Its arrival time is when Redis appended it; `now_ms` is Redis's current time. A panic
/// makes it a system error, like any unreadable body.
pub(in crate::actors) async fn from_stream(finish: BufferedFinish, entry: &Entry, now_ms: u64) -> Incoming {
    let report = catch_item(async { parse_finish(&finish.body) }).await.unwrap_or_else(|_| parse_finish(b""));
    Incoming {
        judge_id: finish.judge_id,
        submission: finish.submission,
        generation: finish.generation,
        report,
        body_hash: Sha256::digest(&finish.body).into(),
        body: finish.body,
        age: Duration::from_millis(entry.appended_ms().map_or(0, |at| now_ms.saturating_sub(at))),
        via: Via::Stream,
    }
}
