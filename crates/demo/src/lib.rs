//! `judge-relay demo`, which injects failures and checks every verdict. See this crate's README.md.

mod client;
mod crashes;
mod programs_report;
mod progress;
pub mod real_programs;
mod report;

use std::time::{Duration, Instant};

use anyhow::Context;
use judge_relay_fake_controller::{
    Config as FakeConfig, DuplicateAfter, DuplicateFinish, FakeController, FakeThread, JournalDetail, LoseAnswer,
    OddBody, StatusAnswer, Switches, Timing, When,
};
use judge_relay_lab::sql::totals::{self, RunProgress};
use judge_relay_lab::workload;
use judge_relay_protocol::Destination;
use judge_relay_stack::{PrivateStack, Variables};
use judge_relay_store::Pool;
use judge_relay_store::db::pool::PoolOptions;
use judge_relay_store::delivery::lanes;
use judge_relay_stream::{StreamOptions, Streams};
pub use report::{Check, DemoReport, Wanted};

use self::client::{Answers, Client};
use self::progress::Display;
use self::report::Observed;

/// Without any change for this long, the demo gives up.
const STANDSTILL: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// The controller sends failed callbacks again after 40 to 70 seconds; here after 2 to 3.5.
const RETRY_CLOCK: f64 = 0.05;
/// The share of jobs that get a second finish.
const SECOND_FINISHES: f64 = 0.06;
/// A case of the judge's own failure, as the judger reports it.
const JUDGE_FAILED: &str = r#"{"result":{"cases":[{"kind":"SystemError","time":0,"memory":0}]}}"#;

/// What the demo does.
#[derive(Clone, Debug)]
pub struct DemoSettings {
    /// How many submissions.
    pub count: usize,
    /// How many requests at once.
    pub concurrency: usize,
    /// The random seed for the sources and the controller's faults.
    pub seed: u64,
    /// Does the judge fail for some submissions every time? They end parked.
    pub hopeless: bool,
}

/// What both demos set.
fn common_variables() -> Variables {
    let inherited = ["TMPDIR", "RUST_LOG", "JUDGE_RELAY_LOG_FORMAT", "JUDGE_RELAY_STORE_TIMEOUT_FACTOR"];
    let mut variables = Variables::from_process().only(|name| inherited.contains(&name));
    variables.set_default("RUST_LOG", "error");
    // The waits of a production system would make a demo of minutes.
    variables.set("JUDGE_RELAY_RETRY_BASE_MS", "200");
    variables.set("JUDGE_RELAY_RETRY_MAX_MS", "1000");
    variables.set("JUDGE_RELAY_WEBHOOK_ALLOW", "loopback");
    variables.set("JUDGE_RELAY_DRILLS", "true");
    variables
}

/// The demo's own connections to PostgreSQL.
fn connect(stack: &PrivateStack) -> anyhow::Result<Pool> {
    let options = PoolOptions {
        application_name: "judge-relay demo",
        size: 2,
        connect_limit: Duration::from_secs(10),
        statement_limit: Duration::from_secs(60),
    };
    Ok(Pool::new(stack.database_url(), &options)?)
}

/// Starts the fake controller. Returns it with the variables of a stack that uses it.
pub fn start_controller(seed: u64) -> anyhow::Result<(FakeThread, Variables)> {
    let controller = FakeController::spawn_thread(controller(seed)).context("the fake controller cannot start")?;
    let mut variables = common_variables();
    variables.set("HENG_BASE_URL", controller.base_url());
    variables.set("HENG_AK", FakeConfig::ACCESS_KEY);
    variables.set("HENG_SK", FakeConfig::SECRET_KEY);
    variables.set("HENG_OBSERVER_AK", FakeConfig::OBSERVER_ACCESS_KEY);
    variables.set("HENG_OBSERVER_SK", FakeConfig::OBSERVER_SECRET_KEY);
    // The injected system errors hit several problems, and would be reported as a broken judger. Hopeless submissions
    // would not be parked.
    variables.set("JUDGE_RELAY_STREAK_MAX", "1000");
    Ok((controller, variables))
}

/// Submits everything, waits until all is settled, and compares every count. Errors: the service or a store does not answer.
pub async fn run(stack: &PrivateStack, controller: &FakeThread, options: &DemoSettings) -> anyhow::Result<DemoReport> {
    let plan = workload::plan(options.count, options.seed, options.hopeless);
    let observer = Observer::new(stack, controller)?;
    let mut display = Display::new(options.count);
    display.say(&format!("submitting {} to {}", options.count, stack.base_url()));
    let client = Client::new(stack.base_url(), stack.token());
    // In two parts, because a finish that differs from one that reported the judge's own failure is a first verdict, not a second.
    let (first, second) = plan.split_at(workload::with_judge_failures(options.count));
    observer.until(&mut display, Box::pin(client.submit(first, options.concurrency))).await?;
    let mut gave_up = observer.until_settled(&mut display, first.len()).await?;
    if gave_up.is_none() {
        controller.set(change_trouble);
        observer.until(&mut display, Box::pin(client.submit(second, options.concurrency))).await?;
        gave_up = observer.until_settled(&mut display, options.count).await?;
    }
    display.close();
    Ok(DemoReport::of(observer.observe(options.count, client.answers(), gave_up).await?))
}

/// Stops injecting faults, so that a user's own submission gets the verdict that its source asks for, without delay.
pub fn stop_faults(controller: &FakeThread) {
    controller.set(|switches| *switches = without_faults());
}

fn without_faults() -> Switches {
    Switches { judge_parallel: 128, judge_seconds: 0.02, cb_workers: 16, ..Switches::default() }
}

/// A controller with a moderate rate of faults.
fn controller(seed: u64) -> FakeConfig {
    let switches = Switches {
        create_lose_answer: When::Chance(0.03).with(LoseAnswer::Close),
        cb_before_201: When::Chance(0.03).into(),
        cb_dup_finish: When::Chance(SECOND_FINISHES).into(),
        cb_late_update: When::Chance(0.03).into(),
        cb_abort_after_send: When::Chance(0.005).into(),
        cb_odd_body: When::Chance(0.02).with(OddBody::Text(JUDGE_FAILED.to_owned())),
        ..without_faults()
    };
    let timing = Timing { judging_scale: 1.0, ..Timing::scaled(RETRY_CLOCK) };
    FakeConfig { timing, seed, switches, journal: JournalDetail::Records { max: 200_000 }, ..FakeConfig::default() }
}

/// For the second part: second finishes differ from the first, the judge no longer fails, and the controller asks for a pause.
fn change_trouble(switches: &mut Switches) {
    let differing = DuplicateFinish { differ: true, after: DuplicateAfter::Acknowledged };
    switches.cb_dup_finish = When::Chance(SECOND_FINISHES).with(differing);
    switches.cb_odd_body = When::Never.into();
    switches.create_status =
        When::Next(3).with(StatusAnswer { status: 429, retry_after: Some(1), ..StatusAnswer::default() });
}

/// Looks at the stores and the controller from outside the service.
struct Observer<'a> {
    controller: &'a FakeThread,
    pool: Pool,
    streams: Streams,
}

impl<'a> Observer<'a> {
    fn new(stack: &PrivateStack, controller: &'a FakeThread) -> anyhow::Result<Observer<'a>> {
        let streams = StreamOptions {
            prefix: "{judge-relay}".to_owned(),
            size: 2,
            connect_limit: Duration::from_secs(10),
            response_limit: Duration::from_secs(30),
        };
        Ok(Observer { controller, pool: connect(stack)?, streams: Streams::new(stack.redis_url(), &streams)? })
    }

    /// Shows progress until something is done.
    async fn until<T>(
        &self,
        display: &mut Display,
        mut done: impl Future<Output = anyhow::Result<T>> + Unpin,
    ) -> anyhow::Result<T> {
        loop {
            match tokio::time::timeout(LOOK_EVERY, &mut done).await {
                Ok(done) => return done,
                Err(_) => display.show(&totals::progress(&self.pool).await?),
            }
        }
    }

    /// Waits until nothing is in progress anywhere; says why when it gave up.
    async fn until_settled(&self, display: &mut Display, count: usize) -> anyhow::Result<Option<String>> {
        let count = i64::try_from(count).context("so many submissions cannot be counted")?;
        let (mut before, mut moved_at) = (RunProgress::default(), Instant::now());
        loop {
            let progress = totals::progress(&self.pool).await?;
            display.show(&progress);
            let is_settled = progress.submitted == count && progress.judged + progress.parked == count;
            if is_settled && progress.unpublished == 0 && self.controller.with_journal(|journal| journal.is_quiet()) {
                return Ok(None);
            }
            if progress != before {
                (before, moved_at) = (progress, Instant::now());
            } else if moved_at.elapsed() > STANDSTILL {
                let pending = self.controller.with_journal(|journal| journal.pending);
                return Ok(Some(format!(
                    "nothing moved for {STANDSTILL:?}; {before:?}, at the controller {pending:?}"
                )));
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn observe(&self, count: usize, answers: Answers, gave_up: Option<String>) -> anyhow::Result<Observed> {
        let mut work_in_streams = self.streams.depth(&Destination::RESULTS).await?.length;
        for lane in lanes::list(&self.pool).await? {
            work_in_streams += self.streams.depth(&lane.destination()).await?.length;
        }
        Ok(Observed {
            count,
            answers,
            totals: totals::read(&self.pool).await?,
            standings: totals::standings(&self.pool).await?,
            events_in_stream: self.streams.depth(&Destination::EVENTS).await?.length,
            work_in_streams,
            journal: self.controller.journal(),
            gave_up,
        })
    }
}
