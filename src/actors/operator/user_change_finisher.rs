//! UserChangeFinisher: finishes the disqualifications, reinstatements and erasures whose callers have stopped.
//!
//! Boundary: A disqualification, reinstatement or erasure has reached only some of the user's data.
//! Takes: the rows of `unfinished_user_changes` whose leases have expired.
//! Leaves: one more step taken, and then the row updated or deleted.
//! If it dies here: the lease expires, and any replica redoes the step, which only changes what's still left to change.
//! Poison: a change whose step fails is retried every 10 seconds, and the others continue. After five minutes, the
//! status shows a notice.
//!
//! The command or request that begins a change stores it in `unfinished_user_changes`, and then takes the same steps as
//! this actor while renewing a 10-second lease. The `user-changes` drill kills first the command and then this actor's
//! replica at the `user-changing` kill point, after a step is committed but before it's recorded.
//!
//! A step makes submissions agree with the disqualifications that exist at that time, so opposite changes can overlap.
//! An erasure's last transaction deletes the user's unfinished changes, including its own.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use judge_relay_operations::operator::user_changes::{self, Worker};
use judge_relay_store::operator::user_changes::claim;
use judge_relay_supervision::{Progress, catch_item};

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

pub const NAME: &str = "UserChangeFinisher";
/// The interval between checks for expired leases.
const EVERY: Duration = Duration::from_secs(2);
/// The interval while there are none.
const EVERY_IDLE: Duration = Duration::from_secs(10);

pub struct UserChangeFinisher(pub Arc<Engine>);

impl Periodic for UserChangeFinisher {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let pool = &self.0.pool;
        let Some(mut change) = claim(pool).await? else { return Ok(Progress::Idle) };
        // The user's ID must stay out of the log, which an erasure doesn't reach.
        let name = format!("the change {} ({})", change.id, change.kind);
        catch_item(user_changes::step(pool, &mut change, Worker::Finisher))
            .await
            .context(name.clone())?
            .context(name)?;
        Ok(Progress::More)
    }
}
