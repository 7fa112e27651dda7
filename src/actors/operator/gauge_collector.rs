//! GaugeCollector: exports the state of tables and streams, and the notices, as metrics. It changes nothing.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: counts and ages of tables and streams.
//! Leaves: gauges, and `collector_up`. A gauge that could not be read is absent, never stale. Only the notices
//! stay, with `notices_up` at 0, because their absence would resolve an alert.
//! If it dies here: the gauges that it was reading are gone and `collector_up` is 0 until the next pass.
//! Poison: none.
//!
//! This happens in the background because `/metrics` has to respond even when the stores are down.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::telemetry::{METRICS, Metrics, by_label};
use judge_relay_operations::reports::status::{Facts, JudgingFacts, NoticeCode};
use judge_relay_protocol::Destination;
use judge_relay_protocol::controller::{Availability, elapsed};
use judge_relay_protocol::stall::{Stage, Stall};
use judge_relay_store::Pool;
use judge_relay_store::delivery::controller::status::ControllerStatus;
use judge_relay_store::delivery::lanes::{self, LaneReport};
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_store::operator::tokens;
use judge_relay_store::recovery::reconciliation::{self, ReconciliationCounts};
use judge_relay_store::reports::gauges;
use judge_relay_store::reports::open_transactions::OpenTransactions;
use judge_relay_supervision::{Progress, rest_after};
use tokio::time::Instant;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};
use crate::actors::upkeep::retention_sweeper::event_retention;

/// The actor's name.
pub const NAME: &str = "GaugeCollector";
/// The interval between collections.
const EVERY: Duration = Duration::from_secs(10);
/// The same while no submission is open.
const EVERY_IDLE: Duration = Duration::from_secs(20);
/// The longest wait after a slow pass.
const REST_MAX: Duration = Duration::from_secs(60);
/// Younger transactions get no series, because each would have labels of its own.
const LONG_TRANSACTION: Duration = Duration::from_secs(60);

/// The actor.
pub struct GaugeCollector {
    engine: Arc<Engine>,
    transactions: OpenTransactions,
}

impl GaugeCollector {
    /// An actor for this process's metrics.
    pub fn new(engine: Arc<Engine>) -> GaugeCollector {
        GaugeCollector { engine, transactions: OpenTransactions::default() }
    }
}

impl Periodic for GaugeCollector {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let collected = collect(&self.engine, &METRICS).await;
        let shown = show_long_transaction(&self.engine.pool, &mut self.transactions, &METRICS).await;
        collected.and_then(|progress| shown.map(|()| progress))
    }
}

/// Reads both stores into these metrics, even if one of them fails.
pub async fn collect(engine: &Engine, metrics: &Metrics) -> anyhow::Result<Progress> {
    metrics.collector_up.set(0);
    let began = Instant::now();
    let mut reading =
        Reading { metrics, source: "notices", clear: |metrics| metrics.notices_up.set(0), is_shown: false };
    let (tables, streams, lags) =
        tokio::join!(tables(engine, metrics), streams(engine, metrics), consumer_lags(engine, metrics));
    let mut judging = None;
    let gauges = tables.map(|read| judging = Some(read)).and(streams).and(lags);
    let notices = notices(engine, metrics, judging, gauges.is_ok()).await;
    reading.is_shown = notices.is_ok();
    gauges?;
    metrics.collector_up.set(1);
    notices?;
    let is_idle = by_label(&metrics.submissions_open).iter().all(|(_, count)| *count == 0.0);
    Ok(Progress::Rest(rest_after(began.elapsed()).clamp(if is_idle { EVERY_IDLE } else { EVERY }, REST_MAX)))
}

/// Counts the notices of the administrator's status. Without Redis's part of them, it adds notices but removes none.
async fn notices(
    engine: &Engine,
    metrics: &Metrics,
    judging: Option<JudgingFacts>,
    has_gauges: bool,
) -> anyhow::Result<()> {
    let whose = TenantScope { tenant: &engine.config.admin_tenant, include_unowned: true };
    let judging = match judging {
        Some(judging) => judging,
        None => JudgingFacts::read(&engine.pool).await?,
    };
    // No notice depends on the age itself.
    let mut facts = Facts::read_beside(&engine.pool, whose, has_gauges.then_some(0.0), judging).await?;
    facts.add_other_tenants(&engine.pool).await?;
    facts.stores.add_own(&engine.health, true);
    let of_redis = facts.stores.read_streams(&engine.streams).await;
    let found = facts.problems();
    for code in NoticeCode::ALL {
        for (is_urgent, label) in [(true, "true"), (false, "false")] {
            let labels = [code.as_str(), label];
            let count = found.iter().filter(|notice| notice.code == code && notice.urgent == is_urgent).count();
            if count > 0 {
                metrics.notices.with_label_values(&labels).set(i64::try_from(count).unwrap_or(i64::MAX));
            } else if of_redis.is_ok() {
                // This fails only if the series is already absent.
                metrics.notices.remove_label_values(&labels).ok();
            }
        }
    }
    of_redis?;
    metrics.notices_up.set(1);
    Ok(())
}

/// Shows the oldest open transaction and its owner, if it is a long one.
pub async fn show_long_transaction(pool: &Pool, seen: &mut OpenTransactions, metrics: &Metrics) -> anyhow::Result<()> {
    let oldest = seen.oldest(pool).await;
    metrics.long_transaction_seconds.reset();
    if let Some((open, age)) = oldest?.filter(|(_, age)| *age >= LONG_TRANSACTION) {
        metrics
            .long_transaction_seconds
            .with_label_values(&[&open.pid, &open.user, &open.application])
            .set(age.as_secs_f64());
    }
    Ok(())
}

/// Clears the gauges being collected after an error, timeout or panic. An absent value is better than a stale one.
struct Reading<'a> {
    metrics: &'a Metrics,
    source: &'static str,
    clear: fn(&Metrics),
    is_shown: bool,
}

impl Drop for Reading<'_> {
    fn drop(&mut self) {
        if !self.is_shown {
            (self.clear)(self.metrics);
            self.metrics.collector_errors_total.with_label_values(&[self.source]).inc();
        }
    }
}

fn clear_tables(metrics: &Metrics) {
    for gauges in [
        &metrics.outbox_pending,
        &metrics.attempts_live,
        &metrics.webhook_endpoint_state,
        &metrics.client_tokens,
        &metrics.dead_letters_open,
        &metrics.submissions_open,
        &metrics.ledger,
        &metrics.controller_state,
        &metrics.controller_problem,
        &metrics.stage_stalled,
    ] {
        gauges.reset();
    }
    for gauges in [
        &metrics.outbox_oldest_seconds,
        &metrics.controller_jobs,
        &metrics.judger_capacity,
        &metrics.judger_load,
        &metrics.slots_wanted,
    ] {
        gauges.reset();
    }
    metrics.outbox_quarantined.set(f64::NAN);
    metrics.outbox_held.set(f64::NAN);
    metrics.data_losses_open.set(f64::NAN);
    metrics.event_gaps_open.set(f64::NAN);
    metrics.controller_silent_seconds.set(f64::NAN);
    metrics.controller_failing_seconds.set(f64::NAN);
}

fn clear_streams(metrics: &Metrics) {
    metrics.stream_length.reset();
    metrics.stream_pending.reset();
    metrics.stream_oldest_seconds.reset();
}

async fn tables(engine: &Engine, metrics: &Metrics) -> anyhow::Result<JudgingFacts> {
    let mut reading = Reading { metrics, source: "tables", clear: clear_tables, is_shown: false };
    let backlog = gauges::backlog(&engine.pool).await?;
    let webhooks = judge_relay_store::events::webhooks::endpoints::list(&engine.pool, None).await?;
    let expiring = tokens::expiring(&engine.pool, None).await?;
    let reconciliation = reconciliation::read(&engine.pool).await?;
    let counts = gauges::counts(&engine.pool).await?;
    let judging = JudgingFacts::read(&engine.pool).await?;
    // A lane or cause that no longer exists must not keep its last value.
    clear_tables(metrics);
    for row in &backlog {
        metrics.outbox_pending.with_label_values(&[&row.destination]).set(row.rows);
        metrics.outbox_oldest_seconds.with_label_values(&[&row.destination]).set(row.oldest_seconds);
    }
    for endpoint in &webhooks {
        let state = if endpoint.is_disabled_by_hand() { "manual" } else { endpoint.state.as_str() };
        metrics.webhook_endpoint_state.with_label_values(&[&*endpoint.tenant, &endpoint.name, state]).set(1);
    }
    for (state, is_refused) in [("expiring", false), ("expired", true)] {
        let count = expiring.iter().filter(|token| token.is_refused == is_refused).count();
        metrics.client_tokens.with_label_values(&[state]).set(i64::try_from(count).unwrap_or(i64::MAX));
    }
    for (kind, label, value) in &counts {
        match kind.as_str() {
            "attempts" => metrics.attempts_live.with_label_values(&[label]).set(*value),
            "dead_letters" => metrics.dead_letters_open.with_label_values(&[label]).set(*value),
            "data_losses" => metrics.data_losses_open.set(*value as f64),
            "event_gaps" => metrics.event_gaps_open.set(*value as f64),
            _ => metrics.outbox_quarantined.set(*value as f64),
        }
    }
    metrics.submissions_open.with_label_values(&["pending"]).set(reconciliation.waiting);
    metrics.submissions_open.with_label_values(&["judging"]).set(reconciliation.at_controller);
    show_reconciliation(metrics, &reconciliation);
    show_controller(metrics, &judging.controller);
    show_lanes(metrics, &judging.lanes, engine.config.pace.in_flight.cap);
    show_stalls(metrics, &judging.stalls.all);
    reading.is_shown = true;
    Ok(judging)
}

/// `global_cap` is the configured one. The default grows with the slots, so it limits no demand for them.
fn show_lanes(metrics: &Metrics, lanes: &[LaneReport], global_cap: Option<usize>) {
    let wanted = lanes.iter().map(LaneReport::slots_wanted).sum::<i64>() as f64;
    metrics.slots_wanted.with_label_values::<&str>(&[]).set(global_cap.map_or(wanted, |cap| wanted.min(cap as f64)));
    // Prometheus would miss the first verdicts of a series that does not begin at zero.
    for lane in lanes {
        metrics.first_verdict_seconds.0.with_label_values(&[&lane.name]);
    }
}

fn show_stalls(metrics: &Metrics, stalls: &[Stall]) {
    for label in Stage::LABELS {
        let is_stalled = stalls.iter().any(|stall| stall.stage.label() == label);
        metrics.stage_stalled.with_label_values(&[label]).set(i64::from(is_stalled));
    }
    let stops_verdicts = stalls.iter().any(|stall| stall.stage.stops_verdicts());
    metrics.controller_problem.with_label_values(&["stalled"]).set(i64::from(stops_verdicts));
}

fn show_controller(metrics: &Metrics, controller: &ControllerStatus) {
    let since = |at| elapsed(at, controller.now).as_secs_f64();
    metrics.controller_silent_seconds.set(controller.last_heard_at.map_or(-1.0, since));
    metrics.controller_failing_seconds.set(controller.failing_since.map_or(0.0, since));
    metrics.outbox_held.set(controller.held as f64);
    for state in Availability::ALL {
        metrics.controller_state.with_label_values(&[state.as_str()]).set(i64::from(state == controller.state));
    }
    for (problem, is_so) in [
        ("judgers_at_fault", controller.judgers_at_fault),
        ("checker_failing", !controller.failed_checkers.is_empty()),
        ("no_judger", controller.no_judger),
        ("updates_missing", controller.updates_missing),
        ("undelivered_pile_up", controller.undelivered_pile_up),
        ("observer_error", controller.observer_error.is_some()),
        ("different_judgers", controller.different_judgers),
        ("callbacks_blocked", controller.service_error.is_some()),
        ("link_failing", controller.link_failure.is_some()),
        ("language_missing", controller.has_deferred_jobs),
        ("language_waiting", controller.awaits_failing_language()),
        ("standby_unready", !controller.unready_standbys.is_empty()),
        ("standby_lost", controller.has_lost_standby),
        ("sandbox_failing", controller.has_failing_sandbox()),
    ] {
        metrics.controller_problem.with_label_values(&[problem]).set(i64::from(is_so));
    }
    for (stage, jobs) in [
        ("unstarted", Some(controller.unstarted)),
        ("queued", controller.queued),
        ("undelivered", controller.undelivered),
    ] {
        if let Some(jobs) = jobs {
            metrics.controller_jobs.with_label_values(&[stage]).set(jobs as f64);
        }
    }
    for judger in controller.judgers.iter().flatten() {
        metrics.judger_capacity.with_label_values(&[&judger.name]).add(judger.capacity as f64);
        metrics.judger_load.with_label_values(&[&judger.name]).add(judger.load as f64);
    }
}

/// The reconciliation counts are exported only if both sides were counted completely.
fn show_reconciliation(metrics: &Metrics, reconciliation: &ReconciliationCounts) {
    if reconciliation.is_cut_short {
        return;
    }
    let entries = [
        ("committed", reconciliation.committed),
        ("waiting", reconciliation.waiting),
        ("at_controller", reconciliation.at_controller),
        ("judged", reconciliation.judged),
        ("parked", reconciliation.parked),
        ("cancelled", reconciliation.cancelled),
        ("removed", reconciliation.removed),
    ];
    for (entry, count) in entries {
        metrics.ledger.with_label_values(&[entry]).set(count);
    }
}

fn clear_lags(metrics: &Metrics) {
    metrics.event_consumer_lag_events.reset();
    metrics.event_consumer_lag_seconds.reset();
    metrics.event_consumer_retention_ratio.reset();
}

/// The consumers of the event log stay visible while Redis is down, and the groups while PostgreSQL is.
async fn consumer_lags(engine: &Engine, metrics: &Metrics) -> anyhow::Result<()> {
    let mut reading = Reading { metrics, source: "consumers", clear: clear_lags, is_shown: false };
    let (of_log, of_groups) =
        tokio::join!(judge_relay_store::events::consumer_lag::of_log(&engine.pool), engine.streams.group_lags());
    clear_lags(metrics);
    let retention = event_retention(&engine.config);
    for lag in of_log.iter().chain(&of_groups).flatten() {
        let labels = [&lag.kind, &lag.tenant, &lag.name];
        let ratio = retention.seconds_for(lag).map_or(0.0, |kept| lag.seconds / kept);
        metrics.event_consumer_lag_events.with_label_values(&labels).set(lag.events);
        metrics.event_consumer_lag_seconds.with_label_values(&labels).set(lag.seconds);
        metrics.event_consumer_retention_ratio.with_label_values(&labels).set(ratio);
    }
    reading.is_shown = true;
    of_log?;
    of_groups?;
    Ok(())
}

async fn streams(engine: &Engine, metrics: &Metrics) -> anyhow::Result<()> {
    let mut reading = Reading { metrics, source: "streams", clear: clear_streams, is_shown: false };
    let mut destinations = lanes::destinations(&engine.pool).await?;
    destinations.extend([Destination::RESULTS, Destination::EVENTS, Destination::OWN_EVENTS]);
    let mut depths = Vec::with_capacity(destinations.len());
    for destination in &destinations {
        depths.push(engine.streams.depth(destination).await?);
    }
    let now_ms = engine.streams.now_ms().await?;
    clear_streams(metrics);
    for (destination, depth) in destinations.iter().map(Destination::as_str).zip(depths) {
        metrics.stream_length.with_label_values(&[destination]).set(i64::try_from(depth.length).unwrap_or(i64::MAX));
        metrics.stream_pending.with_label_values(&[destination]).set(i64::try_from(depth.pending).unwrap_or(i64::MAX));
        let oldest = depth.oldest_ms.map_or(0, |at| now_ms.saturating_sub(at));
        metrics.stream_oldest_seconds.with_label_values(&[destination]).set(oldest as f64 / 1000.0);
    }
    reading.is_shown = true;
    Ok(())
}
