//! Benchmarks the service with private stores and a fake judge, against baselines from the same run. The output
//! calls a baseline `floor`.
//!
//! Only ratios to the baselines are comparable across machines. The tables are verified afterwards, and a bench that
//! lost or duplicated anything fails. The replicas run this same executable.

mod apply;
mod backlog;
mod bloat;
mod callbacks;
mod compare;
mod curve;
mod dashboard;
mod dispatch;
mod end_to_end;
mod environment;
mod idle;
mod idle_latency;
mod import;
mod judger;
mod load;
mod machine;
mod memory;
mod page;
mod picture;
mod plain;
pub(crate) mod processor_time;
mod publish;
mod relay;
mod report;
mod rounds;
mod slots;
mod submit;
mod targets;
mod waits;
mod workloads;

use clap::ValueEnum;
pub use curve::{Axis, Curve, Point};
pub use machine::Machine;
pub use page::renew as renew_page;
pub use report::{BenchReport, Figure, Shown};
use serde::{Deserialize, Serialize};
pub use slots::{Contest, Layout, SlotsWorkload};
pub use targets::{Judgement, target_ids};

use crate::stores::installed_versions;

/// The tenant of the administrator's token.
const TENANT: &str = "default";
/// What one process of the real controller sends at most, to a receiver that answers at once: it sends them one at a time.
const CONTROLLER_CALLBACKS_PER_SECOND: f64 = 425.0;

/// What can be measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum BenchPart {
    /// How fast committed events move from PostgreSQL to their stream.
    Relay,
    /// How fast stream entries become jobs at the judge.
    Dispatch,
    /// How fast callbacks are handled, and their latency at heng-controller's pace.
    Callbacks,
    /// How fast results are applied, without HTTP.
    Apply,
    /// How fast submissions are accepted, individually and in batches.
    Submit,
    /// How fast submissions are accepted while 2,000 long polls are open.
    Waits,
    /// What `publish()` costs compared with a plain insert.
    Publish,
    /// The speed and peak memory use of `submissions import`.
    Import,
    /// How fast submissions get their verdicts under load.
    EndToEnd,
    /// How fast real programs are judged through the service and the judger.
    Judger,
    /// How many slots one judger can keep busy in simulated sandboxes, and what a case or a contest costs the judger.
    Slots,
    /// The latency of a single submission on an idle system.
    IdleLatency,
    /// The resources that an idle replica uses.
    Idle,
    /// The memory use of a replica that has many jobs at the judge.
    Memory,
    /// How fast rows are claimed and results are applied when the tables are full.
    Backlog,
    /// The throughput while a long transaction is open, and the time it takes to recover.
    Bloat,
    /// The latency of dashboard pages when there are many submissions.
    #[value(name = "desk")]
    #[serde(rename = "desk")]
    Dashboard,
}

impl BenchPart {
    /// The default parts, which take a few minutes.
    pub const USUAL: [BenchPart; 3] = [BenchPart::Relay, BenchPart::EndToEnd, BenchPart::IdleLatency];
}

/// How much is measured.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BenchSettings {
    /// Which parts, in this order.
    pub parts: Vec<BenchPart>,
    /// Which curves.
    pub curves: Vec<Axis>,
    /// Events of one round of the relay.
    pub events: usize,
    /// Submissions, or whatever a part counts, of one round.
    pub submissions: usize,
    /// Submissions one after another.
    pub single: usize,
    /// Callbacks at heng-controller's pace.
    pub paced: usize,
    /// Rounds, each with its baseline; their median counts.
    pub rounds: usize,
    /// HTTP clients that submit concurrently.
    pub clients: usize,
    /// Submissions that wait in the full tables, or that a page has behind it.
    pub pending: usize,
    /// Rows of finished submissions in the full tables.
    pub finished: usize,
    /// Jobs at the judge whose memory is measured.
    pub in_flight: usize,
    /// Rows of the imported file.
    pub imported: usize,
    /// Real programs of one round.
    pub programs: usize,
    /// Where they run: `local`, or the URL of a go-judge.
    pub sandbox: String,
    /// The stand-in sandboxes that one judger is to keep busy.
    pub layouts: Vec<Layout>,
    /// What they judge.
    pub workloads: Vec<SlotsWorkload>,
    /// The contest among those workloads.
    pub contest: Contest,
    /// How long a transaction is held open.
    pub held_seconds: u64,
    /// How long an idle replica is watched.
    pub idle_seconds: u64,
}

impl Default for BenchSettings {
    fn default() -> BenchSettings {
        BenchSettings {
            parts: BenchPart::USUAL.to_vec(),
            curves: Vec::new(),
            events: 20_000,
            submissions: 10_000,
            single: 500,
            paced: 4_000,
            rounds: 3,
            clients: 64,
            pending: 1_000_000,
            finished: 10_000_000,
            in_flight: 100_000,
            imported: 1_000_000,
            programs: 100,
            sandbox: "local".to_owned(),
            layouts: Vec::new(),
            workloads: Vec::new(),
            contest: Contest::default(),
            held_seconds: 600,
            idle_seconds: 60,
        }
    }
}

impl BenchSettings {
    /// Submissions of one round at one point of a curve: there are many points.
    fn of_a_point(&self) -> usize {
        self.submissions.div_ceil(4)
    }

    /// The options that differ from another run's, as sentences.
    fn differences(&self, earlier: &BenchSettings) -> Vec<String> {
        let fields = |options: &BenchSettings| match serde_json::to_value(options) {
            Ok(serde_json::Value::Object(fields)) => fields,
            _ => serde_json::Map::new(),
        };
        let then = fields(earlier);
        let mut differences = Vec::new();
        for (name, now) in fields(self).into_iter().filter(|(_, value)| value.is_number()) {
            let then = then.get(&name).cloned().unwrap_or_default();
            if now != then {
                differences.push(format!("{}: {now} now, {then} then", name.replace('_', " ")));
            }
        }
        differences
    }
}

/// Receives progress messages.
pub type ProgressSink<'a> = &'a dyn Fn(&str);

/// Runs the parts one after another, each in an installation of its own. It blocks: call it outside every runtime, from
/// a thread that lives until it returns.
///
/// Errors: PostgreSQL or Redis is not installed here, something stalled, or the counts are not what they must be.
pub fn run(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<BenchReport> {
    actix::System::new().block_on(async {
        let [postgresql, redis] = installed_versions()?;
        let machine = Machine::this(postgresql, redis);
        let mut report = BenchReport { machine, options: options.clone(), figures: Vec::new(), curves: Vec::new() };
        for part in &options.parts {
            let name = part.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned());
            progress(&format!("{name}: starting an installation"));
            report.figures.extend(measure(*part, options, progress).await?);
        }
        end_to_end::add_best(&mut report.figures);
        for axis in &options.curves {
            progress(&format!("curve by {}: starting an installation", axis.label()));
            report.curves.push(curve::measure(*axis, options, progress).await?);
        }
        Ok(report)
    })
}

async fn measure(part: BenchPart, options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    match part {
        BenchPart::Relay => relay::measure(options, progress).await,
        BenchPart::Dispatch => dispatch::measure(options, progress).await,
        BenchPart::Callbacks => callbacks::measure(options, progress).await,
        BenchPart::Apply => apply::measure(options, progress).await,
        BenchPart::Submit => submit::measure(options, progress).await,
        BenchPart::Waits => waits::measure(options, progress).await,
        BenchPart::Publish => publish::measure(options, progress).await,
        BenchPart::Import => import::measure(options, progress).await,
        BenchPart::EndToEnd => end_to_end::measure(options, progress).await,
        BenchPart::Judger => judger::measure(options, progress).await,
        BenchPart::Slots => slots::measure(options, progress).await,
        BenchPart::IdleLatency => idle_latency::measure(options, progress).await,
        BenchPart::Idle => idle::measure(options, progress).await,
        BenchPart::Memory => memory::measure(options, progress).await,
        BenchPart::Backlog => backlog::measure(options, progress).await,
        BenchPart::Bloat => bloat::measure(options, progress).await,
        BenchPart::Dashboard => dashboard::measure(options, progress).await,
    }
}

/// The middle of the measured values; the lower of the two middle ones when their number is even.
fn median(values: &[f64]) -> f64 {
    percentile(values, 0.5)
}

/// The smallest value that is not below this share of all values; zero when there are none.
fn percentile(values: &[f64], share: f64) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let rank = (share * sorted.len() as f64).ceil() as usize;
    sorted.get(rank.saturating_sub(1)).copied().unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_values_that_were_measured() {
        let values: Vec<f64> = (1..=200).rev().map(f64::from).collect();
        assert_eq!(median(&values), 100.0);
        assert_eq!(percentile(&values, 0.99), 198.0);
        assert_eq!(percentile(&values, 1.0), 200.0);
        assert_eq!(percentile(&[7.0], 0.01), 7.0);
        assert_eq!(median(&[]), 0.0);
    }
}
