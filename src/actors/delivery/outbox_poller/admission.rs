//! How many intents may leave each lane. The others stay in PostgreSQL, where they can be seen, ordered, paused and
//! cancelled.
//!
//! A lane's *window* is the number of entries that its stream may hold. `docs/internals/fair-order.md` has a worked
//! example of the window, the places and the room.

use judge_relay_protocol::Destination;
use judge_relay_protocol::fair_order::Admission;
use judge_relay_store::StoreResult;
use judge_relay_store::delivery::outbox::{self, DestinationLine};

use super::OutboxPoller;

/// A window holds at most this many entries for each job of the in-flight limit. It is small because the order of a
/// stream is fixed: a new user's submission cannot overtake the entries in it.
const WINDOW_PER_JOB: usize = 4;
/// The smallest window that a lane's weight can give it, so that a lane of little weight does not need a round trip per
/// entry.
const WINDOW_MIN: usize = 16;
/// The places of [`Admission::to_judger`] for each job of the in-flight limit. The limit covers the time that a job
/// needs from the stream to the judger, and a job from the outbox needs about twice as long.
const PLACES_PER_JOB: usize = 2;
/// For each place, this many intents may have left the stream since the dispatcher's last count.
const UNCOUNTED_PER_PLACE: usize = 4;

/// A lane in which intents wait.
pub(super) struct WaitingLane {
    pub destination: Destination,
    pub weight: u32,
    pub admission: Admission,
}

impl OutboxPoller {
    pub(super) async fn waiting_lanes(&self) -> anyhow::Result<Vec<WaitingLane>> {
        let waiting: Vec<&DestinationLine> = self.lines.lanes().filter(|lane| !lane.line.is_empty()).collect();
        let destinations: Vec<Destination> = waiting.iter().map(|lane| lane.destination.clone()).collect();
        let lengths = self.engine.streams.lengths(&destinations).await?;
        let bounds = self.engine.config.pace.in_flight;
        let limit = self.limit.max(bounds.reserve_min);
        let weights: usize = self.lines.lanes().map(|lane| lane.weight as usize).sum();
        let mut lanes = Vec::new();
        for (lane, length) in waiting.into_iter().zip(lengths) {
            let twice_its_share = (2 * bounds.cap * lane.weight as usize).div_ceil(weights);
            let window = twice_its_share.max(WINDOW_MIN).min(WINDOW_PER_JOB * limit);
            let free = window.saturating_sub(length);
            // A window is refilled only when it is half empty, which keeps claims large.
            let refill = if 2 * free < window { 0 } else { free };
            let admission = self.admission_to_judge(&lane.destination, length, limit).await?.at_most(refill);
            lanes.push(WaitingLane { destination: lane.destination.clone(), weight: lane.weight, admission });
        }
        Ok(lanes)
    }

    /// A judge that starts its jobs in order needs no rule here: the dispatcher keeps its queue short.
    async fn admission_to_judge(&self, stream: &Destination, entries: usize, limit: usize) -> StoreResult<Admission> {
        let Some((lane, load)) = stream.lane().zip(self.judger.as_ref()) else {
            return Ok(Admission::of_any(usize::MAX));
        };
        let places = PLACES_PER_JOB * limit;
        let intents = entries + UNCOUNTED_PER_PLACE * places + load.idle_slots;
        let users = outbox::jobs_by_user(&self.engine.pool, lane, intents, load).await?;
        Ok(Admission::to_judger(places, load.idle_slots, &users))
    }
}
