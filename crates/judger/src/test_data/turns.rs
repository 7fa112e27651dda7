//! Bounds the large downloads of uploaded problems, and shares them between users. A download learns its size only from
//! the response, so each one begins, and a large one stops there unless it gets a turn.
//!
//! The turns keep downloads from filling the disk faster than the slots can use them, and they keep one user from
//! taking over the link.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use judge_relay_judging::job::Origin;

/// A download needs no turn up to this size, both packed and unpacked.
pub const SMALL_DOWNLOAD_BYTES: u64 = 1 << 20;
/// More would only share the link, so that all of them arrive late.
const TURNS_MAX: usize = 8;
/// A download doesn't wait for those that are this many times larger. It adds little to their time and disk space.
const MUCH_LARGER: u64 = 4;

#[derive(Debug, thiserror::Error)]
#[error("other large downloads have all turns")]
pub struct NoTurn {
    pub bytes: u64,
}

#[derive(Default)]
pub struct Turns {
    slots: Cell<usize>,
    holders: RefCell<Vec<Weak<Holder>>>,
}

struct Holder {
    origin: Origin,
    bytes: u64,
}

/// One download's claim to a turn. Dropping it frees the turn.
pub struct Turn {
    turns: Rc<Turns>,
    origin: Origin,
    taken: RefCell<Option<Rc<Holder>>>,
}

impl Turns {
    /// Takes the number of slots in all sandboxes. More downloads than that would only wait on the disk.
    pub fn set_slots(&self, slots: usize) {
        self.slots.set(slots);
    }

    /// There's a turn for each slot, and one more for a user who doesn't have one yet.
    pub fn is_one_free(&self, origin: &Origin, bytes: u64) -> bool {
        let mut rivals = Vec::from_iter(self.holders.borrow().iter().filter_map(Weak::upgrade));
        rivals.retain(|holder| holder.bytes / MUCH_LARGER < bytes);
        let has_one = rivals.iter().any(|one| one.origin.tenant == origin.tenant && one.origin.user == origin.user);
        rivals.len() < self.slots.get().min(TURNS_MAX - 1) + usize::from(!has_one)
    }

    pub fn claim(self: &Rc<Self>, origin: &Origin) -> Turn {
        Turn { turns: Rc::clone(self), origin: origin.clone(), taken: RefCell::default() }
    }
}

impl Turn {
    /// Succeeds if the download has its turn already, needs none, or finds a free one.
    pub fn take(&self, bytes: u64) -> Result<(), NoTurn> {
        if bytes <= SMALL_DOWNLOAD_BYTES || self.taken.borrow().is_some() {
            return Ok(());
        }
        if !self.turns.is_one_free(&self.origin, bytes) {
            return Err(NoTurn { bytes });
        }
        let holder = Rc::new(Holder { origin: self.origin.clone(), bytes });
        let mut holders = self.turns.holders.borrow_mut();
        holders.retain(|holder| holder.strong_count() > 0);
        holders.push(Rc::downgrade(&holder));
        self.taken.replace(Some(holder));
        Ok(())
    }

    pub fn release(&self) {
        self.taken.take();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each download is a user and a size in MiB. Returns how many get a turn.
    fn admitted(slots: usize, downloads: &[(&str, u64)]) -> usize {
        let turns = Rc::new(Turns::default());
        turns.set_slots(slots);
        let take = |(user, mib): &(&str, u64)| {
            let turn = turns.claim(&Origin { user: (*user).to_owned(), ..Origin::default() });
            turn.take(mib << 20).is_ok().then_some(turn)
        };
        Vec::from_iter(downloads.iter().filter_map(take)).len()
    }

    #[test]
    fn the_slots_bound_the_turns() {
        let downloads = ["a", "b", "c", "d", "e", "f", "g", "h", "i"].map(|user| (user, 10));
        assert_eq!([1, 2, 7, 100].map(|slots| admitted(slots, &downloads)), [2, 3, 8, 8]);
    }

    #[test]
    fn one_user_leaves_a_turn_for_the_others() {
        for (slots, own) in [(1, 1), (2, 2), (100, 7)] {
            let greedy = [("bob", 10); 9];
            assert_eq!(admitted(slots, &greedy), own);
            assert_eq!(admitted(slots, &[&greedy[..], &[("ann", 10)]].concat()), own + 1);
        }
    }

    #[test]
    fn a_download_does_not_wait_for_much_larger_ones() {
        for (mib, count) in [(1, 3), (10, 3), (11, 2), (200, 2)] {
            assert_eq!(admitted(1, &[("bob", 40), ("cy", 40), ("ann", mib)]), count, "{mib}");
        }
    }
}
