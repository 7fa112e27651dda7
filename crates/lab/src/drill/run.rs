//! Runs one drill: environment, load, faults, and the oracle's check.

use std::cell::Cell;
use std::path::Path;
use std::pin::Pin;
use std::time::SystemTime;

use futures_util::future::try_join;
use judge_relay_fake_controller::{CallbackOutcome, CreateAnswer, Journal};
use judge_relay_store::Pool;

use super::bounds;
use super::catalogue::Size;
use super::client::{self, Client, Heard};
use super::environment::DrillEnvironment;
use super::fault::{Measured, Plan};
use super::feed_reader::FeedReader;
use super::inject::Injector;
use super::meter::Meter;
use super::oracle::Findings;
use super::report::{DrillFigure, DrillReport};
use super::trace::Replayed;
use super::watch::Watcher;
use crate::sql::totals;

/// Different submissions; a long run sends each again with another key.
const TEMPLATES_MAX: usize = 10_000;

/// The parameters of a drill run.
pub(super) struct DrillParameters<'a> {
    pub(super) size: Size,
    pub(super) seed: u64,
    pub(super) logs: &'a Path,
    pub(super) say: &'a dyn Fn(&str),
    pub(super) variant: Option<&'a str>,
    pub(super) is_short: bool,
}

/// Runs a plan, preceded by a run without faults if the plan requests one.
pub(super) async fn run(plan: &Plan, parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let calm = match plan.compares {
        true => {
            (parameters.say)("first without faults");
            let logs = parameters.logs.join("without-faults");
            std::fs::create_dir_all(&logs)?;
            let parameters = DrillParameters { logs: &logs, ..*parameters };
            Some(once(&plan.without_faults(), &parameters).await?)
        }
        false => None,
    };
    if calm.is_some() {
        (parameters.say)("and now with faults");
    }
    let mut report = once(plan, parameters).await?;
    if let Some(calm) = calm {
        report.seconds_without_faults = Some(calm.seconds);
        let figure = |figure: DrillFigure| DrillFigure { name: format!("without faults: {}", figure.name), ..figure };
        report.figures.extend(calm.figures.into_iter().map(figure));
        report.violations.extend(calm.violations.into_iter().map(|text| format!("without faults: {text}")));
    }
    Ok(report)
}

async fn once(plan: &Plan, parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let DrillParameters { size, seed, say, .. } = *parameters;
    let templates = client::submissions(size.count.min(TEMPLATES_MAX), seed);
    let environment = DrillEnvironment::start(plan, parameters).await?;
    let client = Client::new(environment.replicas.urls());
    let feed = FeedReader::new(&environment.replicas.urls());
    let watcher = Watcher::new(&environment, parameters)?;
    let injector = Injector::new((&environment, plan), (&client, watcher.pool()), watcher.subscribe(), say);
    let (began, is_over) = (SystemTime::now(), Cell::new(false));
    let goes_on = || plan.submits_to_the_end && !is_over.get();
    let load = client.submit_all(&templates, parameters, goes_on);
    let faults = async {
        injector.run().await?;
        is_over.set(true);
        Ok(())
    };
    let meter = Meter::new(&environment);
    let work: Pin<Box<dyn Future<Output = _>>> = match plan.measured {
        Measured::Nothing => Box::pin(try_join(load, faults)),
        Measured::Growth | Measured::Backlog => Box::pin(meter.beside(try_join(load, faults))),
    };
    let standstill = match watcher.during(feed.during(work)).await {
        Ok(Ok((count, ()))) => watcher.until_settled(count as u64).await,
        Ok(Err(standstill)) => Some(standstill),
        Err(error) => Some(format!("the drill broke off: {error:#}")),
    };
    let (faults, last_fault) = injector.done();
    let mut report = DrillReport { faults, ..watcher.report(plan, &client, began, last_fault).await? };
    report.violations.splice(..0, standstill.into_iter().chain(injector.wrong()));
    report.violations.extend(feed.violations(environment.database.url()).await?);
    if plan.measured != Measured::Nothing {
        note_pace(&mut report, &client.heard(), watcher.pool()).await?;
    }
    match plan.measured {
        Measured::Nothing => {}
        Measured::Growth => bounds::growth(&meter.samples(), size.replicas, &mut report),
        Measured::Backlog => {
            let after = report.faults.first().map_or(0.0, |fault| fault.at_seconds);
            bounds::backlog(&meter.samples(), after, size.replicas, &mut report);
        }
    }
    Ok(report)
}

/// The counts of what was found.
pub(super) fn summary(began: SystemTime, last_fault: Option<SystemTime>, findings: &Findings) -> DrillReport {
    let since = |instant: SystemTime| {
        let last = findings.last_verdict?;
        Some(last.duration_since(instant).unwrap_or_default().as_secs_f64())
    };
    DrillReport {
        submissions: findings.submissions,
        judged: findings.judged,
        generations: findings.generations,
        parked: findings.parked,
        lost: findings.lost,
        doubled: findings.doubled,
        events_gone: findings.events_gone,
        seconds: since(began).unwrap_or_default(),
        recovery_seconds: last_fault.and_then(since),
        ..DrillReport::default()
    }
}

/// Records throughput and latency.
async fn note_pace(report: &mut DrillReport, heard: &Heard, pool: &Pool) -> anyhow::Result<()> {
    let mut waits = heard.waits_ms.clone();
    waits.sort_by(f32::total_cmp);
    let rank = |share: f64| waits.get((share * waits.len() as f64) as usize).copied().map(f64::from);
    let totals = totals::read(pool).await?;
    let pace = report.judged as f64 / report.seconds.max(f64::EPSILON);
    report.figures.push(DrillFigure::new("verdicts in a second", pace, ""));
    let waits = [
        ("submit to 202, p50", rank(0.5)),
        ("submit to 202, p99", rank(0.99)),
        ("commit to verdict, p50", totals.to_verdict_p50_ms),
        ("commit to verdict, p99", totals.to_verdict_p99_ms),
    ];
    let figure = |(name, value): (&str, Option<f64>)| Some(DrillFigure::new(name, value?, "ms"));
    report.figures.extend(waits.into_iter().filter_map(figure));
    Ok(())
}

/// Steps that the protocol does not allow are as bad as a wrong end.
pub(super) fn note_replay(report: &mut DrillReport, replayed: Replayed) {
    report.figures.push(DrillFigure::new(
        "submissions whose every step the model allows",
        replayed.submissions as f64,
        "",
    ));
    report.figures.push(DrillFigure::new("steps replayed", replayed.steps as f64, ""));
    report.violations.extend(replayed.violations);
}

/// A deadlock costs a second, and nothing else; so it is shown, and no violation.
pub(super) fn note_deadlocks(report: &mut DrillReport, deadlocks: usize) {
    if deadlocks > 0 {
        report.figures.push(DrillFigure::new("deadlocks in PostgreSQL", deadlocks as f64, ""));
    }
}

/// What client and controller have seen.
pub(super) fn note(report: &mut DrillReport, plan: &Plan, heard: &Heard, journal: &Journal) {
    report.duplicates_of_judging = journal.counters.created.saturating_sub(report.generations);
    let unheard = journal.jobs().filter(|job| job.answer == CreateAnswer::Nothing).count();
    let broken = journal.callbacks().filter(|record| record.outcome == CallbackOutcome::Broken).count();
    let refused: Vec<_> = journal
        .callbacks()
        .filter(|record| matches!(record.outcome, CallbackOutcome::Refused { .. } | CallbackOutcome::TimedOut))
        .collect();
    let mut figure = |name: &str, value: f64| {
        if value > 0.0 {
            report.figures.push(DrillFigure::new(name, value, ""));
        }
    };
    figure("submissions sent again because of no answer", heard.unanswered as f64);
    figure("submissions sent again because of a 503", heard.asked_to_retry as f64);
    figure("answers of the controller that the service did not get", unheard as f64);
    figure("callbacks on connections that broke", broken as f64);
    figure("callbacks refused or not answered in time", refused.len() as f64);
    figure("published events that Redis has forgotten", report.events_gone as f64);
    if plan.callbacks_stay_answered {
        let sentence = |record: &&judge_relay_fake_controller::CallbackRecord| {
            format!("a callback of job {} was not taken: {:?}", record.job, record.outcome)
        };
        report.violations.extend(refused.iter().map(sentence));
    }
}
