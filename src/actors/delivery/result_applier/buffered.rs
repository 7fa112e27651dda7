//! How the applier drains the `results` stream, which buffers finishes while PostgreSQL is unavailable.

use std::time::Duration;

use judge_relay_base::kill_point::KillPoint;
use judge_relay_protocol::Destination;
use judge_relay_protocol::heng::result::parse_finish;
use judge_relay_store::delivery::dead_letters::{self, DeadEntry};
use judge_relay_store::delivery::judge_results::{Incoming, Via};
use judge_relay_stream::{BufferedFinish, Entry, StreamError, Undecodable};
use judge_relay_supervision::{Progress, catch_item};
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::{ApplyQueue, NAME};

/// The polling interval of the results stream.
pub(super) const BUFFER_POLL: Duration = Duration::from_millis(500);

/// When, where and how much the applier reads next. The loop of passes owns it.
pub struct BufferReader {
    polled_at: Option<Instant>,
    next_read: NextRead,
    /// Whether buffered entries were read but not applied. If so, the pending list must be reread after the new
    /// entries.
    has_unapplied: bool,
    /// The number of entries per read. It halves after each failure, down to one: Redis cannot return 200 bodies of 10
    /// MiB in time, so that read would fail for ever.
    read_count: usize,
}

impl BufferReader {
    /// A reader that begins with this replica's pending entries, `batch` at a time.
    pub fn new(batch: usize) -> BufferReader {
        BufferReader { polled_at: None, next_read: NextRead::all_pending(), has_unapplied: false, read_count: batch }
    }

    pub(super) fn is_due(&self) -> bool {
        self.polled_at.is_none_or(|at| at.elapsed() >= BUFFER_POLL)
    }
}

/// Which entries of the stream the applier reads next.
enum NextRead {
    /// Entries that Redis delivered to this replica before, and that are not acknowledged, after this id.
    Pending { after: String },
    /// Entries that no replica has read.
    New,
}

impl NextRead {
    fn all_pending() -> NextRead {
        NextRead::Pending { after: "0".to_owned() }
    }
}

/// How one read of the stream ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Round {
    /// Nothing of this read must be tried again. More entries may follow.
    Applied,
    /// Some finishes stay pending, and are tried again.
    PartlyApplied,
    /// The stream has no new entry.
    Drained,
    /// Redis did not return entries.
    ReadFailed,
}

impl ApplyQueue {
    /// Applies finishes that were buffered in Redis.
    pub(super) async fn apply_buffered(&self, reader: &mut BufferReader) -> anyhow::Result<Progress> {
        let count = reader.read_count;
        // Halve in advance, so that the next read is smaller after an error, timeout or panic.
        reader.read_count = (count / 2).max(1);
        let round = self.apply_next(reader, count).await?;
        if matches!(round, Round::Applied | Round::Drained) {
            reader.read_count = (count * 2).min(self.resources.batch);
        }
        match round {
            Round::Applied | Round::PartlyApplied => Ok(Progress::More),
            Round::Drained | Round::ReadFailed => {
                reader.polled_at = Some(Instant::now());
                Ok(Progress::Idle)
            }
        }
    }

    /// Reads and applies up to `count` buffered finishes.
    async fn apply_next(&self, reader: &mut BufferReader, count: usize) -> anyhow::Result<Round> {
        // A count of one means that larger reads failed. Use the longer timeout, or this read could fail for ever too.
        let patient = (count == 1).then(|| self.resources.streams.patient());
        let streams = patient.as_ref().unwrap_or(&self.resources.streams);
        // Until this pass succeeds, assume that its entries remain in the pending list.
        let source = std::mem::replace(&mut reader.next_read, NextRead::all_pending());
        let read = match &source {
            NextRead::Pending { after } => {
                streams.read_own(&self.resources.consumer, &Destination::RESULTS, after, count).await
            }
            NextRead::New => streams.read_new(&self.resources.consumer, &[(Destination::RESULTS, count)]).await,
        };
        let entries = match read {
            Ok(entries) => entries,
            // Directly applied callbacks do not need Redis, so its outage is not an error of this actor.
            Err(error) => {
                if let StreamError::Missing(stream) = error {
                    log::debug!("{stream} is missing; the Reconciler creates it");
                }
                return Ok(Round::ReadFailed);
            }
        };
        if entries.is_empty() && matches!(source, NextRead::New) {
            let must_reread = std::mem::take(&mut reader.has_unapplied);
            reader.next_read = if must_reread { NextRead::all_pending() } else { NextRead::New };
            return Ok(Round::Drained);
        }
        let round = self.apply_entries(&entries).await?;
        if round == Round::PartlyApplied {
            reader.has_unapplied = true;
        }
        reader.next_read = match (source, entries.last()) {
            // The reread moves on, so that an entry that is left for a newer version does not hold up later ones.
            (NextRead::Pending { .. }, Some(last)) => NextRead::Pending { after: last.id.clone() },
            _ => NextRead::New,
        };
        Ok(round)
    }

    /// Applies entries of the results stream and acks them; an unreadable entry becomes a dead letter.
    async fn apply_entries(&self, entries: &[Entry]) -> anyhow::Result<Round> {
        if entries.is_empty() {
            return Ok(Round::Applied);
        }
        let mut finishes = Vec::new();
        let mut readable = Vec::new();
        let mut done = Vec::new();
        let now_ms = self.resources.streams.now_ms().await?;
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
                    dead_letters::keep(&self.resources.pool, &dead_letter).await?;
                    done.push(entry);
                }
            }
        }
        let effects = if finishes.is_empty() { Vec::new() } else { self.apply(&finishes).await? };
        KillPoint::BufferedApplied.pass();
        // An entry is acknowledged only after its effect is committed.
        done.extend(readable.iter().zip(&effects).filter(|(_, effect)| effect.is_some()).map(|(entry, _)| *entry));
        self.resources.streams.ack_entries(done.into_iter()).await?;
        Ok(if effects.contains(&None) { Round::PartlyApplied } else { Round::Applied })
    }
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
