//! Measures how many events Redis has room for. The others are held back in PostgreSQL, so that events which nobody
//! acknowledges never take the memory that jobs and results need.

use std::time::Duration;

use judge_relay_protocol::Destination;
use judge_relay_protocol::redis_memory::EventRoom;
use judge_relay_stream::{ENTRY_BYTES, StreamResult, Streams};
use tokio::time::Instant;

/// How long a measurement lasts, unless each batch changes it.
const MEASUREMENT_LASTS: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct EventLimit {
    last: Option<(Instant, EventRoom)>,
}

impl EventLimit {
    /// How many events the next claim may take, up to `batch`.
    pub(super) async fn rows(&mut self, streams: &Streams, batch: usize) -> StreamResult<usize> {
        Ok(match self.room(streams).await? {
            EventRoom::Unlimited => batch,
            EventRoom::Batch(bytes) => usize::try_from(bytes / ENTRY_BYTES).unwrap_or(batch).clamp(1, batch),
            EventRoom::HeldBack => 0,
        })
    }

    async fn room(&mut self, streams: &Streams) -> StreamResult<EventRoom> {
        if let Some((at, room @ (EventRoom::Unlimited | EventRoom::HeldBack))) = self.last
            && at.elapsed() < MEASUREMENT_LASTS
        {
            return Ok(room);
        }
        let room = streams.room_for(&Destination::EVENTS).await?;
        self.last = Some((Instant::now(), room));
        Ok(room)
    }
}
