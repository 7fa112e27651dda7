//! Why this process refuses requests or cannot use Redis. It is kept in memory, so the status can report it while
//! the stores are down.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use judge_relay_protocol::health::{HealthCause, HealthReport, StoreFault};
use judge_relay_store::{Pool, StoreError};
use judge_relay_stream::StreamError;
use tokio::time::Instant;

use super::database_disk;

/// A refused request is reported at least this long.
const REPORTED_MIN: Duration = Duration::from_secs(30);
/// And this long if only an accepted submission can show that its cause has ended.
const REPORTED_MAX: Duration = Duration::from_secs(15 * 60);
/// A write that Redis rejected for lack of memory is reported this long. The publishers retry several times meanwhile.
const REDIS_FULL_REPORTED: Duration = Duration::from_secs(10);

/// The cause of an error of this pool.
pub fn of_postgres(pool: &Pool, error: &StoreError) -> StoreFault {
    let cause = if pool.outdated_server().is_some() { HealthCause::OutdatedServer } else { cause_of(error) };
    fault(cause, error.message())
}

/// The error's own cause, unless a full disk is behind it.
pub fn cause_of(error: &StoreError) -> HealthCause {
    use HealthCause::*;
    match error.cause() {
        PostgresUnreachable | PostgresRestarting if database_disk::explains_crash() => PostgresDiskFull,
        PostgresError if database_disk::is_full() => PostgresDiskFull,
        cause => cause,
    }
}

/// The cause of an error of Redis.
pub fn of_redis(error: &StreamError) -> StoreFault {
    fault(error.cause(), &error.to_string())
}

fn fault(cause: HealthCause, detail: &str) -> StoreFault {
    StoreFault { cause, detail: Some(judge_relay_base::visible::sanitised(detail)) }
}

/// Whether the probes report this cause for as long as it lasts. They insert no row, so they miss a full disk on
/// another machine, or a trigger that fails.
const fn is_found_by_probes(cause: HealthCause) -> bool {
    !matches!(
        cause,
        HealthCause::PostgresDiskFull
            | HealthCause::PostgresDenied
            | HealthCause::PostgresError
            | HealthCause::Overloaded
            | HealthCause::Internal
    )
}

/// The results of one store's probes. A single failure is not reported: every restart of a store causes one.
#[derive(Debug, Default)]
struct Probed {
    has_failed: bool,
    trouble: Option<StoreFault>,
}

impl Probed {
    fn note(&mut self, trouble: Option<StoreFault>) {
        let had_failed = std::mem::replace(&mut self.has_failed, trouble.is_some());
        self.trouble = trouble.filter(|_| had_failed);
    }
}

#[derive(Debug, Default)]
struct State {
    postgres: Probed,
    redis: Probed,
    refusal: Option<(Instant, StoreFault)>,
    read_refusal: Option<(Instant, StoreFault)>,
    redis_full: Option<(Instant, StoreFault)>,
}

/// What the probes and the answers to submissions have shown.
#[derive(Debug, Default)]
pub struct Health {
    state: Mutex<State>,
    /// Was a submission accepted since the last refusal?
    has_accepted: AtomicBool,
    /// And since the last probe?
    has_just_accepted: AtomicBool,
}

impl Health {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Both stores were probed. The end of an outage also ends the refusals that it caused.
    pub fn probed(&self, postgres: Option<StoreFault>, redis: Option<StoreFault>) {
        let mut state = self.state();
        if state.postgres.has_failed && postgres.is_none() {
            state.refusal = None;
        }
        // Submissions have connections of their own, so they can succeed while the probe gets none.
        let works = self.has_just_accepted.swap(false, Ordering::Relaxed);
        state.postgres.note(postgres.filter(|_| !works));
        state.redis.note(redis);
    }

    /// A write to Redis failed. The probes alone would miss a Redis at its limit, where their few bytes often still fit.
    pub fn redis_rejected(&self, error: &StreamError) {
        if error.cause() == HealthCause::RedisFull {
            self.state().redis_full = Some((Instant::now(), of_redis(error)));
        }
    }

    /// A submission was answered with 5xx.
    pub fn refused(&self, trouble: StoreFault) {
        self.has_accepted.store(false, Ordering::Relaxed);
        self.state().refusal = Some((Instant::now(), trouble));
    }

    /// Another request than a submission was answered with 503, because of the limit that `detail` names.
    pub fn refused_read(&self, detail: Option<String>) {
        self.state().read_refusal = Some((Instant::now(), StoreFault { cause: HealthCause::ReadsOverloaded, detail }));
    }

    /// A submission was accepted.
    pub fn accepted(&self) {
        self.has_accepted.store(true, Ordering::Relaxed);
        self.has_just_accepted.store(true, Ordering::Relaxed);
    }

    /// Nothing is reported, and the last probes succeeded.
    pub fn is_well(&self) -> bool {
        let has_troubles = !self.report().troubles.is_empty();
        let state = self.state();
        !(has_troubles || state.postgres.has_failed || state.redis.has_failed)
    }

    /// What is wrong now. A probe has more time than a caller, so it knows the cause better.
    pub fn report(&self) -> HealthReport {
        let state = self.state();
        let has_accepted = self.has_accepted.load(Ordering::Relaxed);
        let limit = |cause| if has_accepted || is_found_by_probes(cause) { REPORTED_MIN } else { REPORTED_MAX };
        let refusal = state.refusal.as_ref().filter(|(at, fault)| at.elapsed() < limit(fault.cause));
        let refusal = refusal.map(|(_, fault)| fault);
        let of_submissions = state.postgres.trouble.as_ref().or(refusal);
        let of_reads =
            state.read_refusal.as_ref().filter(|(at, _)| at.elapsed() < REPORTED_MIN).map(|(_, fault)| fault);
        let redis_full = state.redis_full.as_ref().filter(|(at, _)| at.elapsed() < REDIS_FULL_REPORTED);
        let of_redis = state.redis.trouble.as_ref().or(redis_full.map(|(_, fault)| fault));
        let troubles = of_submissions.into_iter().chain(of_reads).chain(of_redis);
        HealthReport { hostname: judge_relay_base::environment::hostname(), troubles: troubles.cloned().collect() }
    }
}
