//! `bench`: options and output. The measurements are in `judge_relay_lab::bench`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Context;
use clap::{Args, ValueEnum};
use judge_relay_base::telemetry::logging;
use judge_relay_cli::output::fail;
use judge_relay_cli::{err, out};
use judge_relay_lab::bench::{
    self, Axis, BenchPart, BenchReport, BenchSettings, Contest, Judgement, Layout, Shown, SlotsWorkload,
};
use serde::Serialize;

/// The default log filter. The bench prints its progress itself, and the replicas write separate logs.
const LOG: &str = "error";

/// The end of `--help`: the baseline of each part.
pub const HELP: &str = "\
PostgreSQL and Redis must be installed. Each part starts its own stores, fake judge and replicas. The fake judge \
handles 32 callbacks concurrently and takes no time to judge, so `end-to-end` measures the speed of this service \
rather than a judge.

Each result has a baseline, shown as `floor` in the output. The baseline does the same work in the simplest fast \
way, and the two are measured in alternating rounds.

The baselines are:
  relay         A single loop that claims, appends and marks 200 events at a time.
  dispatch      An HTTP client that signs and posts jobs without using any store.
  callbacks     Plain SQL with the same effects (100 rows per statement, 4 connections), compared with 400
                concurrent callbacks. At heng-controller's pace, it writes one row per statement.
  apply         Plain SQL with the same effects (200 rows per statement, 1 connection).
  submit        An HTTP server that inserts one row per request without checking anything. For batches, it uses
                100 rows per statement and 4 connections.
  waits         The service itself, without any open long polls.
  publish       An insert into a table that has only a primary key (one row per transaction, 4 connections).
  import        Inserts into a copy of the submissions table and its indexes (1,000 rows per statement, one round).
  end-to-end    Plain SQL that stores submissions and their verdicts (100 rows per statement, 4 connections).
  idle-latency  The same SQL, with one row per statement.
  judger        For cases per second and for a run, the same sandbox called directly. For the time to a verdict,
                the program compiled and run without a sandbox, one case after another. For a small job, the CPU
                time of the program alone.
  slots         For short cases, 8 slots instead of 256. For long cases, 256 slots. For a contest, tiny files.
                The sandboxes are simulated and don't run any programs.
  backlog       The service's own statements, run on empty tables.
  bloat         The same load for the same length of time, without the open transaction.
`idle`, `memory` and `desk` (dashboard latency) don't have a baseline.

Examples:
  judge-relay bench                                       the default parts, which take a few minutes
  judge-relay bench submit callbacks --rounds 5 --targets
  judge-relay bench --all --json > before.json            measure everything, then compare another build:
  judge-relay bench --all --compare before.json
  judge-relay bench backlog --pending 20000 --finished 200000
  judge-relay bench --all --curves --page measured.md

For meaningful results, use a release build on an otherwise idle machine.

Exit codes: 0 on success, 1 if something was lost, duplicated or stalled, or if a file can't be used.";

/// What is measured, and how much of it.
#[derive(Args)]
pub struct Arguments {
    /// The parts to measure [default: relay, end-to-end and idle-latency].
    #[arg(value_enum)]
    parts: Vec<BenchPart>,
    /// Measure every part. With the default sizes, allow an hour and 10 GB of disk space.
    #[arg(long, conflicts_with = "parts")]
    all: bool,
    /// Measure how throughput and latency scale. This measures all curves unless you name some, as in
    /// --curves=payload,lanes. Nothing else is measured unless you also list parts.
    #[arg(long, value_enum, value_name = "CURVE", num_args = 0.., require_equals = true, value_delimiter = ',')]
    curves: Option<Vec<Axis>>,
    /// The number of events or submissions per round [default: 20000 events, 10000 submissions, 1000000 imported rows].
    /// Sequential measurements are limited to 500, `judger` to 100 and `slots` to 32 per sandbox.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    count: Option<u32>,
    /// The number of rounds. Each round also measures the baseline, and the report shows the medians.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100))]
    rounds: u32,
    /// The number of concurrent HTTP clients.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    clients: u32,
    /// For `backlog`, the number of pending submissions.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1_000..=100_000_000))]
    pending: u32,
    /// For `backlog`, the number of rows that belong to finished submissions. Each submission has seven.
    #[arg(long, value_name = "ROWS", default_value_t = 10_000_000, value_parser = clap::value_parser!(u32).range(0..=1_000_000_000))]
    finished: u32,
    /// For `memory`, the number of jobs at the judge.
    #[arg(long, value_name = "JOBS", default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    in_flight: u32,
    /// For `bloat`, how long to hold the transaction open.
    #[arg(long, value_name = "SECONDS", default_value_t = 600, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    held: u32,
    /// For `idle`, how long to watch the replica.
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    watched: u32,
    /// For `judger`, the sandbox to use: either `local` or the URL of a go-judge server.
    #[arg(long, value_name = "local|URL", default_value = "local")]
    judge: String,
    /// For `slots`, the sandboxes to use for long cases, written as the number of sandboxes times the slots in each.
    #[arg(long, value_name = "NxSLOTS", value_delimiter = ',', default_value = "250x8,1000x2,32x64")]
    sandboxes: Vec<Layout>,
    /// For `slots`, the workloads that the sandboxes judge.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "short-cases,long-cases,contest")]
    workloads: Vec<SlotsWorkload>,
    /// For `slots`, the sandboxes to use for the contest.
    #[arg(long, value_name = "NxSLOTS", default_value_t = Contest::default().layout)]
    contest_sandboxes: Layout,
    /// For `slots`, the number of submissions per second in the contest.
    #[arg(long, value_name = "N", default_value_t = Contest::default().rate)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1_000))]
    contest_rate: u32,
    /// For `slots`, the speed of the judger's network link during the contest, in Mbit/s.
    #[arg(long, value_name = "N", default_value_t = Contest::default().link_mbit)]
    #[arg(value_parser = clap::value_parser!(u32).range(10..=1_000_000))]
    contest_mbit: u32,
    /// Do only a quarter of the work in each round.
    #[arg(long, conflicts_with = "count")]
    quick: bool,
    /// Show whether each result meets its target for two cores.
    #[arg(long)]
    targets: bool,
    /// Compare the results with the --json output of an earlier run. Each result is taken relative to its own baseline.
    #[arg(long, value_name = "FILE", conflicts_with = "json")]
    compare: Option<PathBuf>,
    /// Print a single JSON object instead of the table.
    #[arg(long)]
    json: bool,
    /// Update the tables and charts in a Markdown page. Each one goes between `<!-- measured: NAME -->` and `<!-- end:
    /// NAME -->`, where NAME is `figures`, `capacity` or the name of a curve.
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
}

impl Arguments {
    fn options(&self) -> BenchSettings {
        let size = |default: usize| match (self.count, self.quick) {
            (Some(count), _) => count as usize,
            (None, true) => default / 4,
            (None, false) => default,
        };
        let parts = match (&self.curves, self.all) {
            (_, true) => BenchPart::value_variants().to_vec(),
            (None, false) if self.parts.is_empty() => BenchPart::USUAL.to_vec(),
            _ => BenchPart::value_variants().iter().copied().filter(|part| self.parts.contains(part)).collect(),
        };
        let curves = match &self.curves {
            Some(named) if named.is_empty() => Axis::value_variants().to_vec(),
            Some(named) => named.clone(),
            None => Vec::new(),
        };
        BenchSettings {
            parts,
            curves,
            events: size(20_000),
            submissions: size(10_000),
            single: size(500).min(500),
            paced: size(4_000).min(4_000),
            rounds: self.rounds as usize,
            clients: self.clients as usize,
            pending: self.pending as usize,
            finished: self.finished as usize,
            in_flight: self.in_flight as usize,
            imported: size(1_000_000),
            programs: size(100).min(100),
            sandbox: self.judge.clone(),
            layouts: self.sandboxes.clone(),
            workloads: self.workloads.clone(),
            contest: Contest { layout: self.contest_sandboxes, rate: self.contest_rate, link_mbit: self.contest_mbit },
            held_seconds: self.held.into(),
            idle_seconds: self.watched.into(),
        }
    }

    fn run(&self, options: &BenchSettings) -> anyhow::Result<(BenchReport, Option<BenchReport>)> {
        // Read the files first, so that a wrong name does not waste an hour of measuring.
        let earlier = self.compare.as_deref().map(read).transpose()?;
        if let Some(page) = &self.page {
            std::fs::read_to_string(page).with_context(|| format!("{} cannot be read", page.display()))?;
        }
        let report = bench::run(options, &progress)?;
        if let Some(page) = &self.page {
            bench::renew_page(page, &report)?;
        }
        Ok((report, earlier))
    }
}

fn read(file: &Path) -> anyhow::Result<BenchReport> {
    let text = std::fs::read(file).with_context(|| format!("{} cannot be read", file.display()))?;
    serde_json::from_slice(&text).with_context(|| format!("{} is not the output of bench --json", file.display()))
}

/// What `--json` prints.
#[derive(Serialize)]
struct Document<'a> {
    #[serde(flatten)]
    report: &'a BenchReport,
    #[serde(skip_serializing_if = "Option::is_none")]
    targets: Option<Vec<Judgement>>,
}

/// Runs the benchmarks and prints the results.
pub fn bench(arguments: &Arguments) -> ExitCode {
    logging::start(LOG);
    match arguments.run(&arguments.options()) {
        Ok((report, _)) if arguments.json => judge_relay_cli::output::print(&Document {
            report: &report,
            targets: arguments.targets.then(|| report.judgements()),
        }),
        Ok((report, earlier)) => {
            print_table(&report.table(&Shown { earlier: earlier.as_ref(), targets: arguments.targets }))
        }
        Err(error) => fail(&format!("{error:#}")),
    }
}

fn progress(line: &str) {
    err!("{line}");
}

fn print_table(table: &str) -> ExitCode {
    out!("{table}");
    ExitCode::SUCCESS
}
