//! The problems that concern the stores: why submissions are refused, why Redis takes nothing, and what PostgreSQL has lost.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chrono::{DateTime, SecondsFormat, Utc};

use super::super::{Api, Caller};
use super::labels::{Label as L, fill};
use super::preferences::Preferences;
use super::problems::Problem;
use crate::health::{Cause, Report, Trouble};
use crate::store::consumer_lag::{self, ConsumerLag};
use crate::store::dead_letters::TenantScope;
use crate::store::recovery::data_losses::{self, DataLoss};
use crate::store::storage::{self, Storage};
use crate::store::{Pool, StoreError, StoreResult, instances::health_checks};
use crate::stream::Streams;

/// The status does not wait longer for Redis.
const REDIS_LIMIT: Duration = Duration::from_millis(500);
/// A consumer that is further behind is a problem; the alert has the same threshold.
const LAG_SECONDS_MAX: f64 = 300.0;

/// What is known about the stores. Each source can be unavailable, so each is added separately.
#[derive(Clone, Debug, Default)]
pub struct StoreFacts {
    reports: Vec<Report>,
    /// What the reader has found itself. The reports of the processes are more exact, so it counts only without one.
    found: Option<Trouble>,
    losses: Vec<DataLoss>,
    consumers: Vec<ConsumerLag>,
    /// Empty for a tenant's token: it describes the whole server.
    storage: Storage,
    hides_details: bool,
}

impl StoreFacts {
    /// What PostgreSQL knows. Without any heartbeat it is asked whether it takes writes at all.
    pub(super) async fn read(pool: &Pool, whose: TenantScope<'_>, has_heartbeat: bool) -> StoreResult<StoreFacts> {
        let mut consumers = consumer_lag::of_log(pool).await?;
        consumers.retain(|lag| whose.include_unowned || lag.tenant == whose.tenant);
        Ok(StoreFacts {
            consumers,
            reports: health_checks::reports(pool).await?,
            found: if has_heartbeat { None } else { health_checks::write_blocker(pool).await?.map(Trouble::from) },
            losses: data_losses::list(pool, whose, true).await?,
            storage: if whose.include_unowned { storage::read(pool).await? } else { Storage::default() },
            hides_details: !whose.include_unowned,
        })
    }

    /// PostgreSQL could not be read.
    pub fn unreadable(pool: &Pool, error: &StoreError) -> StoreFacts {
        StoreFacts { found: Some(Trouble::of_postgres(pool, error)), ..StoreFacts::default() }
    }

    /// Adds what a process has left in Redis.
    pub async fn add_shared(&mut self, streams: &Streams) {
        let (shared, ()) =
            tokio::join!(tokio::time::timeout(REDIS_LIMIT, streams.shared_report()), self.add_groups(streams));
        if let Ok(Ok(Some((_, report)))) = shared {
            self.reports.push(report);
        }
    }

    /// Adds the lag of the consumer groups, if Redis answers.
    pub(super) async fn add_groups(&mut self, streams: &Streams) {
        if let Ok(Ok(lags)) = tokio::time::timeout(REDIS_LIMIT / 2, streams.group_lags()).await {
            self.consumers.extend(lags);
        }
    }

    /// Adds what the answering process knows.
    pub(in super::super) fn add_own(&mut self, api: &Api, caller: &Caller) {
        self.hides_details = !caller.is_environment_admin;
        self.reports.push(api.health.report());
    }

    /// Is a process known to run, or known to be unable to write its heartbeat?
    pub(super) fn explains_missing_heartbeats(&self) -> bool {
        !self.reports.is_empty() || self.found.is_some()
    }

    /// The problems in English.
    pub fn problems(&self) -> Vec<Problem> {
        self.problems_for(Preferences::DEFAULT)
    }

    /// One problem for each cause, with the hosts that report it, and one for each open loss.
    pub(super) fn problems_for(&self, preferences: Preferences) -> Vec<Problem> {
        let mut causes: BTreeMap<Cause, (&Trouble, BTreeSet<&str>)> = BTreeMap::new();
        for report in &self.reports {
            for trouble in &report.troubles {
                causes.entry(trouble.cause).or_insert((trouble, BTreeSet::new())).1.insert(&report.hostname);
            }
        }
        if let Some(found) = &self.found
            && (found.cause == Cause::OutdatedServer || !causes.keys().any(|cause| cause.refuses_submissions()))
        {
            causes.entry(found.cause).or_insert((found, BTreeSet::new()));
        }
        let troubles = causes.into_values().map(|(trouble, hosts)| {
            let (cause, advice) = labels(trouble.cause);
            let effect = if trouble.cause.refuses_submissions() { L::SubmissionsAreRefused } else { L::DispatchWaits };
            let mut text = fill(preferences.label(effect), &[preferences.label(cause)]);
            if !hosts.is_empty() {
                text = format!("{text} ({})", Vec::from_iter(hosts).join(", "));
            }
            let detail = trouble.detail.clone().filter(|_| !self.hides_details);
            Problem { detail, ..urgent(trouble.cause.code(), text, preferences.label(advice)) }
        });
        let behind =
            self.consumers.iter().filter(|lag| lag.seconds > LAG_SECONDS_MAX).map(|lag| lagging(preferences, lag));
        let storage = super::storage_problems::problems(&self.storage, preferences);
        troubles.chain(behind).chain(self.losses.iter().map(|loss| lost(preferences, loss))).chain(storage).collect()
    }
}

fn urgent(code: String, text: String, advice: &'static str) -> Problem {
    Problem { urgent: true, text, advice, code: Some(code), detail: None, place: None }
}

fn lost(preferences: Preferences, loss: &DataLoss) -> Problem {
    let time = |at: DateTime<Utc>| match preferences.zone {
        chrono_tz::UTC => at.to_rfc3339_opts(SecondsFormat::Millis, true),
        _ => preferences.time_as(at, "%Y-%m-%d %H:%M:%S%.3f"),
    };
    let from = loss.lost_from.map_or_else(|| preferences.label(L::UnknownTime).to_owned(), time);
    let text = fill(preferences.label(L::DataWasLost), &[&from, &time(loss.lost_until), &loss.missing.to_string()]);
    urgent("data_loss".to_owned(), text, preferences.label(L::DataLossAdvice))
}

fn lagging(preferences: Preferences, lag: &ConsumerLag) -> Problem {
    let (text, advice) = match &*lag.kind {
        "group" => (L::GroupLags, L::GroupLagAdvice),
        "reader" => (L::ReaderLags, L::ReaderLagAdvice),
        _ => (L::EndpointLags, L::EndpointLagAdvice),
    };
    let name = if lag.tenant.is_empty() { lag.name.clone() } else { format!("{} ({})", lag.name, lag.tenant) };
    let behind = super::parts::span(preferences, chrono::TimeDelta::seconds(lag.seconds as i64));
    let text = fill(preferences.label(text), &[&name, &behind]);
    Problem { urgent: false, ..urgent("consumer_lag".to_owned(), text, preferences.label(advice)) }
}

const fn labels(cause: Cause) -> (L, L) {
    match cause {
        Cause::OutdatedServer => (L::CauseOutdatedServer, L::OutdatedServerAdvice),
        Cause::PostgresReadOnly => (L::CausePostgresReadOnly, L::PostgresReadOnlyAdvice),
        Cause::PostgresNoStandby => (L::CausePostgresNoStandby, L::PostgresNoStandbyAdvice),
        Cause::PostgresDiskFull => (L::CausePostgresDiskFull, L::PostgresDiskFullAdvice),
        Cause::PostgresConnections => (L::CausePostgresConnections, L::PostgresConnectionsAdvice),
        Cause::PostgresDenied => (L::CausePostgresDenied, L::PostgresDeniedAdvice),
        Cause::PostgresUnreachable => (L::CausePostgresUnreachable, L::PostgresUnreachableAdvice),
        Cause::PostgresSlow => (L::CausePostgresSlow, L::PostgresSlowAdvice),
        Cause::PostgresError => (L::CausePostgresError, L::PostgresErrorAdvice),
        Cause::Overloaded => (L::CauseOverloaded, L::OverloadedAdvice),
        Cause::RedisFull => (L::CauseRedisFull, L::RedisFullAdvice),
        Cause::RedisReadOnly => (L::CauseRedisReadOnly, L::RedisReadOnlyAdvice),
        Cause::RedisUnreachable => (L::CauseRedisUnreachable, L::RedisUnreachableAdvice),
        Cause::Internal => (L::CauseInternal, L::InternalAdvice),
    }
}
