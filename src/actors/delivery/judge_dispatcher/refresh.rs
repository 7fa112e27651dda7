//! What the dispatcher reads from PostgreSQL for flow control: the lanes, the model of the judge, and the jobs.

use std::time::Duration;

use judge_relay_base::telemetry::METRICS;
use judge_relay_protocol::controller::ControllerModel;
use judge_relay_protocol::controller::judge::JudgeKind;
use judge_relay_protocol::flow::Shared;
use judge_relay_store::StoreResult;
use judge_relay_store::db::clock::DatabaseClock;
use judge_relay_store::delivery::controller::{self, in_flight};
use judge_relay_store::delivery::instances;
use judge_relay_store::delivery::lanes::{self, Lane};
use judge_relay_supervision::rest_after;
use tokio::time::Instant;

use super::DispatcherState;

/// The interval between two refreshes.
const REFRESH: Duration = Duration::from_millis(250);
/// A slow count is repeated less often, but at least this often. Only counting reveals the jobs of other replicas.
const COUNT_AGE_MAX: Duration = Duration::from_secs(10);
/// While the actors gather work, counts are this many of their pauses apart, because each reads all jobs in flight.
const PAUSES_PER_COUNT: u32 = 7;

/// What the last refresh has read, and when the next is due.
#[derive(Debug, Default)]
pub(super) struct Refreshed {
    pub(super) lanes: Vec<Lane>,
    pub(super) database_clock: Option<DatabaseClock>,
    /// Whether any replica had jobs in flight.
    pub(super) has_jobs: bool,
    refresh_at: Option<Instant>,
    count_at: Option<Instant>,
}

fn is_due(at: Option<Instant>) -> bool {
    at.is_none_or(|at| at <= Instant::now())
}

impl DispatcherState {
    pub(super) async fn refresh(&self) -> StoreResult<()> {
        if !is_due(self.refreshed.borrow().refresh_at) {
            return Ok(());
        }
        let pool = &self.engine.pool;
        let (model, lanes, replicas, clock) =
            tokio::try_join!(self.sync_model(), lanes::list(pool), instances::alive(pool), DatabaseClock::read(pool))?;
        self.refreshed.borrow_mut().database_clock = Some(clock);
        if is_due(self.refreshed.borrow().count_at) {
            self.count(&model, &lanes, replicas.len()).await?;
        }
        self.faults.borrow_mut().follow(&model);
        self.report_status();
        METRICS.controller_clock_offset_seconds.set(self.controller.clock_offset_ms() as f64 / 1000.0);
        let mut refreshed = self.refreshed.borrow_mut();
        refreshed.lanes = lanes;
        refreshed.refresh_at = Some(Instant::now() + REFRESH);
        Ok(())
    }

    /// Writes the news of callbacks to the model, if there are any, and returns the model.
    async fn sync_model(&self) -> StoreResult<ControllerModel> {
        let news = self.flow.borrow_mut().take_news();
        match news {
            Some(news) => controller::hear(&self.engine.pool, &news).await,
            None => Ok(controller::read(&self.engine.pool).await?.model),
        }
    }

    /// Gives flow control the jobs of all replicas.
    async fn count(&self, model: &ControllerModel, lanes: &[Lane], replicas: usize) -> StoreResult<()> {
        let engine = &self.engine;
        let has_report = model.judge == JudgeKind::Judger || engine.config.controller.observer.is_some();
        let report = if has_report { controller::report(&engine.pool).await? } else { None };
        self.flow.borrow_mut().begin_count();
        let began = Instant::now();
        let count = in_flight::count(&engine.pool).await?;
        let open: Vec<_> = lanes.iter().filter(|lane| !lane.paused).map(Lane::bounds).collect();
        self.flow.borrow_mut().counted(&count, Shared { model, report: report.as_ref(), lanes: &open, replicas });

        METRICS.controller_unstarted_limit.set(self.flow.borrow().limit() as f64);
        for lane in lanes {
            let jobs = count.jobs.iter().filter(|job| job.lane == lane.name).count();
            METRICS.attempts_in_flight.with_label_values(&[&lane.name]).set(jobs as i64);
        }
        let mut refreshed = self.refreshed.borrow_mut();
        if !refreshed.has_jobs && !count.jobs.is_empty() {
            engine.addresses.reconciler.wake();
        }
        refreshed.has_jobs = !count.jobs.is_empty();
        let pause = self.flow.borrow().gathering();
        engine.gathering.set(pause);
        let rest = rest_after(began.elapsed()).clamp(PAUSES_PER_COUNT * pause, COUNT_AGE_MAX);
        refreshed.count_at = Some(Instant::now() + rest);
        Ok(())
    }
}
