//! Scripted drills, mostly of the controller side. Each variant runs in an environment of its own, is judged from the fake controller's records, and ends
//! with the oracle.

mod context;
mod failures;
mod held_jobs;
mod priority;
mod small_redis;
mod user_changes;

use std::time::{Duration, SystemTime};

use anyhow::{anyhow, ensure};
use judge_relay_fake_controller::{Config, Switches};

use self::context::Context;
pub(super) use self::context::body;
use self::failures::{Delay, Loss, Outage};
use self::priority::Backlog;
use self::small_redis::Consumers;
use self::user_changes::Change;
use super::catalogue::{Drill, Kind, Size};
use super::environment::DrillEnvironment;
use super::fault::Plan;
use super::oracle::status::Part;
use super::report::DrillReport;
use super::run::{DrillParameters, note_deadlocks};
use super::speed;

/// What happens in a variant.
#[derive(Clone, Copy, Debug)]
enum Scenario {
    Priority(Backlog),
    /// The backlog of `Priority` without a limit on waiting jobs: the baseline of the judgers' idle share.
    Unlimited(Backlog),
    BadRequests,
    BrokenChecker {
        problems: usize,
    },
    Slow(Delay),
    Lost(Loss),
    BrokenJudgers {
        broken: usize,
        problems: usize,
    },
    Recovery(Outage),
    SmallRedis(Consumers),
    UserChange(Change),
}

/// One run of a scenario.
#[derive(Clone, Copy, Debug)]
pub(super) struct Variant {
    pub(super) name: &'static str,
    scenario: Scenario,
    judgers: usize,
    has_observer_key: bool,
    replicas_min: usize,
}

const fn variant(name: &'static str, judgers: usize, scenario: Scenario) -> Variant {
    Variant { name, scenario, judgers, has_observer_key: false, replicas_min: 1 }
}

const fn observed(name: &'static str, judgers: usize, scenario: Scenario) -> Variant {
    Variant { has_observer_key: true, ..variant(name, judgers, scenario) }
}

impl Variant {
    /// The run without a limit that its idle share is compared with: its name, and its backlog.
    fn baseline(&self) -> Option<(String, Backlog)> {
        let (suffix, backlog) = match self.scenario {
            Scenario::Priority(Backlog::Downloads) => ("-downloads", Backlog::Downloads),
            Scenario::Priority(_) => ("", Backlog::Lane),
            _ => return None,
        };
        Some((format!("{}-judgers{suffix}-unlimited", self.judgers), backlog))
    }
}

/// Only `priority` uses the seconds: it measures for that long.
const fn drill(
    name: &'static str,
    boundary: &'static str,
    what: &'static str,
    count: usize,
    variants: &'static [Variant],
) -> Drill {
    let size = Size { count, replicas: 1, seconds: 15.0 };
    Drill { name, boundary, what, size, dies_at_points: false, kind: Kind::Scenarios(variants) }
}

pub(super) const PRIORITY: Drill = drill(
    "priority",
    "the limit on jobs that wait at the judge",
    "Contest submissions arrive during a large rejudge. At most one job for each worker may start before \
     such a submission, and the workers must stay busy.",
    2_000,
    &[
        variant("2-judgers", 2, Scenario::Priority(Backlog::Lane)),
        observed("2-judgers-observer", 2, Scenario::Priority(Backlog::Lane)),
        variant("8-judgers", 8, Scenario::Priority(Backlog::Lane)),
        observed("8-judgers-observer", 8, Scenario::Priority(Backlog::Lane)),
        Variant { replicas_min: 2, ..variant("8-judgers-2-replicas", 8, Scenario::Priority(Backlog::Lane)) },
        variant("8-judgers-batch", 8, Scenario::Priority(Backlog::Batch)),
        variant("8-judgers-downloads", 8, Scenario::Priority(Backlog::Downloads)),
        observed("8-judgers-downloads-observer", 8, Scenario::Priority(Backlog::Downloads)),
        variant("64-judgers", 64, Scenario::Priority(Backlog::Lane)),
        observed("64-judgers-observer", 64, Scenario::Priority(Backlog::Lane)),
    ],
);

pub(super) const BAD_REQUESTS: Drill = drill(
    "bad-requests",
    "telling a bad request from a broken judge",
    "The judge always answers some requests with 500. Those submissions must be parked, and normal ones \
     must start before any of them is retried.",
    100,
    &[variant("constructor", 4, Scenario::BadRequests)],
);

pub(super) const BROKEN_CHECKER: Drill = drill(
    "broken-checker",
    "system errors that a problem causes",
    "The checker of one or two problems does not compile. Their submissions must be parked after at most \
     five attempts each.",
    120,
    &[
        variant("compile-error", 4, Scenario::BrokenChecker { problems: 1 }),
        variant("shared", 4, Scenario::BrokenChecker { problems: 2 }),
    ],
);

pub(super) const SLOW_CONTROLLER: Drill = drill(
    "slow-controller",
    "a request to the judge that times out",
    "The judge answers after 6 s, which is later than the timeout. No submission may be judged twice.",
    20,
    &[
        variant("late-job", 4, Scenario::Slow(Delay::Job)),
        variant("late-answer", 4, Scenario::Slow(Delay::Answer)),
        variant("quick-again", 4, Scenario::Slow(Delay::FirstAnswers)),
    ],
);

pub(super) const LOST_JOBS: Drill = drill(
    "lost-jobs",
    "jobs that the judge accepted and then lost",
    "The judge's own Redis is emptied, or the judge restarts with the same process id. New submissions \
     must start within seconds, and all must get a verdict.",
    600,
    &[
        variant("keys-kept", 2, Scenario::Lost(Loss::Jobs)),
        observed("keys-kept-observer", 2, Scenario::Lost(Loss::Jobs)),
        variant("keys-lost", 2, Scenario::Lost(Loss::JobsAndKeys)),
        observed("keys-lost-observer", 2, Scenario::Lost(Loss::JobsAndKeys)),
        variant("same-pid", 2, Scenario::Lost(Loss::RunningJobs)),
        observed("same-pid-observer", 2, Scenario::Lost(Loss::RunningJobs)),
    ],
);

pub(super) const BROKEN_JUDGERS: Drill = drill(
    "broken-judgers",
    "system errors that workers cause",
    "One of four workers fails every job, or all four do while only one problem is in use. No submission \
     may be parked.",
    60,
    &[
        variant("one-of-four", 4, Scenario::BrokenJudgers { broken: 1, problems: 5 }),
        variant("all", 4, Scenario::BrokenJudgers { broken: 4, problems: 1 }),
    ],
);

pub(super) const RECOVERY: Drill = drill(
    "recovery",
    "the end of an outage of the judge",
    "The judge is unreachable, rejects requests, stays silent or fails every job. After the repair, a \
     single waiting submission must get its verdict without other traffic.",
    1,
    &[
        variant("unreachable", 2, Scenario::Recovery(Outage::Unreachable)),
        variant("rejecting", 2, Scenario::Recovery(Outage::Rejecting)),
        variant("silent", 2, Scenario::Recovery(Outage::Silent)),
        variant("failing", 2, Scenario::Recovery(Outage::Failing)),
    ],
);

pub(super) const SMALL_REDIS: Drill = drill(
    "small-redis",
    "Redis's memory limit",
    "Redis has room for only some of the events. Nobody reads them, a consumer group stops reading, Redis restarts \
     without its data, or it's emptied while a group is far behind. Judging must continue, and no group may miss an event.",
    20_000,
    &[
        variant("unread-events", 16, Scenario::SmallRedis(Consumers::None)),
        variant("unread-group", 16, Scenario::SmallRedis(Consumers::Away)),
        variant("empty-restart", 16, Scenario::SmallRedis(Consumers::AwayDuringRestart)),
        variant("far-behind", 16, Scenario::SmallRedis(Consumers::BehindDuringFlush)),
    ],
);

pub(super) const USER_CHANGES: Drill = Drill {
    dies_at_points: true,
    ..drill(
        "user-changes",
        "a disqualification, reinstatement or erasure that has reached only some of a user's submissions",
        "The command is killed after its first step, and so is the replica that takes over. The change must be \
         finished although nobody reruns the command.",
        5_000,
        &[
            variant("disqualify", 2, Scenario::UserChange(Change::Disqualify)),
            variant("reinstate", 2, Scenario::UserChange(Change::Reinstate)),
            variant("erase", 2, Scenario::UserChange(Change::Erase)),
        ],
    )
};

/// Runs the requested variants one after another, and adds their reports up.
pub(super) async fn run(variants: &[Variant], parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let is_requested = |variant: &&Variant| parameters.variant.is_none_or(|name| name == variant.name);
    let requested: Vec<&Variant> = variants.iter().filter(is_requested).collect();
    ensure!(!requested.is_empty(), "there is no such variant");
    let mut total = DrillReport::default();
    for group in requested.chunk_by(|one, next| one.baseline() == next.baseline()) {
        // The short form does not limit the idle share, so it needs no baseline.
        let mut baseline = 0.0;
        if let Some((name, backlog)) = group[0].baseline().filter(|_| !parameters.is_short) {
            let report =
                measure(&name, &variant("", group[0].judgers, Scenario::Unlimited(backlog)), 0.0, parameters).await;
            let idle = report.figures.iter().find(|figure| figure.name == priority::IDLE);
            baseline = idle.map_or(0.0, |figure| figure.value);
            total.add_variant(&name, report);
        }
        for variant in group {
            total.add_variant(variant.name, measure(variant.name, variant, baseline, parameters).await);
        }
    }
    Ok(total)
}

async fn measure(name: &str, variant: &Variant, baseline: f64, parameters: &DrillParameters<'_>) -> DrillReport {
    (parameters.say)(name);
    let size = Size { replicas: parameters.size.replicas.max(variant.replicas_min), ..parameters.size };
    let parameters = DrillParameters { size, logs: &parameters.logs.join(name), ..*parameters };
    speed::measure(&parameters, async |parameters| once(variant, baseline, parameters).await).await
}

async fn once(variant: &Variant, baseline: f64, parameters: &DrillParameters<'_>) -> anyhow::Result<DrillReport> {
    let plan = plan(variant, parameters.is_short);
    let environment = DrillEnvironment::start(&plan, parameters).await?;
    let context = Context::new(&environment, parameters)?;
    let began = SystemTime::now();
    let Context { watcher, client, record, .. } = &context;
    let played = watcher.during(Box::pin(play(variant.scenario, baseline, &context))).await;
    let mut report = match played.and_then(|played| played.map_err(|standstill| anyhow!(standstill))) {
        Ok(()) => watcher.report(&plan, client, began, None).await?,
        Err(error) => {
            let mut report = DrillReport::broken_off(&error);
            report.violations.splice(..0, [watcher.anomalies(), client.heard().anomalies].concat());
            note_deadlocks(&mut report, environment.keep_logs(parameters.logs).await?);
            report
        }
    };
    record.add_to(&mut report);
    Ok(report)
}

async fn play(scenario: Scenario, baseline: f64, context: &Context<'_>) -> anyhow::Result<()> {
    match scenario {
        Scenario::Priority(Backlog::Lane) if context.parameters.is_short => held_jobs::contest_overtakes(context).await,
        Scenario::Priority(backlog) => priority::limited(context, backlog, baseline).await,
        Scenario::Unlimited(backlog) => priority::unlimited(context, backlog).await,
        Scenario::BadRequests => failures::bad_requests(context).await,
        Scenario::BrokenChecker { problems } => failures::broken_checker(context, problems).await,
        Scenario::Slow(delay) => failures::slow_controller(context, delay).await,
        Scenario::Lost(loss) => failures::lost_jobs(context, loss).await,
        Scenario::BrokenJudgers { broken, problems } => failures::broken_judgers(context, broken, problems).await,
        Scenario::Recovery(outage) => failures::recovery(context, outage).await,
        Scenario::SmallRedis(consumers) => small_redis::play(context, consumers).await,
        Scenario::UserChange(change) => user_changes::play(context, change).await,
    }
}

/// The controller sends updates, one callback at a time, as the real one does.
fn plan(variant: &Variant, is_short: bool) -> Plan {
    let quick_retries = [("JUDGE_RELAY_RETRY_BASE_MS", "100"), ("JUDGE_RELAY_RETRY_MAX_MS", "200")];
    let quick_losses = [("JUDGE_RELAY_LOST_AFTER_MS", "2000"), ("JUDGE_RELAY_DEADLINE_FLOOR_MS", "3000")];
    let mut variables = match variant.scenario {
        Scenario::Unlimited(_) => vec![("JUDGE_RELAY_RESERVE_MIN", "512")],
        // The default: the order of first attempts and first retries depends on it.
        Scenario::BadRequests => vec![("JUDGE_RELAY_RETRY_BASE_MS", "2000")],
        Scenario::BrokenChecker { .. } | Scenario::BrokenJudgers { .. } => quick_retries.to_vec(),
        // The full form shows that new submissions do not wait until the old jobs count as lost.
        Scenario::Lost(_) if is_short => quick_losses.to_vec(),
        Scenario::Recovery(_) => quick_losses.to_vec(),
        Scenario::SmallRedis(_) => small_redis::VARIABLES.to_vec(),
        Scenario::Priority(_) | Scenario::Slow(_) | Scenario::Lost(_) | Scenario::UserChange(_) => Vec::new(),
    };
    if variant.has_observer_key {
        variables.push(("HENG_OBSERVER_AK", Config::OBSERVER_ACCESS_KEY));
        variables.push(("HENG_OBSERVER_SK", Config::OBSERVER_SECRET_KEY));
    }
    let variables = variables.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let breaks = match variant.scenario {
        // Checkers of several problems that fail while nothing else is judged look like broken workers.
        Scenario::Priority(_)
        | Scenario::Unlimited(_)
        | Scenario::BrokenChecker { problems: 1 }
        | Scenario::UserChange(_) => None,
        Scenario::SmallRedis(_) => Some(Part::Redis),
        _ => Some(Part::Judge),
    };
    let calm = Switches { judge_parallel: variant.judgers, ..Switches::default() };
    Plan { calm, breaks, variables, ..Plan::default() }
}

/// Seconds between two times; zero if `to` comes first.
fn seconds(from: SystemTime, to: SystemTime) -> f64 {
    to.duration_since(from).unwrap_or(Duration::ZERO).as_secs_f64()
}
