//! Failure drills: real processes and stores, a fake controller, seeded faults, and an oracle that checks every guarantee.
//!
//! The replicas run this same executable. `serve` uses nothing from here.

mod bounds;
mod callbacks;
mod catalogue;
mod cells;
mod client;
mod controller_faults;
mod cutover;
mod environment;
mod failover;
mod fairness;
mod fault;
mod feed_reader;
mod html;
mod http_message;
mod inject;
mod links;
pub(crate) mod load_balancer;
mod meter;
pub mod oracle;
mod overload;
mod own_events;
mod plans;
mod real_programs;
mod recorder;
mod replica_set;
mod report;
mod requirements;
mod restart;
mod run;
mod scenarios;
mod speed;
mod standby;
mod status_reader;
mod stores;
pub mod trace;
mod upgrade;
mod waiting;
mod watch;
mod webhooks;

use std::path::{Path, PathBuf};

use anyhow::Context;
pub use catalogue::{DRILLS, Drill, Size};
use futures_util::future::LocalBoxFuture;
use judge_relay_fake_controller::Random;
pub use real_programs::serve_sandbox;
pub use report::{DrillFigure, DrillReport, DrillRunReport, Injected};
pub use restart::{Recovery, fail_actor};
pub use speed::{MissedLimit, RepeatedRun};
use tempfile::TempDir;
pub use watch::jobs_of;

use self::catalogue::Kind;
use self::run::DrillParameters;

/// Which drills are run, and how.
#[derive(Clone, Debug)]
pub struct DrillSettings {
    /// Run in sequence, each in its own environment.
    pub drills: Vec<&'static Drill>,
    /// The random seed.
    pub seed: u64,
    /// Submissions, instead of each drill's own number.
    pub count: Option<usize>,
    /// Replicas, instead of each drill's own number.
    pub replicas: Option<usize>,
    /// Overrides the duration of the load. Without `count`, the number of submissions scales with it.
    pub seconds: Option<f64>,
    /// Only this variant of a drill that has variants.
    pub variant: Option<String>,
    /// The short form: it has shorter deadlines for jobs and smaller replicas, and no limits of speed.
    pub is_short: bool,
    /// Where reports and logs are kept.
    pub directory: Option<PathBuf>,
}

/// Runs the drills; must be called inside an actix system. `say` receives progress messages and the drill's name.
///
/// # Errors
/// Software is missing, or a report cannot be written. A drill that breaks off has failed, and the next one follows.
pub fn run<'a>(
    options: &'a DrillSettings,
    say: &'a dyn Fn(&str, &str),
) -> LocalBoxFuture<'a, anyhow::Result<DrillRunReport>> {
    // Boxed, or the caller's crate would compile all drills, with full optimisation.
    Box::pin(run_and_report(options, say))
}

async fn run_and_report(options: &DrillSettings, say: &dyn Fn(&str, &str)) -> anyhow::Result<DrillRunReport> {
    requirements::check(&options.drills)?;
    let mut left_out = Vec::new();
    for drill in &options.drills {
        if let Some(why) = drill.lacks() {
            say(drill.name, &format!("will not run: {why}"));
            left_out.push(format!("{}: {why}", drill.name));
        }
    }
    let mut drills = Vec::new();
    for drill in options.drills.iter().filter(|drill| drill.lacks().is_none()) {
        drills.push(one(drill, options, say).await?);
    }
    let report = DrillRunReport::of(drills, left_out);
    if let Some(directory) = &options.directory {
        write(directory, "drills.json", &(serde_json::to_string_pretty(&report)? + "\n"))?;
        write(directory, "drills.html", &html::page(&report))?;
    }
    Ok(report)
}

async fn one(drill: &'static Drill, options: &DrillSettings, say: &dyn Fn(&str, &str)) -> anyhow::Result<DrillReport> {
    let size = drill.size.with_overrides(options.count, options.replicas, options.seconds);
    let say = |text: &str| say(drill.name, text);
    say(&format!("{}, {} replicas, seed {}: {}", drill.load(&size), size.replicas, options.seed, drill.what));
    let logs = Logs::open(options.directory.as_deref(), drill.name)?;
    let parameters = DrillParameters {
        size,
        seed: options.seed,
        logs: logs.path(),
        say: &say,
        variant: options.variant.as_deref(),
        is_short: options.is_short,
    };
    let mut report = speed::measure(&parameters, async |parameters| run_kind(drill.kind, parameters).await).await;
    report.ok = report.violations.is_empty();
    (report.drill, report.boundary, report.what) = (drill.name, drill.boundary, drill.what);
    (report.seed, report.replicas) = (options.seed, size.replicas);
    report.logs = logs.keep(report.ok);
    say(&report.violations.first().map_or_else(|| "clean".to_owned(), |first| format!("FAILED: {first}")));
    Ok(report)
}

fn run_kind<'a>(kind: Kind, parameters: &'a DrillParameters<'a>) -> LocalBoxFuture<'a, anyhow::Result<DrillReport>> {
    match kind {
        Kind::Faults(plan) => {
            Box::pin(
                async move { run::run(&plan(&parameters.size, &mut Random::new(parameters.seed)), parameters).await },
            )
        }
        Kind::Fairness => Box::pin(fairness::run(parameters)),
        Kind::Webhooks => Box::pin(webhooks::run(parameters)),
        Kind::Cutover => Box::pin(cutover::run(parameters)),
        Kind::RealPrograms => Box::pin(real_programs::run(parameters)),
        Kind::Standby => Box::pin(standby::run(parameters)),
        Kind::Links => Box::pin(links::run(parameters)),
        Kind::Stores => Box::pin(stores::run(parameters)),
        Kind::Overload => Box::pin(overload::run(parameters)),
        Kind::OwnEvents => Box::pin(own_events::run(parameters)),
        Kind::Scenarios(variants) => Box::pin(scenarios::run(variants, parameters)),
        Kind::Failover(store) => Box::pin(failover::run(store, parameters)),
        Kind::Restart => Box::pin(restart::run(parameters)),
    }
}

fn write(directory: &Path, name: &str, text: &str) -> anyhow::Result<()> {
    let path = directory.join(name);
    std::fs::write(&path, text).with_context(|| format!("{} cannot be written", path.display()))
}

/// Where a drill's replicas write their logs.
enum Logs {
    /// Beside the report.
    Kept(PathBuf),
    /// In a temporary directory, kept only if the drill fails.
    Passing(TempDir),
}

impl Logs {
    fn open(directory: Option<&Path>, drill: &str) -> anyhow::Result<Logs> {
        let Some(directory) = directory else {
            return Ok(Logs::Passing(tempfile::Builder::new().prefix("judge-relay-drill-").tempdir()?));
        };
        let path = directory.join(format!("{drill}-logs"));
        std::fs::create_dir_all(&path).with_context(|| format!("{} cannot be made", path.display()))?;
        Ok(Logs::Kept(path))
    }

    fn path(&self) -> &Path {
        match self {
            Logs::Kept(path) => path,
            Logs::Passing(directory) => directory.path(),
        }
    }

    fn keep(self, is_clean: bool) -> Option<String> {
        let path = match self {
            Logs::Kept(path) => path,
            Logs::Passing(_) if is_clean => return None,
            Logs::Passing(directory) => directory.keep(),
        };
        Some(path.display().to_string())
    }
}
