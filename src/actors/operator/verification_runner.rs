//! VerificationRunner: takes the steps of the verifications of problems, so that no request has to wait for one.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: the unfinished rows of `verifications`.
//! Leaves: the trials of a stage submitted, or their results recorded, in one transaction with the row.
//! If it dies here: the row is unchanged, and any replica takes the same step.
//! Poison: a verification whose step is refused or panics ends with the reason; the others continue.
//!
//! It submits the solutions under a hidden tenant. If a verification can't continue, the runner ends it and records the
//! reason.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use judge_relay_operations::problems::verify;
use judge_relay_operations::{OperationError, Session};
use judge_relay_store::problems::verifications;
use judge_relay_supervision::{Progress, catch_item};
use uuid::Uuid;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

pub const NAME: &str = "VerificationRunner";
/// The interval between passes while a verification is unfinished.
const EVERY: Duration = Duration::from_millis(500);
const EVERY_IDLE: Duration = Duration::from_secs(3);
/// The verifications of one pass.
const PAGE: u8 = 10;

pub struct VerificationRunner {
    engine: Arc<Engine>,
    /// The next pass continues after this verification, so one that keeps failing holds up no other.
    after: Uuid,
}

impl VerificationRunner {
    pub fn new(engine: Arc<Engine>) -> VerificationRunner {
        VerificationRunner { engine, after: Uuid::nil() }
    }
}

impl Periodic for VerificationRunner {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let pool = &self.engine.pool;
        // Each step acts for its verification's tenant, and the pass has a timeout of its own.
        let session = Session { pool, tenant: "", by: NAME, store_limit: Duration::MAX };
        let is_first_page = self.after.is_nil();
        let ids = verifications::unfinished(pool, self.after, PAGE.into()).await?;
        for id in &ids {
            self.after = *id;
            match catch_item(verify::advance(session, *id)).await.with_context(|| format!("verification {id}"))? {
                Ok(()) => {}
                Err(OperationError::Store(error)) => return Err(error.into()),
                Err(other) => anyhow::bail!("verification {id} cannot go on: {other:?}"),
            }
        }
        if ids.len() < usize::from(PAGE) {
            self.after = Uuid::nil();
        }
        Ok(if ids.is_empty() && is_first_page { Progress::Idle } else { Progress::Done })
    }
}
