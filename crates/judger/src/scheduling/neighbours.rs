//! The rules among the jobs of one sandbox: who borrows its idle slots, and when a job has it alone.

use std::time::Duration;

use super::{Demand, Neighbours, Slot};

/// If a job must run alone, ends the time slices of its neighbours, and starts it once they have left.
pub(super) fn clear_for_lone_job(taken: &mut [(&mut Slot, &Demand<'_>)], now: Duration) {
    if let [(only, _)] = taken {
        only.awaits_neighbours = false;
    }
    if taken.iter().any(|(slot, _)| slot.awaits_neighbours) {
        for (slot, _) in taken.iter_mut().filter(|(slot, _)| !slot.awaits_neighbours) {
            slot.slice_end = Some(now);
        }
    }
}

/// Lends the idle ones of so many slots. Returns how many more could be lent.
pub(super) fn lend(taken: &mut [(&mut Slot, &Demand<'_>)], slots: usize) -> usize {
    let may_lend = taken.iter().all(|(_, demand)| demand.neighbours == Neighbours::Any);
    let mut idle = if may_lend { slots.saturating_sub(taken.len()) } else { 0 };
    // Borrowers keep what they have before anybody gets more, because returning a slot ends its case.
    for (slot, demand) in taken.iter_mut() {
        slot.borrowed = slot.borrowed.min(demand.further_cases).min(idle);
        idle -= slot.borrowed;
    }
    for (slot, demand) in taken {
        let more = (demand.further_cases - slot.borrowed).min(idle);
        slot.borrowed += more;
        idle -= more;
    }
    idle
}
