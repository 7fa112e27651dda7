//! HealthReporter: finds out whether the stores accept writes, and reports to the metrics and the other processes.
//!
//! Boundary: none; repeating its work is harmless.
//! Takes: one probe of each store, one of the other hosts of PostgreSQL, and the submissions that this process has refused.
//! Leaves: the causes in memory, in gauges, and in whichever store still takes them.
//! If it dies here: the next pass probes again.
//! Poison: none.
//!
//! Since either store could be the one that's failing, it writes its findings to both. It also watches for a standby
//! that was promoted while the primary is still working.

use std::sync::Arc;
use std::time::Duration;

use judge_relay_base::telemetry::{METRICS, by_label};
use judge_relay_operations::delivery::database_disk;
use judge_relay_operations::recovery::watermark_feed::{Feed, FeedWatch};
use judge_relay_protocol::health::{HealthCause, StoreFault};
use judge_relay_store::Pool;
use judge_relay_store::delivery::instances::health_checks;
use judge_relay_supervision::Progress;
use tokio::time::timeout;

use crate::actors::Engine;
use crate::actors::periodic::{Periodic, Schedule};

/// The actor's name.
pub const NAME: &str = "HealthReporter";
/// The interval between probes.
const EVERY: Duration = Duration::from_secs(2);
/// The interval while both stores are healthy.
const EVERY_IDLE: Duration = Duration::from_secs(5);
/// The limit of a probe of PostgreSQL, and of writing the report to it.
const LIMIT: Duration = Duration::from_secs(3);

/// The actor.
pub struct HealthReporter(pub Arc<Engine>);

impl Periodic for HealthReporter {
    const SCHEDULE: Schedule = Schedule::new(NAME, EVERY).idle_up_to(EVERY_IDLE);

    async fn pass(&mut self) -> anyhow::Result<Progress> {
        let (progress, connector) = (pass(&self.0).await, self.0.pool.connector());
        connector.look_for_primaries().await;
        if connector.has_several_hosts() {
            let shared = timeout(LIMIT, self.0.streams.change_rivals(|stored| connector.merge_rivals(stored))).await;
            if !matches!(shared, Ok(Ok(()))) {
                log::debug!("{NAME}: the rivals of the primary are not copied to Redis: {shared:?}");
            }
        }
        METRICS.several_primaries.set(i64::from(!connector.rival_primaries().is_empty()));
        Ok(progress)
    }
}

/// One pass. It logs no outage: the actors that need the store do.
pub async fn pass(engine: &Engine) -> Progress {
    let (postgres, redis) = tokio::join!(probe_postgres(&engine.pool), engine.streams.takes_writes());
    engine.health.probed(postgres, redis.err().as_ref().map(judge_relay_operations::delivery::health::of_redis));
    let report = engine.health.report();
    show(&report.troubles);
    let requires_fsync = !engine.config.accepts_fsync_off;
    let write = health_checks::write(&engine.pool, engine.instance, &report.troubles, requires_fsync);
    let written = timeout(LIMIT, write).await;
    // Without a heartbeat nobody reads the row, so every refusal goes to Redis too.
    let refuses = report.troubles.iter().any(|trouble| trouble.cause.refuses_submissions());
    let shared = engine.streams.share_report(engine.instance, refuses.then_some(&report)).await;
    if !matches!((&written, &shared), (Ok(Ok(())), Ok(()))) {
        log::debug!("{NAME}: cannot store the health report: {written:?}, {shared:?}");
    }
    if engine.health.is_well() { Progress::Idle } else { Progress::Rest(EVERY) }
}

/// Reports in the actor's place during start-up, while no actor runs passes. It leaves a Redis alone that other replicas are
/// working with: they may belong to another database.
pub(crate) async fn report_during_start(engine: &Engine) -> std::convert::Infallible {
    let mut watch = FeedWatch::default();
    loop {
        tokio::time::sleep(EVERY).await;
        if watch.look(&engine.streams).await == Feed::Stopped {
            pass(engine).await;
        } else {
            engine.health.probed(probe_postgres(&engine.pool).await, None);
            show(&engine.health.report().troubles);
        }
    }
}

async fn probe_postgres(pool: &Pool) -> Option<StoreFault> {
    let probe = async {
        match health_checks::write_blocker(pool).await? {
            None if database_disk::is_full() => Ok(Some(HealthCause::PostgresDiskFull)),
            None => health_checks::try_inserts(pool).await.map(|()| None),
            cause => Ok(cause),
        }
    };
    match timeout(LIMIT, probe).await {
        Ok(Ok(cause)) => cause.map(StoreFault::from),
        Ok(Err(error)) => Some(judge_relay_operations::delivery::health::of_postgres(pool, &error)),
        Err(_) => Some(HealthCause::PostgresSlow.into()),
    }
}

fn show(troubles: &[StoreFault]) {
    let of_kind = |is_of_kind: fn(HealthCause) -> bool| {
        troubles.iter().map(|trouble| trouble.cause).find(|cause| is_of_kind(*cause)).map(HealthCause::code)
    };
    for (gauges, current) in [
        (&METRICS.start_waiting, of_kind(HealthCause::is_start)),
        (&METRICS.submissions_refused, of_kind(|cause| cause.refuses_submissions() && !cause.is_start())),
        (&METRICS.redis_failing, of_kind(HealthCause::is_of_redis)),
    ] {
        for code in current.clone().into_iter().chain(by_label(gauges).into_iter().map(|(code, _)| code)) {
            gauges.with_label_values(&[&code]).set(i64::from(current.as_ref() == Some(&code)));
        }
    }
}
