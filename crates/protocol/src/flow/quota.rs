//! The places that the dispatcher may fill in one pass. A place is room for one more job at the judge.

/// The free places of this replica.
#[derive(Clone, Debug)]
pub struct Quota {
    /// The places of all lanes together.
    pub total: usize,
    /// The places that the limit on unstarted jobs leaves.
    pub(super) under_limit: usize,
    /// The part of `under_limit` that no lane's reserve keeps.
    pub(super) common_under_limit: usize,
    /// The places that the global cap leaves, without the lanes' reserves.
    pub(super) common_under_cap: usize,
    pub(super) lanes: Vec<LanePlaces>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct LanePlaces {
    /// The places that the lane's own cap leaves.
    pub(super) under_cap: usize,
    /// The places that the lane's reserve keeps for it.
    pub(super) kept: usize,
    /// The jobs that the lane may send although other lanes fill the limit. A judger that chooses among lanes must have
    /// a waiting job of each; with other judges this is 0.
    pub(super) own_queue: usize,
}

impl Quota {
    pub fn has_one_for(&self, lane: usize) -> bool {
        let lane = self.lanes[lane];
        let fits_caps = lane.under_cap > 0 && lane.kept + self.common_under_cap > 0;
        let fits_limit = self.under_limit > 0 && lane.kept + self.common_under_limit > 0;
        self.total > 0 && fits_caps && (fits_limit || lane.own_queue > 0)
    }

    pub fn take(&mut self, lane: usize) {
        let lane = &mut self.lanes[lane];
        if lane.kept == 0 {
            self.common_under_cap = self.common_under_cap.saturating_sub(1);
            self.common_under_limit = self.common_under_limit.saturating_sub(1);
        }
        for count in [&mut self.total, &mut self.under_limit, &mut lane.under_cap, &mut lane.kept, &mut lane.own_queue]
        {
            *count = count.saturating_sub(1);
        }
    }

    /// Gives the lane no further place in this pass, because its stream is empty.
    pub fn close(&mut self, lane: usize) {
        self.lanes[lane].under_cap = 0;
    }
}
