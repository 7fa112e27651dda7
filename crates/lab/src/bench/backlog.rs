//! Measures the claim and apply statements in tables with a long history and a large backlog, against empty tables on
//! the same server. Neither the service nor Redis takes part.

use std::collections::HashSet;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use judge_relay_protocol::Destination;
use judge_relay_protocol::flow::Admission;
use judge_relay_store::Pool;
use judge_relay_store::db::migrations;
use judge_relay_store::delivery::outbox::{self, Claim, Lines, Published};
use uuid::Uuid;

use super::apply::{self, by_service};
use super::callbacks::at_controller;
use super::environment::{BenchEnvironment, Plan, pool, wrong_counts};
use super::report::Figure;
use super::rounds::{Effort, Rounds, timed};
use super::{BenchSettings, ProgressSink, TENANT};
use crate::sql::baseline::{self, ROWS_OF_FINISHED, SeedStage};

/// The tenant whose submissions fill the tables.
const CROWD: &str = "crowd";
const LANE: &str = "judge:default";
/// Rows of one claim: the service's own default.
const CLAIM: usize = 200;
const LEASE: Duration = Duration::from_secs(600);
/// Submissions made by one statement.
const FILL: usize = 50_000;
/// Room on the disk that a row and its index entries take, with some to spare.
const BYTES_PER_ROW: u64 = 500;
/// For the write-ahead log and what sorts and vacuums need.
const BYTES_BESIDE: u64 = 2 << 30;

/// The same tables twice.
pub(super) struct Tables {
    pub(super) full: Pool,
    pub(super) empty: Pool,
    /// Owns the server.
    here: BenchEnvironment,
    /// The number of pending submissions created in each set.
    made: usize,
}

impl Tables {
    /// Two sets of empty tables.
    pub(super) async fn start(options: &BenchSettings) -> anyhow::Result<Tables> {
        let here = BenchEnvironment::without_service(Plan::of(options)).await?;
        baseline::create_database(&here.pool, "empty").await?;
        let url = here.postgres.url();
        let url = format!("{}/empty", url.rsplit_once('/').context("PostgreSQL's address has no database")?.0);
        migrations::run(&url).await?;
        Ok(Tables { full: here.pool.clone(), empty: pool(&url, 2)?, here, made: 0 })
    }

    /// Fills the first of them up to this many waiting submissions, and adds rows of finished ones.
    pub(super) async fn fill(
        &mut self,
        pending: usize,
        finished: usize,
        progress: ProgressSink<'_>,
    ) -> anyhow::Result<()> {
        let past = finished.div_ceil(ROWS_OF_FINISHED);
        self.check_room(3 * pending + finished)?;
        for from in (0..past).step_by(FILL) {
            baseline::finished(&self.full, CROWD, from, FILL.min(past - from)).await?;
            if from > 0 && from % (20 * FILL) == 0 {
                progress(&format!("backlog: {from} of {past} finished submissions are there"));
            }
        }
        for from in (self.made..pending).step_by(FILL) {
            baseline::pending(&self.full, CROWD, from, FILL.min(pending - from), "{}", Duration::ZERO).await?;
        }
        self.made = self.made.max(pending);
        Ok(baseline::vacuum(&self.full).await?)
    }

    fn check_room(&self, rows: usize) -> anyhow::Result<()> {
        let disk = rustix::fs::statvfs(self.here.postgres.directory())?;
        let (free, needed) = (disk.f_bavail * disk.f_frsize, rows as u64 * BYTES_PER_ROW + BYTES_BESIDE);
        ensure!(
            free > needed,
            "{rows} rows need about {} MiB below {}, where {} MiB are free; ask for fewer with --pending and --finished",
            needed >> 20,
            self.here.postgres.directory().display(),
            free >> 20
        );
        Ok(())
    }

    /// Adds pending submissions to both sets, so that a round of claims leaves the backlog unchanged.
    pub(super) async fn more(&mut self, count: usize) -> anyhow::Result<()> {
        for pool in [&self.full, &self.empty] {
            baseline::pending(pool, CROWD, self.made, count, "{}", Duration::ZERO).await?;
        }
        self.made += count;
        Ok(())
    }
}

/// Measures claims and effects.
pub(super) async fn measure(options: &BenchSettings, progress: ProgressSink<'_>) -> anyhow::Result<Vec<Figure>> {
    let mut tables = Tables::start(options).await?;
    progress("backlog: filling the tables");
    tables.fill(options.pending, options.finished, progress).await?;
    let count = options.submissions;
    for _ in 0..options.rounds {
        tables.more(count).await?;
    }
    let claims = async |pool| Ok(Effort::of(claim(pool, count).await?.iter().sum::<f64>() / 1000.0));
    let what = ("backlog_claim", "beside a backlog, claims", count);
    let claimed = Rounds::run(
        what,
        options,
        progress,
        async |_| claims(&tables.full).await,
        async |_| claims(&tables.empty).await,
    );
    let claimed = claimed.await?.speed();
    let applies = async |pool, round: usize| {
        let lives = at_controller(pool, TENANT, round * count, count, apply::BATCH).await?;
        Ok(Effort::of(timed(by_service(pool, &lives)).await?))
    };
    let what = ("backlog_apply", "beside a backlog, results applied", count);
    let applied = Rounds::run(
        what,
        options,
        progress,
        async |round| applies(&tables.full, round).await,
        async |round| applies(&tables.empty, round).await,
    );
    let applied = applied.await?.speed();
    for pool in [&tables.full, &tables.empty] {
        baseline::publish_all_events(pool).await?;
        wrong_counts(&baseline::counts(pool, TENANT, SeedStage::Judged).await?, count * options.rounds)?;
    }
    let note = format!(
        "{} submissions waited, {} rows were over; the floor is the same in empty tables",
        options.pending, options.finished
    );
    Ok(vec![claimed.note(note).scale(options.finished), applied.scale(options.finished)])
}

/// Claims this many rows and marks them as published; returns how long each claim with its mark took, milliseconds.
/// Errors: a row was claimed twice, or too few were there.
pub(super) async fn claim(pool: &Pool, count: usize) -> anyhow::Result<Vec<f64>> {
    let (owner, mut seen, mut taken) = (Uuid::new_v4(), HashSet::new(), Vec::new());
    let mut lines = Lines::scanned(pool).await?;
    while seen.len() < count {
        let began = Instant::now();
        let admission = Admission::of_any(CLAIM.min(count - seen.len()));
        let mut claim = Claim::new(owner, LEASE);
        lines.refresh(pool).await?;
        claim.take(pool, &mut lines, &[(Destination::named(LANE), admission)]).await?;
        let rows = claim.rows;
        ensure!(!rows.is_empty(), "{} rows were claimed, and then no more", seen.len());
        let published: Vec<Published> = rows
            .iter()
            .map(|row| Published { event_id: row.event_id, fence: row.fence, stream_id: "0-1".to_owned() })
            .collect();
        let marked = outbox::mark_published(pool, &published).await?;
        taken.push(began.elapsed().as_secs_f64() * 1000.0);
        ensure!(marked == rows.len(), "{marked} of {} claimed rows could be marked", rows.len());
        for row in rows {
            ensure!(seen.insert(row.event_id), "row {} was claimed twice", row.event_id);
        }
    }
    Ok(taken)
}
