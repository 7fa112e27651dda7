//! OwnEventForwarder: checks own events and queues them for the event log. It is apart from EventLogWriter, so that
//! it cannot delay verdicts.
//!
//! Boundary: a site's own event is committed, but it isn't queued yet.
//! Takes: the pending rows of `own_events`, under one advisory lock.
//! Leaves: them queued and marked as published, in one transaction.
//! If it dies here: the event is still pending, and any replica's next loop iteration finds it.
//! Poison: an invalid event is quarantined. It holds up only its own *aggregate*, the object that it's about.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::kill_point::KillPoint;
use judge_relay_store::events::own_events;
use judge_relay_supervision::Progress;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "OwnEventForwarder";
/// Events in one transaction; half of EventLogWriter's batch, so that no backlog forms in front of verdicts.
const BATCH: i32 = 1_000;

/// The actor.
pub struct OwnEventForwarder(pub Arc<Engine>);

impl Periodic for OwnEventForwarder {
    const SCHEDULE: Schedule = Schedule::new(NAME, Duration::from_millis(200))
        .idle_up_to(Duration::from_millis(1_400))
        .rest_up_to(Duration::from_secs(2));

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        pass(&self.0).await
    }
}

/// One pass.
pub async fn pass(engine: &Engine) -> anyhow::Result<Progress> {
    let handled = own_events::forward(&engine.pool, BATCH).await?;
    if handled == 0 {
        return Ok(Progress::Idle);
    }
    KillPoint::OwnForwarded.pass();
    engine.addresses.event_log.wake();
    Ok(if handled < i64::from(BATCH) { Progress::Done } else { Progress::More })
}
