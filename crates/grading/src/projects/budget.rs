//! Bounds the time and the memory for planning one hand-in, whose files may all refer to each other.
//!
//! It counts steps and not seconds, so that a hand-in gets the same result on a busy replica. A step is about one
//! reference that is followed, one KiB that is read, or 16 bytes that are kept.

use std::cell::Cell;

pub struct Budget {
    steps_max: usize,
    spent: Cell<usize>,
}

impl Budget {
    pub fn new(steps_max: usize) -> Budget {
        Budget { steps_max, spent: Cell::new(0) }
    }

    /// Returns whether the work may be done. If not, any result will do, because the plan is discarded.
    pub(super) fn spend(&self, steps: usize) -> bool {
        self.spent.set(self.spent().saturating_add(steps));
        !self.is_exceeded()
    }

    /// The same for keeping a copy of a text or path of this length.
    pub(super) fn keep(&self, bytes: usize) -> bool {
        self.spend((size_of::<String>() * 2 + bytes) / 16)
    }

    pub fn spent(&self) -> usize {
        self.spent.get()
    }

    pub fn is_exceeded(&self) -> bool {
        self.spent() > self.steps_max
    }
}
