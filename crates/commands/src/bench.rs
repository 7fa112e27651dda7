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
PostgreSQL and Redis must be installed. Each part starts its own stores, fake judge and replicas.
The fake judge takes 32 callbacks at once and judges in no time: end to end is the speed of this service, not of a judge.

Each figure has a baseline (`floor` in the output): the same work done in the simplest fast way, in alternating rounds:
  relay         claim, append and mark 200 events at a time in one loop
  dispatch      an HTTP client that signs and posts, without any store
  callbacks     the same effects by plain SQL, 100 rows a statement, 4 connections, beside 400 callbacks at a time; at heng-controller's
                pace one row a statement
  apply         the same effects by plain SQL, 200 rows a statement, 1 connection
  submit        an HTTP server that inserts a row a request and checks nothing; batches: 100 rows a statement, 4 connections
  waits         the service itself without open waits
  publish       an insert into a table with only a primary key; one row per transaction, 4 connections
  import        inserts into a copy of the table submissions with its indexes, 1,000 rows a statement; one round
  end-to-end    plain SQL that stores submissions and their verdicts, 100 rows a statement, 4 connections
  idle-latency  the same SQL, a row a statement
  judger        cases/s and a run: the same sandbox called directly; the time to a verdict: the program compiled and run
                without a sandbox, one case after the other; a small job: the CPU time of its program alone.
  slots         short cases: 8 slots instead of 256; long cases: 256 slots; a contest: tiny files.
                The sandboxes are stand-ins that run no programs.
  backlog       the service's own statements in empty tables
  bloat         the same load for as long without the transaction
`idle`, `memory` and `desk` (dashboard latency) have no baseline.

Examples:
  judge-relay bench                                       the default parts, a few minutes
  judge-relay bench submit callbacks --rounds 5 --targets
  judge-relay bench --all --json > before.json            everything; then, with another build:
  judge-relay bench --all --compare before.json
  judge-relay bench backlog --pending 20000 --finished 200000
  judge-relay bench --all --curves --page measured.md

For meaningful figures, use a release build on an otherwise idle machine.
Exit codes: 0 measured, 1 something was lost, duplicated or stalled, or a file cannot be used.";

/// What is measured, and how much of it.
#[derive(Args)]
pub struct Arguments {
    /// What to measure [default: relay, end-to-end and idle-latency].
    #[arg(value_enum)]
    parts: Vec<BenchPart>,
    /// Measure every part. With the default sizes, allow an hour and 10 GB of disk.
    #[arg(long, conflicts_with = "parts")]
    all: bool,
    /// Measure how throughput and latency scale: all curves, or those named (--curves=payload,lanes). Nothing else is
    /// measured unless parts are given.
    #[arg(long, value_enum, value_name = "CURVE", num_args = 0.., require_equals = true, value_delimiter = ',')]
    curves: Option<Vec<Axis>>,
    /// Events or submissions per round [default: 20000 events, 10000 submissions, 1000000 imported rows]. Sequential measurements send at most 500, `judger` 100, and `slots` 32 for each sandbox.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    count: Option<u32>,
    /// Number of rounds, each with its baseline. The medians are reported.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100))]
    rounds: u32,
    /// Number of concurrent HTTP clients.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    clients: u32,
    /// backlog: pending submissions.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1_000..=100_000_000))]
    pending: u32,
    /// backlog: rows of finished submissions, seven per submission.
    #[arg(long, value_name = "ROWS", default_value_t = 10_000_000, value_parser = clap::value_parser!(u32).range(0..=1_000_000_000))]
    finished: u32,
    /// memory: jobs at the judge.
    #[arg(long, value_name = "JOBS", default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    in_flight: u32,
    /// bloat: how long the transaction is held open.
    #[arg(long, value_name = "SECONDS", default_value_t = 600, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    held: u32,
    /// idle: how long the replica is watched.
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    watched: u32,
    /// judger: `local` for the local sandbox, or the URL of a go-judge.
    #[arg(long, value_name = "local|URL", default_value = "local")]
    judge: String,
    /// slots: the sandboxes for long cases, as their number times the slots of each.
    #[arg(long, value_name = "NxSLOTS", value_delimiter = ',', default_value = "250x8,1000x2,32x64")]
    sandboxes: Vec<Layout>,
    /// slots: what the sandboxes judge.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "short-cases,long-cases,contest")]
    workloads: Vec<SlotsWorkload>,
    /// slots: the sandboxes for the contest.
    #[arg(long, value_name = "NxSLOTS", default_value_t = Contest::default().layout)]
    contest_sandboxes: Layout,
    /// slots: the contest's submissions in each second.
    #[arg(long, value_name = "N", default_value_t = Contest::default().rate)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1_000))]
    contest_rate: u32,
    /// slots: the speed of the judger's network link in the contest, in Mbit/s.
    #[arg(long, value_name = "N", default_value_t = Contest::default().link_mbit)]
    #[arg(value_parser = clap::value_parser!(u32).range(10..=1_000_000))]
    contest_mbit: u32,
    /// A quarter of the work of each round.
    #[arg(long, conflicts_with = "count")]
    quick: bool,
    /// Show whether each figure meets its target for two cores.
    #[arg(long)]
    targets: bool,
    /// Compare with the --json output of an earlier run. Each figure is taken relative to its own baseline.
    #[arg(long, value_name = "FILE", conflicts_with = "json")]
    compare: Option<PathBuf>,
    /// Print one JSON object instead of the table.
    #[arg(long)]
    json: bool,
    /// Update the tables and charts of a Markdown page. Each goes between `<!-- measured: NAME -->` and `<!-- end: NAME -->`,
    /// where NAME is `figures`, `capacity` or a curve.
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
