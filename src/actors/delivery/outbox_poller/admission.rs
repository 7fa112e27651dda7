//! Gathers what flow control needs to say how many intents may leave each lane. The others stay in PostgreSQL, where
//! they can be seen, ordered, paused and cancelled.

use judge_relay_protocol::Destination;
use judge_relay_protocol::flow::Admission;
use judge_relay_store::delivery::outbox::{self, DestinationLine};

use super::OutboxPoller;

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
        let lengths = self.resources.streams.lengths(&destinations).await?;
        let mut lanes = Vec::new();
        for (lane, entries) in waiting.into_iter().zip(lengths) {
            let mut users = Vec::new();
            if let Some((name, listing)) = lane.destination.lane().zip(self.publishing.listing())
                && self.publishing.refill(entries) > 0
            {
                users = outbox::jobs_by_user(&self.resources.pool, name, &lane.line, entries, listing).await?;
            }
            let admission = self.publishing.admission(entries, &users);
            lanes.push(WaitingLane { destination: lane.destination.clone(), weight: lane.weight, admission });
        }
        Ok(lanes)
    }
}
