//! The outbox: leases, marks, and events that are sent again.

use super::{Entry, Fate, Mechanism, ModelRules, OutboxRow, Rows};

impl Rows {
    /// Whether a row can be leased, ignoring existing leases.
    pub fn is_due(&self, row: usize, rules: &ModelRules) -> bool {
        let has_left = |row: &OutboxRow| row.fate != Fate::Waiting;
        let mut earlier = self.outbox[..row].iter().filter(|earlier| earlier.cause.is_event());
        !has_left(&self.outbox[row])
            && (!self.outbox[row].cause.is_event() || !rules.has(Mechanism::EventOrder) || earlier.all(has_left))
    }

    /// Leases a row that is due and returns the fence.
    pub fn claim(&mut self, row: usize) -> u8 {
        self.outbox[row].fence += 1;
        self.outbox[row].fence
    }

    /// Marks a row as published, unless it has been claimed again.
    pub fn mark(&mut self, fence: u8, entry: Entry, rules: &ModelRules) -> bool {
        let row = &mut self.outbox[entry.row];
        let is_ours = row.fence == fence || !rules.has(Mechanism::Fence);
        let is_marked = row.fate == Fate::Waiting && is_ours;
        if is_marked {
            row.fate = Fate::Published(entry);
        }
        is_marked
    }

    /// Ends all leases on events after their stream was lost. A leased event may have gone to the lost stream, or could
    /// overtake earlier events that are being resent. A new replay number keeps its deduplication key from suppressing
    /// it.
    pub fn end_leases_of_events(&mut self) {
        let is_waiting = |row: &&mut OutboxRow| row.cause.is_event() && row.fate == Fate::Waiting;
        self.outbox
            .iter_mut()
            .filter(is_waiting)
            .for_each(|row| (row.fence, row.replay) = (row.fence + 1, row.replay + 1));
    }

    /// Redis lost this event. It and all later published events become due again, with their ids unchanged.
    pub fn send_again(&mut self, event: usize) {
        let is_sent = |row: &&mut OutboxRow| row.cause.is_event() && matches!(row.fate, Fate::Published(_));
        for row in self.outbox[event..].iter_mut().filter(is_sent) {
            (row.fate, row.fence, row.replay) = (Fate::Waiting, row.fence + 1, row.replay + 1);
        }
    }
}
