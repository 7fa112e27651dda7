//! CallbackProber: tests whether `BASE_URL` leads to this service. A probe can take seconds, so it shares no pass with other work.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: a timer of five minutes, or of ten seconds after a failure.
//! Leaves: the result in the status, in a gauge and in the log.
//! If it dies here: it probes again; the status keeps the last result.
//! Poison: none; any wrong answer is a result.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_operations::delivery::self_test::SelfTest;
use judge_relay_supervision::Progress;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

pub const NAME: &str = "CallbackProber";
/// How often it looks whether a probe is due.
const EVERY: Duration = Duration::from_secs(10);

pub struct CallbackProber(SelfTest);

impl CallbackProber {
    pub fn new(engine: Arc<Engine>) -> CallbackProber {
        CallbackProber(SelfTest::new(&engine.config))
    }
}

impl Periodic for CallbackProber {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        self.0.pass().await;
        Ok(Progress::Idle)
    }
}
