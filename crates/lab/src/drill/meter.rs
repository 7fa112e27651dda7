//! Samples a run's resource use once a second. `bounds` evaluates the samples.

use std::cell::RefCell;
use std::collections::HashMap;
use std::convert::Infallible;
use std::fs;
use std::time::{Duration, Instant};

use super::environment::{DrillEnvironment, PREFIX};
use super::oracle::{Held, Measures};
use crate::bench::processor_time::of_process;

const LOOK_EVERY: Duration = Duration::from_secs(1);

/// One sample.
#[derive(Clone, Debug, Default)]
pub(super) struct Sample {
    /// Seconds after the first submission.
    pub(super) at_seconds: f64,
    /// What the stores held.
    pub(super) held: Held,
    /// Resident memory of all replicas.
    pub(super) memory_bytes: u64,
    /// Processor time that PostgreSQL has used for the service so far, milliseconds.
    pub(super) processor_ms: f64,
}

/// The samples of one run.
pub(super) struct Meter<'a> {
    environment: &'a DrillEnvironment,
    samples: RefCell<Vec<Sample>>,
}

impl<'a> Meter<'a> {
    pub(super) fn new(environment: &'a DrillEnvironment) -> Meter<'a> {
        Meter { environment, samples: RefCell::default() }
    }

    /// The samples so far.
    pub(super) fn samples(&self) -> Vec<Sample> {
        self.samples.borrow().clone()
    }

    /// Samples until `work` is done. Errors: a store does not answer.
    pub(super) async fn beside<T>(&self, work: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
        tokio::select! {
            done = work => done,
            looked = self.look() => match looked? {},
        }
    }

    async fn look(&self) -> anyhow::Result<Infallible> {
        let began = Instant::now();
        let mut measures =
            Measures::connect(self.environment.database.url(), (&self.environment.redis_url, PREFIX)).await?;
        // A connection that has ended keeps what it had used.
        let mut used: HashMap<u32, f64> = HashMap::new();
        loop {
            let held = measures.read().await?;
            for connection in &held.connections {
                if let Ok(time) = of_process(*connection) {
                    used.insert(*connection, time);
                }
            }
            let (at_seconds, processor_ms) = (began.elapsed().as_secs_f64(), used.values().sum());
            let memory_bytes = self.memory().await?;
            self.samples.borrow_mut().push(Sample { at_seconds, held, memory_bytes, processor_ms });
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn memory(&self) -> anyhow::Result<u64> {
        let mut bytes = 0;
        for number in 0..self.environment.replicas.count() {
            bytes += self.environment.replicas.lock(number).await?.process_id().map_or(0, resident_bytes);
        }
        Ok(bytes)
    }
}

fn resident_bytes(process: u32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    line.and_then(|line| line.trim().trim_end_matches(" kB").parse::<u64>().ok())
        .map_or(0, |kilobytes| kilobytes * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_process_has_memory() {
        assert!(resident_bytes(std::process::id()) > 1024 * 1024);
        assert_eq!(resident_bytes(u32::MAX), 0);
    }
}
