//! How the dispatcher reads entries: from the lanes by weight, and only as many as it may send.
//!
//! While the judge has a fault, the dispatcher reads only an occasional single entry, as a *trial*.

use std::sync::Arc;

use judge_relay_protocol::Destination;
use judge_relay_protocol::flow::{LaneBounds, Quota};
use judge_relay_store::delivery::lanes::Lane;
use judge_relay_stream::Entry;
use judge_relay_supervision::Progress;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::{Batch, DispatcherState};

/// The fewest free permits for which a batch is read while others are in flight. A small batch costs as much as a large
/// one.
const BATCH_MIN: usize = 8;
/// The maximum batch size. Larger batches make the set-based statements little faster.
const BATCH_MAX: usize = 64;

/// One pass of the loop: reads a batch and queues it, to be handled concurrently with the next pass.
pub(super) async fn pass(state: &DispatcherState, batches: &mpsc::Sender<Batch>) -> anyhow::Result<Progress> {
    let Some(batch) = state.take().await? else {
        // Nothing wakes the dispatcher when a lane is resumed.
        let refreshed = state.refreshed.borrow();
        let is_paused = refreshed.lanes.iter().any(|lane| lane.paused);
        return Ok(if refreshed.has_jobs || is_paused { Progress::Done } else { Progress::Idle });
    };
    batches.send(batch).await.map_err(|_| anyhow::anyhow!("the batch handler has stopped"))?;
    Ok(Progress::More)
}

impl DispatcherState {
    /// Reads as many entries as there are permits for; none when there is nothing to do or nothing may be done.
    pub(super) async fn take(&self) -> anyhow::Result<Option<Batch>> {
        self.refresh().await?;
        let lanes: Vec<Lane> = self.refreshed.borrow().lanes.iter().filter(|lane| !lane.paused).cloned().collect();
        let bounds: Vec<LaneBounds<'_>> = lanes.iter().map(Lane::bounds).collect();
        let mut quota = self.flow.borrow().to_send(&bounds);
        quota.total = quota.total.min(self.free_permits());
        let is_blocked = self.faults.borrow().blocking().is_some();
        if is_blocked {
            quota.total = quota.total.min(usize::from(self.faults.borrow().is_trial_due()));
        }
        let requested = quota.total;
        if requested == 0 || self.engine.awaits_decision() || !self.controller.has_route() {
            return Ok(None);
        }
        let Ok(mut permits) = Arc::clone(&self.permits).try_acquire_many_owned(u32::try_from(requested)?) else {
            return Ok(None);
        };
        let own = self.reread(&lanes, requested).await?;
        let entries = self.mark_in_flight(if own.is_empty() { self.read_by_weight(&lanes, quota).await? } else { own });
        if entries.is_empty() {
            return Ok(None);
        }
        if is_blocked {
            self.faults.borrow_mut().tried_at = Some(Instant::now());
        }
        // Permits that found no entry are free again at once.
        drop(permits.split(requested.saturating_sub(entries.len())));
        Ok(Some(Batch { entries, permits }))
    }

    fn free_permits(&self) -> usize {
        let busy = self.engine.config.controller.concurrency - self.permits.available_permits();
        let all = self.controller.concurrency();
        let free = all.saturating_sub(busy);
        if free < BATCH_MIN.min(all) { 0 } else { free.min(BATCH_MAX) }
    }

    /// Reads new entries. A lane's unused share goes to the others, until every lane has been read.
    async fn read_by_weight(&self, lanes: &[Lane], mut quota: Quota) -> anyhow::Result<Vec<Entry>> {
        let weights: Vec<u32> = lanes.iter().map(|lane| lane.weight.unsigned_abs()).collect();
        let mut entries = Vec::new();
        loop {
            // Plan on copies: only entries that were really read use up a turn and the quota.
            let mut turns = self.turns.borrow().clone();
            let mut left = quota.clone();
            let mut requested = vec![0; lanes.len()];
            while let Some(lane) = turns.give(&weights, |lane| left.has_one_for(lane)) {
                left.take(lane);
                requested[lane] += 1;
            }
            if requested.iter().all(|count| *count == 0) {
                return Ok(entries);
            }
            let read = self.read_new(lanes, &requested).await?;
            let count = |key: String| read.iter().filter(|entry| entry.key == key).count();
            let mut received: Vec<usize> = lanes.iter().map(|lane| count(self.key_of(lane))).collect();
            for lane in (0..lanes.len()).filter(|lane| received[*lane] < requested[*lane]) {
                quota.close(lane);
            }
            while let Some(lane) = self.turns.borrow_mut().give(&weights, |lane| received[lane] > 0) {
                quota.take(lane);
                received[lane] -= 1;
            }
            entries.extend(read);
        }
    }

    pub(super) fn key_of(&self, lane: &Lane) -> String {
        self.engine.streams.key(&lane.destination())
    }

    async fn read_new(&self, lanes: &[Lane], shares: &[usize]) -> anyhow::Result<Vec<Entry>> {
        let counts: Vec<(Destination, usize)> = lanes
            .iter()
            .zip(shares)
            .filter(|(_, share)| **share > 0)
            .map(|(lane, share)| (lane.destination(), *share))
            .collect();
        let read = self.engine.streams.read_new(&self.engine.consumer(), &counts).await;
        if read.is_err() {
            // Entries whose reply was lost are now in the pending list.
            self.pending.borrow_mut().request_reread();
        }
        Ok(read?)
    }

    /// Reads entries that were left in the pending list, if there may be any.
    async fn reread(&self, lanes: &[Lane], requested: usize) -> anyhow::Result<Vec<Entry>> {
        if !self.pending.borrow_mut().begin_reread() {
            return Ok(Vec::new());
        }
        let found = self.read_own(lanes, requested).await?;
        if found.is_empty() {
            self.pending.borrow_mut().end_reread();
        }
        Ok(found)
    }

    /// Reads entries that Redis delivered to this replica earlier, and that are neither acknowledged nor in flight.
    async fn read_own(&self, lanes: &[Lane], requested: usize) -> anyhow::Result<Vec<Entry>> {
        for lane in lanes {
            let mut after = "0".to_owned();
            loop {
                let destination = lane.destination();
                let page = self.engine.streams.read_own(&self.engine.consumer(), &destination, &after, 200).await?;
                let Some(last) = page.last() else { break };
                after.clone_from(&last.id);
                let is_left = |entry: &Entry| !self.pending.borrow().is_held(entry);
                let found: Vec<Entry> = page.into_iter().filter(is_left).take(requested).collect();
                if !found.is_empty() {
                    return Ok(found);
                }
            }
        }
        Ok(Vec::new())
    }
}
