//! Records the faults, figures and violations of a scripted drill for its report. Drills with a plan of faults use
//! `inject` instead.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use super::oracle::Database;
use super::report::{DrillFigure, DrillReport, Injected};
use super::run::DrillParameters;
use super::speed::MissedLimit;
use super::waiting::PATIENCE;

pub(super) struct Recorder<'a> {
    parameters: &'a DrillParameters<'a>,
    database: Database,
    began: Instant,
    recorded: RefCell<DrillReport>,
}

impl<'a> Recorder<'a> {
    /// The times of the faults count from this call.
    pub(super) fn start(parameters: &'a DrillParameters<'a>, database: &Database) -> Self {
        Self { parameters, database: database.clone(), began: Instant::now(), recorded: RefCell::default() }
    }

    /// Prints and records a fault. PostgreSQL must be reachable, because the record has the number of verdicts.
    pub(super) async fn fault(&self, what: &str) -> anyhow::Result<()> {
        (self.parameters.say)(what);
        let at_seconds = self.began.elapsed().as_secs_f64();
        let judged = self.database.number("select count(*) from submissions where state = 'judged'").await? as u64;
        self.recorded.borrow_mut().faults.push(Injected { at_seconds, judged, what: what.to_owned() });
        Ok(())
    }

    /// The number of faults so far.
    pub(super) fn faults(&self) -> usize {
        self.recorded.borrow().faults.len()
    }

    pub(super) fn figure(&self, name: &str, value: f64, unit: &'static str) {
        self.recorded.borrow_mut().figures.push(DrillFigure::new(name, value, unit));
    }

    pub(super) fn violation(&self, sentence: String) {
        self.recorded.borrow_mut().violations.push(sentence);
    }

    /// Records a count that must keep its limit on a machine of any speed.
    pub(super) fn at_most(&self, name: &str, count: f64, limit: f64) {
        self.figure(name, count, "");
        if count > limit {
            self.violation(format!("{name}: {count:.1}, more than {limit:.1}"));
        }
    }

    /// Records a figure whose limit depends on the machine's speed.
    pub(super) fn speed_at_most(&self, name: &str, value: f64, limit: f64, unit: &'static str) {
        self.figure(name, value, unit);
        if value > limit {
            let missed = MissedLimit(format!("{name}: {value:.1}, more than {limit:.1}"));
            self.recorded.borrow_mut().missed_limits.push(missed);
        }
    }

    /// When to stop waiting for something that should take at most `limit` seconds.
    pub(super) fn timeout(&self, limit: f64) -> Duration {
        if self.parameters.is_short { PATIENCE } else { Duration::from_secs_f64(limit + 20.0) }
    }

    /// Records how long `check` takes to pass. A missed limit of seconds is one of speed, unless it never passes.
    pub(super) async fn within(&self, what: &str, limit: f64, check: impl AsyncFn() -> anyhow::Result<()>) {
        let timeout = self.timeout(limit);
        let began = Instant::now();
        while let Err(error) = check().await {
            if began.elapsed() > timeout {
                return self.violation(format!("{what}: not within {timeout:?}; {error}"));
            }
            tokio::time::sleep(Duration::from_secs_f64(limit / 40.0)).await;
        }
        self.speed_at_most(what, began.elapsed().as_secs_f64(), limit, "s");
    }

    /// Moves the records to the front of the report's lists.
    pub(super) fn add_to(&self, report: &mut DrillReport) {
        let recorded = self.recorded.take();
        report.faults.splice(..0, recorded.faults);
        report.figures.splice(..0, recorded.figures);
        report.violations.splice(..0, recorded.violations);
        report.missed_limits.splice(..0, recorded.missed_limits);
    }
}
