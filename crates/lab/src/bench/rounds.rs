//! Alternates rounds of the service and its baseline, so that noise affects both alike, and records the cost of each.

use std::time::Instant;

use super::environment::BenchEnvironment;
use super::processor_time::ProcessorTime;
use super::report::{Figure, count, print, ratio};
use super::{BenchSettings, ProgressSink, median, percentile};
use crate::sql::baseline::{self, Written};

/// What one round of one side took.
#[derive(Clone, Copy, Debug)]
pub(super) struct Effort {
    pub(super) seconds: f64,
    pub(super) processor: ProcessorTime,
    pub(super) written: Written,
}

impl Effort {
    /// Only the time is known.
    pub(super) fn of(seconds: f64) -> Effort {
        Effort { seconds, processor: ProcessorTime::default(), written: Written { wal_bytes: 0, transactions: 0 } }
    }
}

/// Measures resource use while `work` runs; `work` returns the seconds that count. `prepare` runs first, while the
/// service is suspended.
pub(super) async fn observed<T>(
    here: &BenchEnvironment,
    prepare: impl Future<Output = anyhow::Result<T>>,
    work: impl AsyncFnOnce(T) -> anyhow::Result<f64>,
) -> anyhow::Result<Effort> {
    let prepared = async {
        let prepared = prepare.await?;
        baseline::vacuum(&here.pool).await?;
        anyhow::Ok((prepared, here.processor_time()?, baseline::written(&here.pool).await?))
    };
    let (prepared, processor, written) = here.while_frozen(prepared).await?;
    let seconds = work(prepared).await?;
    let used = here.processor_time()? - processor;
    let now = baseline::written(&here.pool).await?;
    let written =
        Written { wal_bytes: now.wal_bytes - written.wal_bytes, transactions: now.transactions - written.transactions };
    Ok(Effort { seconds, processor: used, written })
}

/// For rounds that need nothing prepared.
pub(super) async fn nothing() -> anyhow::Result<()> {
    Ok(())
}

/// Seconds that `work` takes.
pub(super) async fn timed(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<f64> {
    let began = Instant::now();
    work.await?;
    Ok(began.elapsed().as_secs_f64())
}

/// All rounds of both sides.
pub(super) struct Rounds {
    /// In ids.
    part: &'static str,
    /// For people: what is counted per second.
    what: &'static str,
    /// Items of each round, on each side.
    items: usize,
    pub(super) service: Vec<Effort>,
    pub(super) baseline: Vec<Effort>,
}

impl Rounds {
    /// Runs both sides alternately, passing each the round's number, from 0.
    pub(super) async fn run(
        (part, what, items): (&'static str, &'static str, usize),
        options: &BenchSettings,
        progress: ProgressSink<'_>,
        mut service: impl AsyncFnMut(usize) -> anyhow::Result<Effort>,
        mut baseline: impl AsyncFnMut(usize) -> anyhow::Result<Effort>,
    ) -> anyhow::Result<Rounds> {
        let mut rounds = Rounds { part, what, items, service: Vec::new(), baseline: Vec::new() };
        for round in 0..options.rounds {
            let (ours, plain) = (service(round).await?, baseline(round).await?);
            let (rate, baseline_rate) = (rounds.rate(&ours), rounds.rate(&plain));
            progress(&format!("{what}, round {}: {}/s, floor {}", round + 1, print(rate), print(baseline_rate)));
            rounds.service.push(ours);
            rounds.baseline.push(plain);
        }
        Ok(rounds)
    }

    fn rate(&self, effort: &Effort) -> f64 {
        ratio(self.items as f64, effort.seconds)
    }

    /// The speed alone.
    pub(super) fn speed(&self) -> Figure {
        let rates = |efforts: &[Effort]| efforts.iter().map(|effort| self.rate(effort)).collect::<Vec<_>>();
        let (id, name) = (format!("{}/per_second", self.part), format!("{}/s", self.what));
        Figure::in_rounds(&id, &name, rates(&self.service), rates(&self.baseline))
    }

    /// The parts of the processor time that a larger installation is planned by.
    pub(super) fn shares(&self) -> [Figure; 2] {
        let each = |pick: fn(&Effort) -> f64| {
            median(&self.service.iter().map(pick).collect::<Vec<_>>()) / self.items.max(1) as f64
        };
        let figure = |who: &str, name: &str, value| Figure::alone(&format!("{}/{who}_ms", self.part), name, value);
        [
            figure("service", "  the service's processor ms each", each(|effort| effort.processor.service)),
            figure("redis", "  Redis' processor ms each", each(|effort| effort.processor.redis)),
        ]
    }

    /// The speed, and what each item cost.
    pub(super) fn figures(&self) -> Vec<Figure> {
        let each = |efforts: &[Effort], pick: fn(&Effort) -> f64| {
            median(&efforts.iter().map(pick).collect::<Vec<_>>()) / self.items.max(1) as f64
        };
        let compared = |id: &str, name: &str, pick: fn(&Effort) -> f64| {
            let (id, name) = (format!("{}/{id}", self.part), format!("  {name} each"));
            Figure::beside(&id, &name, each(&self.service, pick), each(&self.baseline, pick))
        };
        let cpu = |pick: fn(&Effort) -> f64| each(&self.service, pick);
        let parts = format!(
            "the service {}, PostgreSQL {}, Redis {}; beside them the fake controller {}, the bench's clients {}",
            print(cpu(|effort| effort.processor.service)),
            print(cpu(|effort| effort.processor.postgres)),
            print(cpu(|effort| effort.processor.redis)),
            print(cpu(|effort| effort.processor.controller)),
            print(cpu(|effort| effort.processor.bench)),
        );
        let id = format!("{}/processor_ms", self.part);
        vec![
            self.speed(),
            Figure::alone(&id, "  processor ms each", cpu(|effort| effort.processor.ours())).note(parts),
            compared("postgres_ms", "PostgreSQL's processor ms", |effort| effort.processor.postgres),
            compared("wal_bytes", "write-ahead log bytes", |effort| effort.written.wal_bytes as f64),
            compared("transactions", "writing transactions", |effort| effort.written.transactions as f64),
        ]
    }
}

/// A latency figure and its baseline, from the milliseconds per item in each round. A single pause of the machine
/// affects the p99 of one round only.
pub(super) fn latency(id: &str, name: &str, share: f64, ours: &[Vec<f64>], baseline: &[Vec<f64>]) -> Figure {
    let each = |rounds: &[Vec<f64>]| rounds.iter().map(|round| percentile(round, share)).collect::<Vec<_>>();
    Figure::in_rounds(id, name, each(ours), each(baseline))
}

/// How many were measured, for notes.
pub(super) fn count_note(items: usize, what: &str) -> String {
    format!("{} {what}", count(items as f64))
}
