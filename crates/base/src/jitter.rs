//! Random jitter, so that retries do not all happen at once. Not for secrets.

use std::cell::RefCell;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

thread_local! {
    static SEEDED: RefCell<Option<StdRng>> = const { RefCell::new(None) };
}

/// A fraction from 0 up to, but not including, 1.
pub fn fraction() -> f64 {
    SEEDED.with_borrow_mut(|seeded| seeded.as_mut().map_or_else(rand::random, |seeded| seeded.random()))
}

/// Seeds this thread's generator, which makes a test reproducible.
pub fn seed(seed: u64) {
    SEEDED.replace(Some(StdRng::seed_from_u64(seed)));
}
