//! Records the faults of a scripted drill for its report. Drills with a plan of faults use `inject` instead.

use std::cell::RefCell;
use std::time::Instant;

use anyhow::Context;

use super::oracle;
use super::report::Injected;
use super::run::Course;

pub(super) struct FaultLog<'a> {
    course: &'a Course<'a>,
    database_url: String,
    began: Instant,
    faults: RefCell<Vec<Injected>>,
}

impl<'a> FaultLog<'a> {
    /// The times of the faults count from this call.
    pub(super) fn start(course: &'a Course<'a>, database_url: &str) -> Self {
        Self { course, database_url: database_url.to_owned(), began: Instant::now(), faults: RefCell::default() }
    }

    /// Prints and records a fault. PostgreSQL must be reachable, because the record has the number of verdicts.
    pub(super) async fn note(&self, what: &str) -> anyhow::Result<()> {
        (self.course.say)(what);
        let at_seconds = self.began.elapsed().as_secs_f64();
        let rows = oracle::ask(&self.database_url, "select count(*) from submissions where state = 'judged'").await?;
        let judged = rows.first().context("the verdicts cannot be counted")?.parse()?;
        self.faults.borrow_mut().push(Injected { at_seconds, judged, what: what.to_owned() });
        Ok(())
    }

    pub(super) fn take(&self) -> Vec<Injected> {
        self.faults.take()
    }
}
