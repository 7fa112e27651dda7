//! Why this process refuses submissions or cannot use Redis. It is kept in memory, so the status can report it while
//! the stores are down.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::store::{Pool, StoreError};
use crate::stream::StreamError;

/// A refused submission is reported at least this long.
const REPORTED_MIN: Duration = Duration::from_secs(30);
/// And this long while no other submission is accepted.
const REPORTED_MAX: Duration = Duration::from_secs(15 * 60);

/// What is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// The only writable server is older than one that was used before.
    OutdatedServer,
    /// It is a standby, or set to read-only.
    PostgresReadOnly,
    /// Commits wait for a synchronous standby.
    PostgresNoStandby,
    /// Its disk is full.
    PostgresDiskFull,
    /// It allows no more connections.
    PostgresConnections,
    /// The login or its certificate is rejected, or a privilege is missing.
    PostgresDenied,
    /// There is no connection.
    PostgresUnreachable,
    /// It hangs, is overloaded, or a table is locked.
    PostgresSlow,
    /// It reports some other error.
    PostgresError,
    /// A limit of the service itself is reached.
    Overloaded,
    /// It has reached `maxmemory`.
    RedisFull,
    /// It is a replica, lacks replicas, or cannot save.
    RedisReadOnly,
    /// There is no connection, or no answer.
    RedisUnreachable,
    /// An error of the service, or a cause that only a newer version knows.
    #[serde(other)]
    Internal,
}

impl Cause {
    /// The name in the status and the metrics.
    pub fn code(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    /// Submissions do not need Redis.
    pub const fn refuses_submissions(self) -> bool {
        !matches!(self, Cause::RedisFull | Cause::RedisReadOnly | Cause::RedisUnreachable)
    }
}

/// Causes by the beginning of PostgreSQL's error code.
const POSTGRES_CODES: [(Cause, &[&str]); 6] = [
    (Cause::PostgresReadOnly, &["25006"]),
    (Cause::PostgresDiskFull, &["53100"]),
    (Cause::PostgresConnections, &["53300"]),
    (Cause::PostgresDenied, &["28", "42501"]),
    (Cause::PostgresSlow, &["40P01", "55P03", "57014"]),
    (Cause::PostgresUnreachable, &["57P"]),
];

/// Causes by our own messages about a missing connection, which do not depend on the server's language. The first match counts.
const CONNECTION_PHRASES: [(Cause, &[&str]); 5] = [
    (Cause::PostgresReadOnly, &["read-only", "not allow writes"]),
    (Cause::PostgresConnections, &["sqlstate 53300"]),
    (Cause::PostgresDenied, &["check database_url", "password", "certificate"]),
    (Cause::PostgresSlow, &["no answer", "timeout", "stayed busy"]),
    (Cause::PostgresError, &["migrated"]),
];

const REDIS_PHRASES: [(Cause, &[&str]); 2] =
    [(Cause::RedisFull, &["maxmemory"]), (Cause::RedisReadOnly, &["replica", "misconf", "masterdown"])];

/// A cause, and what the store said.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trouble {
    /// What is wrong.
    pub cause: Cause,
    /// The store's error. It can name addresses and quote rows.
    pub detail: Option<String>,
}

impl From<Cause> for Trouble {
    fn from(cause: Cause) -> Trouble {
        Trouble { cause, detail: None }
    }
}

impl Trouble {
    /// The trouble behind an error of this pool.
    pub fn of_postgres(pool: &Pool, error: &StoreError) -> Trouble {
        let cause = match error {
            _ if pool.outdated_server().is_some() => Cause::OutdatedServer,
            StoreError::Unavailable(text) => {
                return Trouble::matching(text, &CONNECTION_PHRASES, Cause::PostgresUnreachable);
            }
            StoreError::Temporary { sqlstate, .. } => {
                let known =
                    POSTGRES_CODES.iter().find(|(_, codes)| codes.iter().any(|code| sqlstate.starts_with(code)));
                known.map_or(Cause::PostgresError, |(cause, _)| *cause)
            }
            StoreError::Refused(_) => Cause::PostgresError,
        };
        Trouble::matching(error.message(), &[], cause)
    }

    /// The trouble behind an error of Redis.
    pub fn of_redis(error: &StreamError) -> Trouble {
        Trouble::matching(&error.to_string(), &REDIS_PHRASES, Cause::RedisUnreachable)
    }

    fn matching(text: &str, phrases: &[(Cause, &[&str])], otherwise: Cause) -> Trouble {
        let lower = text.to_lowercase();
        let found = phrases.iter().find(|(_, phrases)| phrases.iter().any(|phrase| lower.contains(phrase)));
        Trouble {
            cause: found.map_or(otherwise, |(cause, _)| *cause),
            detail: Some(crate::actors::steward::sanitised(text)),
        }
    }
}

/// The troubles of one process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Its host.
    pub hostname: String,
    /// At most one that refuses submissions, and one of Redis.
    pub troubles: Vec<Trouble>,
}

/// The results of one store's probes. A single failure is not reported: every restart of a store causes one.
#[derive(Debug, Default)]
struct Probed {
    has_failed: bool,
    trouble: Option<Trouble>,
}

impl Probed {
    fn note(&mut self, trouble: Option<Trouble>) {
        let had_failed = std::mem::replace(&mut self.has_failed, trouble.is_some());
        self.trouble = trouble.filter(|_| had_failed);
    }
}

#[derive(Debug, Default)]
struct State {
    postgres: Probed,
    redis: Probed,
    refusal: Option<(Instant, Trouble)>,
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
    pub fn probed(&self, postgres: Option<Trouble>, redis: Option<Trouble>) {
        let mut state = self.state();
        if state.postgres.has_failed && postgres.is_none() {
            state.refusal = None;
        }
        // Submissions have connections of their own, so they can succeed while the probe gets none.
        let works = self.has_just_accepted.swap(false, Ordering::Relaxed);
        state.postgres.note(postgres.filter(|_| !works));
        state.redis.note(redis);
    }

    /// A submission was answered with 5xx.
    pub fn refused(&self, trouble: Trouble) {
        self.has_accepted.store(false, Ordering::Relaxed);
        self.state().refusal = Some((Instant::now(), trouble));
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
    pub fn report(&self) -> Report {
        let state = self.state();
        let limit = if self.has_accepted.load(Ordering::Relaxed) { REPORTED_MIN } else { REPORTED_MAX };
        let refusal = state.refusal.as_ref().filter(|(at, _)| at.elapsed() < limit).map(|(_, trouble)| trouble);
        let troubles = state.postgres.trouble.as_ref().or(refusal).into_iter().chain(&state.redis.trouble);
        Report { hostname: crate::actors::heartbeat::hostname(), troubles: troubles.cloned().collect() }
    }
}
