//! GradingReviewer: decides again which grades of a stored grading are withheld whenever the evidence has changed.
//!
//! Boundary: A verdict, exclusion, version or verification is committed, but the gradings that it affects aren't reviewed.
//! Takes: the rows of `grading_changes`, which triggers write in the transaction of each change.
//! Leaves: the decisions recorded and the rows deleted, in one statement.
//! If it dies here: the rows stay, and any replica reviews the grading. A new verdict is withheld until then.
//! Poison: a grading whose review fails is retried every 10 seconds, and the others continue.
//!
//! It also starts the verification of model solutions that a grading needs, and reviews the grading again when they
//! have their verdicts.

use std::sync::Arc;
use std::time::Duration;

use anyhow::anyhow;
use judge_relay_grading_operations::stored::review;
use judge_relay_operations::Session;
use judge_relay_supervision::{Progress, catch_item};

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

pub const NAME: &str = "GradingReviewer";
/// The interval between checks for changes.
const EVERY: Duration = Duration::from_millis(500);
/// The interval while there are none.
const EVERY_IDLE: Duration = Duration::from_secs(3);

pub struct GradingReviewer(pub Arc<Engine>);

impl Periodic for GradingReviewer {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let pool = &self.0.pool;
        let Some((tenant, key)) = review::next(pool).await? else { return Ok(Progress::Idle) };
        // This comes first so that it also holds if the review hangs, and keeps other replicas from repeating the work.
        review::postpone(pool, &tenant, &key).await?;
        // The pass has a timeout of its own.
        let session = Session { pool, tenant: &tenant, by: NAME, store_limit: Duration::MAX };
        let reviewed = catch_item(review::run(session, &key)).await?;
        reviewed.map_err(|error| anyhow!("a grading of {} can't be reviewed: {error:?}", key.problem_id))?;
        Ok(Progress::More)
    }
}
