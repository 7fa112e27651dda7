//! Scaling curves: throughput and latency as one parameter varies. Each size is measured once per round.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use super::backlog::{Tables, claim};
use super::end_to_end::{journey, verify};
use super::environment::{BenchEnvironment, Plan};
use super::load::{Clients, Job};
use super::report::{print, ratio};
use super::{BenchSettings, ProgressSink, median, percentile};
use crate::sql::baseline;

/// Lanes that are there besides the usual ones, used or not.
const LANES: usize = 16;

/// The parameter that varies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Axis {
    /// The number of submissions waiting in PostgreSQL.
    Backlog,
    /// The size of a submission's source code.
    Payload,
    /// The number of rows per claim, script call and transaction.
    Batch,
    /// The number of service replicas, all running on this machine.
    Replicas,
    /// The number of lanes in use.
    Lanes,
    /// The number of cases in a submission and its result.
    Cases,
}

/// One size.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Point {
    /// How much of the axis.
    pub size: f64,
    /// What is counted per second, median of the rounds.
    pub per_second: f64,
    /// The 99th percentile in milliseconds, median of the rounds.
    pub p99_ms: f64,
}

/// All sizes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Curve {
    /// What was changed.
    pub axis: Axis,
    /// The smallest size first.
    pub points: Vec<Point>,
}

impl Axis {
    /// Its name in files and marks.
    pub(super) fn word(self) -> &'static str {
        match self {
            Axis::Backlog => "backlog",
            Axis::Payload => "payload",
            Axis::Batch => "batch",
            Axis::Replicas => "replicas",
            Axis::Lanes => "lanes",
            Axis::Cases => "cases",
        }
    }

    /// What the size is.
    pub(super) fn label(self) -> &'static str {
        match self {
            Axis::Backlog => "submissions that wait",
            Axis::Payload => "bytes of a source",
            Axis::Batch => "rows per claim and transaction (JUDGE_RELAY_BATCH)",
            Axis::Replicas => "replicas on one machine",
            Axis::Lanes => "lanes in use",
            Axis::Cases => "cases per result",
        }
    }

    /// The labels of the throughput and the latency.
    pub(super) fn measures(self) -> [&'static str; 2] {
        match self {
            Axis::Backlog => ["claims per second", "p99 of a claim of 200 with its mark, ms"],
            _ => ["verdicts per second", "p99 submit to verdict under load, ms"],
        }
    }

    fn sizes(self, options: &BenchSettings) -> Vec<usize> {
        match self {
            Axis::Backlog => [1_000, 100, 10, 1].map(|part| options.pending / part).to_vec(),
            // With what is around it a source of 96,000 bytes is just under the controller's limit.
            Axis::Payload => vec![1_000, 3_000, 10_000, 30_000, 96_000],
            Axis::Batch => vec![1, 10, 50, 200, 500],
            Axis::Replicas => vec![1, 2, 3, 4],
            Axis::Lanes => vec![1, 2, 4, 8, LANES],
            Axis::Cases => vec![1, 10, 100, 1_000],
        }
    }

    /// Replicas, their variables, and the job of a size.
    fn setting(self, size: usize) -> (usize, Vec<(&'static str, String)>, Job) {
        let usual = Job::default();
        match self {
            Axis::Payload => (1, Vec::new(), Job::of(size, 2)),
            Axis::Cases => (1, Vec::new(), Job::of(1_500, size)),
            Axis::Batch => (1, vec![("JUDGE_RELAY_BATCH", size.to_string())], usual),
            Axis::Replicas => (size, Vec::new(), usual),
            Axis::Lanes => {
                let lanes = (1..=size).map(|number| format!("bench-{number}")).collect();
                (1, Vec::new(), Job { lanes, ..usual })
            }
            Axis::Backlog => (0, Vec::new(), usual),
        }
    }
}

impl Curve {
    /// The points as a small table.
    pub(super) fn table(&self) -> String {
        let [rate, wait] = self.axis.measures();
        let mut text = format!("{}: {rate}; {wait}\n", self.axis.label());
        for point in &self.points {
            text.push_str(&format!(
                "{:>12}  {:>10}  {:>8}\n",
                print(point.size),
                print(point.per_second),
                print(point.p99_ms)
            ));
        }
        text
    }
}

/// Throughput and 99th percentile latency (ms) of one round.
type Measured = (f64, f64);

/// Measures every size.
pub(super) async fn measure(axis: Axis, options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Curve> {
    let sizes = axis.sizes(options);
    let measured = match axis {
        Axis::Backlog => beside_backlogs(&sizes, options, progress).await?,
        _ => journeys(axis, &sizes, options, progress).await?,
    };
    let point = |(size, rounds): (&usize, Vec<Measured>)| {
        let of = |pick: fn(&Measured) -> f64| median(&rounds.iter().map(pick).collect::<Vec<_>>());
        Point { size: *size as f64, per_second: of(|round| round.0), p99_ms: of(|round| round.1) }
    };
    Ok(Curve { axis, points: sizes.iter().zip(measured).map(point).collect() })
}

/// Replicas are started again for each size on the same stores, so that all sizes meet the same tables.
async fn journeys(
    axis: Axis,
    sizes: &[usize],
    options: &BenchSettings,
    progress: ProgressSink<'_>,
) -> anyhow::Result<Vec<Vec<Measured>>> {
    let mut here = BenchEnvironment::without_service(Plan::of(options)).await?;
    baseline::add_lanes(&here.pool, i32::try_from(LANES)?).await?;
    let (each, mut submitted) = (options.of_a_point(), 0);
    let mut measured = vec![Vec::new(); sizes.len()];
    for round in 1..=options.rounds {
        for (size, measured) in sizes.iter().zip(&mut measured) {
            let (replicas, variables, job) = axis.setting(*size);
            here.serve(replicas, &variables).await?;
            let clients = Clients::new(&here.urls, options.clients, job);
            // The first ones open every connection.
            for count in [options.clients.min(each), each] {
                let judged = journey(&here, &clients, submitted, count, options.clients).await?;
                submitted += count;
                if count == each && measured.len() < round {
                    measured.push((ratio(judged.judged as f64, judged.seconds), judged.p99_ms));
                }
            }
        }
        progress(&format!("{}, round {round}: {} submissions were judged", axis.word(), submitted));
    }
    here.end_service().await?;
    verify(&here, submitted).await?;
    Ok(measured)
}

/// The tables can only grow, so here the rounds of a size follow each other.
async fn beside_backlogs(
    sizes: &[usize],
    options: &BenchSettings,
    progress: ProgressSink<'_>,
) -> anyhow::Result<Vec<Vec<Measured>>> {
    let mut tables = Tables::start(options).await?;
    let mut measured = Vec::new();
    for size in sizes {
        tables.fill(*size, 0, progress).await?;
        let mut rounds = Vec::new();
        for _ in 0..options.rounds {
            tables.more(options.of_a_point()).await?;
            let taken = claim(&tables.full, options.of_a_point()).await?;
            let seconds = taken.iter().sum::<f64>() / 1000.0;
            rounds.push((ratio(options.of_a_point() as f64, seconds), percentile(&taken, 0.99)));
        }
        progress(&format!("backlog: measured beside {size} submissions"));
        measured.push(rounds);
    }
    Ok(measured)
}
