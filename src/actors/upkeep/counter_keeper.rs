//! CounterKeeper: adds the deltas of verdicts to the counters of problems and users, and folds the reconciliation
//! counts. No other work waits for it.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: the rows of `counter_moves` and `ledger_moves`.
//! Leaves: `problem_stats`, `user_stats`, `scope_user_stats` and `first_accepts` with them, in one transaction; `ledger` in another.
//! If it dies here: the next pass of any process sums what is still there. The `…_now` views are not affected.
//! Poison: none; deltas that cannot be summed stay and count in the views.
//!
//! A verdict only appends a *delta*. The keeper later adds the deltas to the totals and deletes them, both in one
//! transaction.
//!
//! Replicas can add deltas in any order, so a stored total is briefly negative if a rejudge's −1 is added before the
//! first verdict's +1. The views are still correct, because they include the deltas that are waiting.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_store::delivery::counters;
use judge_relay_store::recovery::reconciliation;
use judge_relay_supervision::Progress;
use tokio::time::Instant;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "CounterKeeper";
/// The longest wait after a slow pass.
const REST_MAX: Duration = Duration::from_secs(10);
/// The interval between two folds of the reconciliation counts. They only keep the reading cheap.
const FOLD_EVERY: Duration = Duration::from_secs(30);
/// The deltas that one fold sums; more than are written between two.
const FOLD_MAX: i32 = 200_000;

pub struct CounterKeeper {
    engine: Arc<Engine>,
    folded_at: Option<Instant>,
}

impl CounterKeeper {
    pub fn new(engine: Arc<Engine>) -> CounterKeeper {
        CounterKeeper { engine, folded_at: None }
    }
}

impl Periodic for CounterKeeper {
    const SCHEDULE: Schedule =
        Schedule::new(NAME, counters::SUM_EVERY).idle_up_to(Duration::from_secs(2)).rest_up_to(REST_MAX);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let summed = sum(&self.engine).await;
        if self.folded_at.is_none_or(|at| at.elapsed() >= FOLD_EVERY) {
            // Set first, so that a fold that fails or hangs does not hold up the next sums.
            self.folded_at = Some(Instant::now());
            reconciliation::fold(&self.engine.pool, FOLD_MAX).await?;
        }
        summed
    }
}

/// Sums the deltas of verdicts.
pub async fn sum(engine: &Engine) -> anyhow::Result<Progress> {
    Ok(match counters::sum(&engine.pool, counters::SUM_VERDICTS_MAX).await? {
        0 => Progress::Idle,
        counters::SUM_VERDICTS_MAX.. => Progress::More,
        // The pause lets one update of a counter cover many verdicts.
        _ => Progress::Done,
    })
}
