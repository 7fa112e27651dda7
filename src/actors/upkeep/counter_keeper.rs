//! CounterKeeper: adds the deltas of verdicts to the counters of problems and users. No other work waits for it.
//!
//! Boundary: counted in a verdict's transaction → summed.
//! Takes: the rows of `counter_moves`.
//! Leaves: `problem_stats`, `user_stats`, `scope_user_stats` and `first_accepts` with them, in one transaction.
//! If it dies here: the next pass of any process sums what is still there. The `…_now` views are not affected.
//! Poison: none; deltas that cannot be summed stay and count in the views.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_store::counters;
use judge_relay_supervision::Progress;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "CounterKeeper";
/// The longest wait after a slow pass.
const REST_MAX: Duration = Duration::from_secs(10);
/// The actor.
pub struct CounterKeeper(pub Arc<Engine>);

impl Periodic for CounterKeeper {
    const SCHEDULE: Schedule =
        Schedule::new(NAME, counters::SUM_EVERY).idle_up_to(Duration::from_secs(2)).rest_up_to(REST_MAX);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        pass(&self.0).await
    }
}

/// One pass.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    Ok(match counters::sum(&engine.pool, counters::SUM_VERDICTS_MAX).await? {
        0 => Progress::Idle,
        counters::SUM_VERDICTS_MAX.. => Progress::More,
        // The pause lets one update of a counter cover many verdicts.
        _ => Progress::Done,
    })
}
