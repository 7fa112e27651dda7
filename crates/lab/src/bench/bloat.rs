//! Measures throughput while a long transaction keeps vacuum from removing dead rows.

use std::cell::Cell;
use std::time::{Duration, Instant};

use anyhow::ensure;
use uuid::Uuid;

use super::end_to_end::verify;
use super::environment::{BenchEnvironment, Plan};
use super::load::{Clients, Job};
use super::report::Figure;
use super::{BenchSettings, ProgressSink};
use crate::sql::baseline::HeldOpen;

/// The number of measuring windows at the end of the long transaction, if so many fit into it.
const WINDOWS_MAX: u32 = 20;
/// Each is a hundredth of that time, within these.
const WINDOW: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(6));
/// Maximum number of open submissions, so that the load does not outrun the service. A smaller `--count` lowers it.
const AHEAD_MAX: usize = 2_000;
/// The longest wait for recovery.
const PATIENCE: Duration = Duration::from_secs(300);

/// A continuous load at the rate that the service can judge.
struct Load<'a> {
    here: &'a BenchEnvironment,
    ahead_max: usize,
    submitted: Cell<usize>,
    is_over: Cell<bool>,
}

impl Load<'_> {
    fn judged(&self) -> u64 {
        self.here.controller.with_journal(|journal| journal.counters.finishes_delivered)
    }

    async fn client(&self, clients: &Clients) -> anyhow::Result<()> {
        while !self.is_over.get() {
            let number = self.submitted.get();
            if number as u64 >= self.judged() + self.ahead_max as u64 {
                tokio::time::sleep(Duration::from_millis(5)).await;
                continue;
            }
            self.submitted.set(number + 1);
            clients.submit(number).await?;
        }
        Ok(())
    }

    /// Verdicts per second over this time, or longer if there was none in it.
    async fn speed(&self, window: Duration) -> anyhow::Result<f64> {
        let (began, before) = (Instant::now(), self.judged());
        while began.elapsed() < window || self.judged() == before {
            ensure!(began.elapsed() < PATIENCE, "no verdict has come for {} s", PATIENCE.as_secs());
            tokio::time::sleep(window / 10).await;
        }
        Ok((self.judged() - before) as f64 / began.elapsed().as_secs_f64())
    }
}

/// Verdicts per second of windows that followed each other.
struct Speeds(Vec<f64>);

impl Speeds {
    async fn measure(load: &Load<'_>, window: Duration, windows: u32) -> anyhow::Result<Speeds> {
        let mut speeds = Vec::new();
        for _ in 0..windows {
            speeds.push(load.speed(window).await?);
        }
        Ok(Speeds(speeds))
    }

    fn mean(&self) -> f64 {
        self.0.iter().sum::<f64>() / self.0.len() as f64
    }

    /// The 10th percentile. A speed above it is within the noise.
    fn lowest(&self) -> f64 {
        let mut sorted = self.0.clone();
        sorted.sort_by(f64::total_cmp);
        sorted[sorted.len() / 10]
    }
}

/// Runs `course` under load, then verifies that everything was judged exactly once.
async fn under_load<T>(
    options: &BenchSettings,
    course: impl AsyncFnOnce(&Load<'_>) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let here = BenchEnvironment::start(Plan::of(options)).await?;
    let clients = Clients::new(&here.urls, options.clients, Job::default());
    let ahead_max = options.submissions.min(AHEAD_MAX);
    let load = Load { here: &here, ahead_max, submitted: Cell::new(0), is_over: Cell::new(false) };
    let busy = futures_util::future::try_join_all((0..options.clients).map(|_| load.client(&clients)));
    let course = async {
        let done = course(&load).await;
        load.is_over.set(true);
        done
    };
    let (_, done) = tokio::try_join!(busy, course)?;
    let submitted = load.submitted.get();
    here.until_judged(Uuid::nil(), submitted).await?;
    verify(&here, submitted).await?;
    Ok(done)
}

/// Measures the speed after equal times without and with the transaction, because tables slow down as they fill. Then
/// measures the recovery.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let held = Duration::from_secs(options.held_seconds);
    let window = (held / 100).clamp(WINDOW.0, WINDOW.1);
    let windows = (held.div_duration_f64(window) as u32).clamp(1, WINDOWS_MAX);
    let until_the_end = held.saturating_sub(window * windows);
    progress(&format!("bloat: the load alone for {} s", held.as_secs()));
    let usual = under_load(options, async |load| {
        // Warm up.
        load.speed(window).await?;
        tokio::time::sleep(until_the_end).await;
        Speeds::measure(load, window, windows).await
    });
    let usual = usual.await?;
    progress(&format!("bloat: {:.0} verdicts/s at its end; now with a transaction that is held open", usual.mean()));
    let (while_held, recovery) = under_load(options, async |load| {
        load.speed(window).await?;
        let forgotten = HeldOpen::begin(&load.here.postgres.url()).await?;
        tokio::time::sleep(until_the_end).await;
        let while_held = Speeds::measure(load, window, windows).await?.mean();
        forgotten.end().await?;
        let (recovery, speed) = recovery(load, window, usual.lowest()).await?;
        progress(&format!("bloat: {while_held:.0} verdicts/s at its end, {speed:.0} after {recovery:.0} s"));
        Ok((while_held, recovery))
    })
    .await?;
    let seconds = usize::try_from(options.held_seconds)?;
    let note = format!("at the end of {seconds} s; the floor is the speed after as long without it");
    let name = "beside a forgotten transaction, verdicts/s";
    Ok(vec![
        Figure::beside("bloat/per_second", name, while_held, usual.mean()).note(note).scale(seconds),
        Figure::alone("bloat/recovery_seconds", "  after its end until as fast as without it, s", recovery)
            .note(format!("no slower than the slowest tenth of the time without it: {:.0}/s", usual.lowest()))
            .scale(seconds),
    ])
}

/// Seconds until it is as fast as usual, and how fast it is then.
async fn recovery(load: &Load<'_>, window: Duration, usual: f64) -> anyhow::Result<(f64, f64)> {
    let ended = Instant::now();
    loop {
        let waited = ended.elapsed();
        let speed = load.speed(window).await?;
        if speed >= usual || waited >= PATIENCE {
            return Ok((waited.as_secs_f64(), speed));
        }
    }
}
