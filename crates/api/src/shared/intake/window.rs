//! The *window*: how many rows Intake's statements may have in flight, so that each ends well within its time limit.
//! One that times out is work without an answer, which is what makes an overload collapse.
//!
//! The window is what PostgreSQL has recently stored in a third of that limit. Only rows that were stored count, and
//! all the time in which any statement ran. The rows in flight when a statement began would not do: most may have been
//! nearly written, so PostgreSQL would seem faster than it is, and the next rise of the load would time out.
//!
//! When PostgreSQL is slow, each statement therefore gets fewer submissions.

use std::time::Duration;

/// The smallest window. Each estimate gets these rows on top, so a replica can gain its share beside a busier one.
pub(super) const WINDOW_MIN: usize = 8;
const WINDOW_AT_START: usize = 256;
/// The weight that earlier statements keep when another ends.
const DECAY: f64 = 0.75;

pub(super) struct Window {
    pub(super) rows: usize,
    /// How long a statement should take at most. The rest of its limit is for batches and other replicas.
    aim: Duration,
    recent_rows: f64,
    recent_time: Duration,
}

impl Window {
    pub(super) fn new(limit: Duration) -> Window {
        Window { rows: WINDOW_AT_START, aim: limit / 3, recent_rows: 0.0, recent_time: Duration::ZERO }
    }

    /// `own_time` is the statement's part of `took`: statements that run at once divide the time among them.
    pub(super) fn stored(&mut self, rows: usize, took: Duration, own_time: Duration) {
        self.recent_rows = self.recent_rows * DECAY + rows as f64;
        self.recent_time = self.recent_time.mul_f64(DECAY) + own_time;
        let fits_aim = (self.recent_rows * self.aim.div_duration_f64(self.recent_time)) as usize;
        // Near the aim, the window does not shrink: fewer rows do not help against slow round trips.
        let least = if (self.aim / 2..=self.aim * 2).contains(&took) { self.rows } else { 0 };
        self.rows = fits_aim.saturating_add(WINDOW_MIN).max(least);
    }

    /// A timeout does not show how long the statement would have taken, so the measuring starts again.
    pub(super) fn timed_out(&mut self) {
        *self = Window { rows: WINDOW_MIN, aim: self.aim, recent_rows: 0.0, recent_time: Duration::ZERO };
    }
}
