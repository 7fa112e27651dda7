//! The problems that concern the stores: why submissions are refused, why Redis takes nothing, and what PostgreSQL has lost.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use judge_relay_base::dns::DnsFault;
use judge_relay_protocol::Destination;
use judge_relay_protocol::consumer_lag::ConsumerLag;
use judge_relay_protocol::health::{HealthCause, HealthReport, StoreFault};
use judge_relay_store::db::locks::{self, Lock};
use judge_relay_store::db::migrations::waits::{self, MigrationWait};
use judge_relay_store::db::missing_rows::{self, MissingRows};
use judge_relay_store::db::privileges::{self, WrongRights};
use judge_relay_store::delivery::instances::health_checks;
use judge_relay_store::events::consumer_lag::{self, EventRetention};
use judge_relay_store::operator::dead_letters::TenantScope;
use judge_relay_store::recovery::copies::decision;
use judge_relay_store::recovery::data_losses::{self, DataLoss};
use judge_relay_store::recovery::loose_ends::{self, LooseEnds};
use judge_relay_store::recovery::missed_events::{self, MissedEvents};
use judge_relay_store::reports::storage::{self, Storage};
use judge_relay_store::{Pool, StoreError, StoreResult};
use judge_relay_stream::{BlockingGroup, Shortage, StreamResult, Streams};

use super::notice::ranked;
use super::{JudgingFacts, Notice, NoticeCode as C, StatusText as T, Subject};
use crate::common::phrase::Argument;
use crate::common::shell;
use crate::delivery::health::{self, Health};

/// The status does not wait longer for Redis.
const REDIS_LIMIT: Duration = Duration::from_millis(500);
/// Nor for a connection of its own to PostgreSQL.
const SINGLE_LIMIT: Duration = Duration::from_secs(2);
/// A consumer that is further behind gets a notice.
const LAG_SECONDS_MAX: f64 = 300.0;
/// So do events that have waited longer to be published, and results that have waited longer in Redis.
const WAIT_SECONDS_MAX: f64 = 120.0;

/// What is known about the stores. Each source can be unavailable, so each is added separately.
#[derive(Clone, Debug, Default)]
pub struct StoreFacts {
    reports: Vec<HealthReport>,
    /// What the reader has found itself. The reports of the processes are more exact, so it counts only without one.
    found: Option<StoreFault>,
    /// That fault concerns only some tables, so submissions may still be accepted.
    is_partial: bool,
    /// The reader has failed to read the tables. The replicas have their own connections, and may be working.
    is_unreadable: bool,
    /// Read only if something waits.
    locks: Vec<Lock>,
    /// Whether any replica has a heartbeat; `None`: not known.
    is_served: Option<bool>,
    migration_wait: Option<MigrationWait>,
    missing_rows: Option<MissingRows>,
    losses: Vec<DataLoss>,
    /// The tenant whose missing submissions the losses count.
    tenant: String,
    /// The servers that take writes, if there are several.
    primaries: Vec<String>,
    /// The hosts to which no failover leads.
    barred: Vec<String>,
    /// Of the reader's own lookups of the stores.
    dns_faults: Vec<DnsFault>,
    /// The replicas that wait to hear whether the database is a copy.
    undecided: Vec<String>,
    /// Empty for a tenant's token.
    rights: Vec<WrongRights>,
    consumers: Vec<ConsumerLag>,
    retention: EventRetention,
    /// The notice about results that wait in Redis.
    spilled: Option<Notice>,
    /// Empty for a tenant's token.
    loose_ends: LooseEnds,
    missed_events: Vec<MissedEvents>,
    shortage: Shortage,
    lacks_fsync: bool,
    /// Empty for a tenant's token: it describes the whole server.
    storage: Storage,
    /// How to move the data of `up` to a newer PostgreSQL. None for a tenant's token.
    upgrade_note: Option<String>,
    hides_details: bool,
}

impl StoreFacts {
    /// What PostgreSQL knows. Without any heartbeat it is asked whether it takes writes at all.
    pub(super) async fn read(pool: &Pool, whose: TenantScope<'_>, judging: &JudgingFacts) -> StoreResult<StoreFacts> {
        let has_heartbeat = !judging.processes.is_empty();
        let mut consumers = consumer_lag::of_log(pool).await?;
        consumers.retain(|lag| whose.include_unowned || lag.tenant == whose.tenant);
        let migration_wait = waits::read(&mut *pool.get().await?).await?;
        // A command may run with another role than the service.
        let mut connection = pool.get().await?;
        let service_role = decision::service_role(&mut connection).await?;
        let missing_rows = missing_rows::find(&mut connection, service_role.as_deref()).await?;
        let rights = match whose.include_unowned {
            true => privileges::wrong_rights(&mut connection, service_role.as_deref()).await?,
            false => Vec::new(),
        };
        drop(connection);
        Ok(StoreFacts {
            consumers,
            retention: consumer_lag::retention(pool).await?,
            spilled: None,
            loose_ends: if whose.include_unowned {
                loose_ends::read(pool, judging.lanes_add_up).await?
            } else {
                LooseEnds::default()
            },
            missed_events: missed_events::list(pool).await?,
            shortage: Shortage::default(),
            lacks_fsync: health_checks::lacks_fsync(pool).await?,
            missing_rows,
            is_partial: false,
            is_unreadable: false,
            locks: Vec::new(),
            is_served: Some(has_heartbeat),
            migration_wait,
            reports: health_checks::reports(pool).await?,
            found: if has_heartbeat { None } else { health_checks::write_blocker(pool).await?.map(StoreFault::from) },
            losses: data_losses::list(pool, whose, true).await?,
            tenant: whose.tenant.to_owned(),
            primaries: pool.connector().rival_primaries(),
            barred: pool.connector().barred_hosts(),
            dns_faults: pool.connector().dns_faults(),
            undecided: decision::waiting_hosts(pool).await?,
            rights,
            storage: if whose.include_unowned { storage::read(pool).await? } else { Storage::default() },
            upgrade_note: if whose.include_unowned { upgrade_note() } else { None },
            hides_details: !whose.include_unowned,
        })
    }

    /// Adds the locks that hold the service up.
    pub(super) async fn read_locks(&mut self, pool: &Pool, endpoint_lockers: &[String]) -> StoreResult<()> {
        self.locks = locks::list(&mut *pool.get().await?, endpoint_lockers).await?;
        Ok(())
    }

    /// The tables could not be read. A pending migration or a lock may be why; the search for locks ends after `limit`.
    pub async fn unreadable(pool: &Pool, error: &StoreError, limit: Duration) -> StoreFacts {
        let fault = health::of_postgres(pool, error);
        let migration_wait = match fault.cause {
            HealthCause::Migrating | HealthCause::PostgresError => migration_wait_without_pool(pool).await,
            _ => None,
        };
        let missing_rows = match fault.cause {
            HealthCause::PostgresError => missing_rows_without_pool(pool, limit).await,
            _ => None,
        };
        let is_slow = fault.cause == HealthCause::PostgresSlow;
        let locks = if is_slow { locks_without_pool(pool, limit).await.unwrap_or_default() } else { Vec::new() };
        let lacks_right = fault.cause == HealthCause::PostgresDenied && matches!(error, StoreError::Temporary { .. });
        let found = match (&migration_wait, &missing_rows) {
            (Some(_), _) => Some(HealthCause::Migrating.into()),
            (None, Some(MissingRows::Hidden { is_service: false, .. })) => None,
            (None, _) => Some(fault),
        };
        StoreFacts {
            is_partial: lacks_right || locks.iter().any(|lock| lock.blocks_reads),
            is_unreadable: true,
            missing_rows,
            locks,
            found,
            migration_wait,
            barred: pool.connector().barred_hosts(),
            dns_faults: pool.connector().dns_faults(),
            ..StoreFacts::default()
        }
    }

    /// The same if the first tables could be read. A timeout is then no fault by itself, because a backlog causes it too.
    pub async fn partly_unreadable(pool: &Pool, error: &StoreError, limit: Duration) -> StoreFacts {
        let facts = StoreFacts::unreadable(pool, error, limit).await;
        let is_fault = |found: &StoreFault| facts.is_partial || found.cause != HealthCause::PostgresSlow;
        let found = facts.found.clone().filter(is_fault);
        StoreFacts { found, is_partial: true, ..facts }
    }

    /// Adds what a process has left in Redis.
    pub async fn add_shared(&mut self, streams: &Streams) {
        let (shared, ()) =
            tokio::join!(tokio::time::timeout(REDIS_LIMIT, streams.shared_report()), self.add_groups(streams));
        if let Ok(Ok(Some((_, report)))) = shared {
            // A replica shares its start only while no other one works.
            if report.troubles.iter().any(|trouble| trouble.cause.is_start()) {
                self.is_served.get_or_insert(false);
            }
            self.reports.push(report);
        }
    }

    /// [`StoreFacts::read_streams`] as far as Redis responds in time, and any failures to look up its host.
    pub async fn add_groups(&mut self, streams: &Streams) {
        let read = tokio::time::timeout(REDIS_LIMIT, self.read_streams(streams)).await;
        if !matches!(read, Ok(Ok(()))) {
            log::debug!("the status is shown without some of Redis's numbers: {read:?}");
        }
        self.dns_faults.extend(streams.dns_faults());
    }

    /// Adds the consumer groups' lag, any shortage of memory, and waiting results.
    pub async fn read_streams(&mut self, streams: &Streams) -> StreamResult<()> {
        let (lags, shortage, spilled) = tokio::join!(
            async { streams.group_lags().await.map(|lags| self.consumers.extend(lags)) },
            async { streams.shortage().await.map(|shortage| self.shortage = shortage) },
            async { spilled(streams).await.map(|notice| self.spilled = notice) },
        );
        lags.and(shortage).and(spilled)
    }

    /// Adds what a shortage of Redis's memory is doing to the events.
    pub fn add_shortage(&mut self, shortage: Shortage) {
        self.shortage = shortage;
    }

    /// Adds what the answering process knows.
    pub fn add_own(&mut self, health: &Health, shows_details: bool) {
        self.hides_details = !shows_details;
        self.reports.push(health.report());
    }

    /// Is a process known to run, or known to be unable to write its heartbeat?
    pub(super) fn explains_missing_heartbeats(&self) -> bool {
        let are_rows_to_blame = match &self.missing_rows {
            Some(MissingRows::Hidden { is_service: false, tables, .. }) => {
                tables.iter().any(|name| name == "instances")
            }
            missing => missing.is_some(),
        };
        !self.reports.is_empty() || self.found.is_some() || are_rows_to_blame
    }

    /// The causes that the replicas report, as far as they are faults of a store.
    fn store_faults(&self) -> impl Iterator<Item = HealthCause> {
        let causes = self.reports.iter().flat_map(|report| &report.troubles).map(|trouble| trouble.cause);
        let is_of_api =
            |cause| matches!(cause, HealthCause::Overloaded | HealthCause::ReadsOverloaded | HealthCause::Internal);
        causes.filter(move |cause| !cause.is_start() && !is_of_api(*cause))
    }

    /// Does a store's fault, or an open decision about it, keep jobs from being sent?
    pub(super) fn stops_judging(&self) -> bool {
        self.store_faults().next().is_some() || !self.undecided.is_empty()
    }

    /// Does a replica report a fault of PostgreSQL?
    pub(super) fn stops_postgres(&self) -> bool {
        self.store_faults().any(|cause| !cause.is_of_redis())
    }

    pub(super) fn has_locks(&self) -> bool {
        !self.locks.is_empty()
    }

    /// Adds the sessions that hold locks to a notice about something that waits.
    pub(super) fn with_locks(&self, notice: Notice) -> Notice {
        if self.locks.is_empty() {
            return notice;
        }
        let parts: Vec<String> = self.locks.iter().map(Lock::to_string).chain(notice.detail.clone()).collect();
        Notice { detail: (!self.hides_details).then(|| parts.join("; ")), ..notice.advising(T::LockAdvice) }
    }

    /// One notice for each cause, with the hosts that report it, and one for each open loss.
    pub fn problems(&self) -> Vec<Notice> {
        let mut causes: BTreeMap<HealthCause, (&StoreFault, BTreeSet<&str>)> = BTreeMap::new();
        for report in &self.reports {
            for trouble in &report.troubles {
                causes.entry(trouble.cause).or_insert((trouble, BTreeSet::new())).1.insert(&report.hostname);
            }
        }
        let has_refusal = causes.keys().any(|cause| cause.refuses_submissions());
        if let Some(found) = &self.found
            && (found.cause == HealthCause::OutdatedServer || self.is_partial || !has_refusal)
        {
            causes.entry(found.cause).or_insert((found, BTreeSet::new()));
        }
        causes.retain(|cause, _| !(cause.is_start() && self.is_served == Some(true)));
        if causes.contains_key(&HealthCause::PostgresDiskFull) && shares_disk_with_redis() {
            causes.retain(|cause, _| !cause.is_of_redis());
        }
        let mut found: Vec<Notice> = causes.into_values().map(|(fault, hosts)| self.of_fault(fault, hosts)).collect();
        found.extend(self.migration_wait.as_ref().map(|wait| self.of_migration(wait)));
        found.extend(self.missing_rows.as_ref().map(|missing| self.of_missing_rows(missing)));
        found.extend(self.of_dns());
        found.extend(self.copies());
        found.extend(self.consumers.iter().filter(|lag| lag.seconds > LAG_SECONDS_MAX).map(lagging));
        found.extend(self.consumers.iter().filter_map(|lag| expiring(lag, self.retention)));
        found.extend(self.spilled.clone());
        found.extend(self.of_loose_ends());
        found.extend(self.missed_events.iter().map(|missed| super::missed_events::problem(missed, &self.tenant)));
        found.extend(self.shortage.blocking_groups.iter().map(blocking));
        found.extend(self.shortage.shortened.iter().map(|(stream, kept)| {
            Notice::new(C::EventsTrimmed, [Argument::verbatim(stream), Argument::seconds(kept.as_secs_f64())])
        }));
        let policy = self.shortage.eviction_policy.as_ref();
        found.extend(policy.map(|policy| Notice::new(C::RedisEvicts, [Argument::verbatim(policy)])));
        found.extend(self.lacks_fsync.then(|| Notice::new(C::PostgresFsyncOff, [])));
        found.extend(self.losses.iter().map(|loss| lost(loss, &self.tenant)));
        found.extend(super::storage::problems(&self.storage));
        ranked(found)
    }

    /// A start is urgent only if it is known that no other replica works.
    fn of_fault(&self, fault: &StoreFault, hosts: BTreeSet<&str>) -> Notice {
        let code = code_of(fault.cause);
        debug_assert_eq!(code.as_str(), fault.cause.code(), "the metrics name the cause as the status does");
        let effect = match fault.cause {
            cause if cause.is_start() && self.is_served.is_none() => T::NotReadyYet,
            cause if self.is_unreadable && hosts.is_empty() && !cause.is_start() => T::StatusIsUnreadable,
            cause if cause.refuses_submissions() => T::SubmissionsAreRefused,
            HealthCause::ReadsOverloaded => T::ReadsAreRefused,
            _ => T::DispatchWaits,
        };
        let mut problem = Notice::new(code, []).within(effect, Argument::Nothing);
        if !hosts.is_empty() {
            problem = problem.within(T::OnHosts, Argument::Verbatim(Vec::from_iter(hosts).join(", ")));
        }
        let detail = fault.detail.clone().filter(|_| !self.hides_details);
        let problem = Notice { detail, ..problem.severe_if(effect == T::SubmissionsAreRefused) };
        match fault.cause {
            HealthCause::PostgresSlow => self.with_locks(problem),
            HealthCause::PostgresDiskFull => problem.about_disk(!self.hides_details),
            _ => problem,
        }
    }

    fn of_missing_rows(&self, missing: &MissingRows) -> Notice {
        let detail = (!self.hides_details).then(|| missing.to_string());
        let notice = Notice { detail, ..Notice::new(C::RowsMissing, []) };
        match missing {
            MissingRows::Hidden { is_service: false, .. } => notice.saying(T::RowsAreHiddenFromReader),
            MissingRows::Hidden { is_service: true, .. } => notice.saying(T::RowsAreHidden).severe_if(true),
            MissingRows::Emptied { .. } => notice.severe_if(true),
        }
    }

    fn of_loose_ends(&self) -> Vec<Notice> {
        let LooseEnds { events_seconds, unknown_results, missing_submissions } = self.loose_ends;
        let mut found = Vec::new();
        // During an outage, another notice says why events are waiting.
        if events_seconds > WAIT_SECONDS_MAX && self.is_served == Some(true) && !self.stops_judging() {
            found.push(Notice::new(C::EventsWaiting, [Argument::seconds(events_seconds)]).on("actors"));
        }
        if unknown_results > 0 {
            found.push(Notice::new(C::ResultsUnknown, [Argument::count(unknown_results)]));
        }
        if missing_submissions != 0 {
            found.push(Notice::new(C::SubmissionsMissing, [Argument::verbatim(missing_submissions)]));
        }
        found
    }

    fn of_dns(&self) -> Option<Notice> {
        let faults: BTreeSet<String> = self.dns_faults.iter().map(ToString::to_string).collect();
        let detail = Vec::from_iter(faults).join("; ");
        let problem = Notice::new(C::DnsFailing, []);
        (!detail.is_empty()).then(|| Notice { detail: (!self.hides_details).then_some(detail), ..problem })
    }

    fn of_migration(&self, wait: &MigrationWait) -> Notice {
        let mut problem = Notice::new(C::MigrationWaiting, [Argument::verbatim(&wait.migration)]);
        if self.is_served == Some(false) {
            problem = problem.saying(T::MigrationStopsService).severe_if(true);
        }
        Notice { detail: (!self.hides_details).then(|| wait.blocker.clone()), ..problem }
    }

    /// What copies, restores and moves of the database leave to an operator.
    fn copies(&self) -> Vec<Notice> {
        let mut found = Vec::new();
        let servers = |hosts: &[String]| match self.hides_details {
            true => [Argument::count(hosts.len())],
            false => [Argument::Verbatim(hosts.join(", "))],
        };
        if !self.primaries.is_empty() {
            let servers = servers(&self.primaries);
            found.push(Notice::new(C::SeveralPrimaries, servers));
        }
        if !self.barred.is_empty() {
            // Only an operator can choose among several servers.
            let host = match &self.barred[..] {
                [only] if !self.hides_details => shell::word(only),
                _ => "HOST".to_owned(),
            };
            let allow = format!("judge-relay data-loss allow-host {host}");
            found.push(Notice::new(C::ServerBarred, servers(&self.barred)).with_commands([allow]));
        }
        if !self.undecided.is_empty() {
            let hosts = Argument::Verbatim(self.undecided.join(", "));
            found.push(Notice::new(C::OriginalOrCopy, [hosts]));
        }
        for rights in &self.rights {
            let mut problem = Notice::new(C::DatabaseRights, [Argument::verbatim(&rights.role)]);
            if rights.are_missing {
                problem = problem.saying(T::RightsAreMissing).advising(T::MissingRightsAdvice);
            }
            found.push(Notice { detail: Some(rights.commands.clone()), ..problem });
        }
        if self.upgrade_note.is_some() {
            let problem = Notice::new(C::NewerPostgres, []);
            found.push(Notice { detail: self.upgrade_note.clone(), ..problem });
        }
        found
    }
}

/// The pools of a replica that migrates hand out no connection.
async fn migration_wait_without_pool(pool: &Pool) -> Option<MigrationWait> {
    let read = async { waits::read(&mut *pool.connector().single().await?).await };
    tokio::time::timeout(SINGLE_LIMIT, read).await.ok()?.ok()?
}

/// The connections of the pool may all wait for the lock.
async fn locks_without_pool(pool: &Pool, limit: Duration) -> Option<Vec<Lock>> {
    let read = async { locks::list(&mut *pool.connector().single().await?, &[]).await };
    tokio::time::timeout(limit, read).await.ok()?.ok()
}

/// The pools of a replica that can't start hand out no connection.
async fn missing_rows_without_pool(pool: &Pool, limit: Duration) -> Option<MissingRows> {
    let read = async {
        let mut connection = pool.connector().single().await?;
        // The table that names the role may be unreadable too.
        let service_role = decision::service_role(&mut connection).await.unwrap_or_default();
        missing_rows::find(&mut connection, service_role.as_deref()).await
    };
    tokio::time::timeout(limit, read).await.ok()?.ok()?
}

/// `up` keeps both stores in one folder, so a full disk also explains why Redis fails.
fn shares_disk_with_redis() -> bool {
    ["DATABASE_URL", "REDIS_URL"].into_iter().all(judge_relay_config::up::has_set)
}

fn upgrade_note() -> Option<String> {
    std::fs::read_to_string(std::env::var_os(judge_relay_config::up::UPGRADE_NOTE_FILE)?).ok()
}

fn lost(loss: &DataLoss, tenant: &str) -> Notice {
    let from = loss.lost_from.map_or(Argument::text(T::UnknownTime), Argument::ExactTime);
    let missing = match loss.missing {
        0 => Argument::text(T::MissingAreUnknown),
        count => Argument::phrase(T::SomeAreMissing, [Argument::verbatim(count)]),
    };
    let values = [from, Argument::ExactTime(loss.lost_until), missing];
    let id = loss.id;
    let show = shell::command(&format!("data-loss show {id}"), tenant);
    Notice::new(C::DataLoss, values).with_commands([show, format!("judge-relay data-loss acknowledge {id}")])
}

fn blocking(group: &BlockingGroup) -> Notice {
    let destroy = format!("XGROUP DESTROY {} {}", shell::word(&group.key), shell::word(&group.name));
    let notice = Notice::new(C::GroupFillsRedis, [Argument::Verbatim(group.label())]);
    notice.with_commands([destroy]).about(Subject::Group(group.label()))
}

async fn spilled(streams: &Streams) -> StreamResult<Option<Notice>> {
    let depth = streams.depth(&Destination::RESULTS).await?;
    let Some(oldest_ms) = depth.oldest_ms else { return Ok(None) };
    let seconds = streams.now_ms().await?.saturating_sub(oldest_ms) as f64 / 1000.0;
    let values = [Argument::seconds(seconds), Argument::count(depth.length)];
    Ok((seconds > WAIT_SECONDS_MAX).then(|| Notice::new(C::ResultsWaiting, values)))
}

fn name_of(lag: &ConsumerLag) -> Argument {
    Argument::Verbatim(if lag.tenant.is_empty() { lag.name.clone() } else { format!("{} ({})", lag.name, lag.tenant) })
}

/// The notice if the oldest unread event is more than halfway through its retention period.
fn expiring(lag: &ConsumerLag, retention: EventRetention) -> Option<Notice> {
    let left = retention.seconds_for(lag)? - lag.seconds;
    (left < lag.seconds).then(|| Notice::new(C::EventsExpiring, [name_of(lag), Argument::seconds(left.max(0.0))]))
}

fn lagging(lag: &ConsumerLag) -> Notice {
    let problem = Notice::new(C::ConsumerLag, [name_of(lag), Argument::seconds(lag.seconds)]);
    match &*lag.kind {
        "group" => problem.saying(T::GroupLags).advising(T::GroupLagAdvice).about(Subject::Group(lag.name.clone())),
        "reader" => {
            let forget = shell::command_on("readers forget", &lag.name, &lag.tenant);
            problem.saying(T::ReaderLags).advising(T::ReaderLagAdvice).with_commands([forget])
        }
        _ => problem.about(Subject::Endpoint { tenant: lag.tenant.clone(), name: lag.name.clone() }).on("webhooks"),
    }
}

/// The notice that reports a cause.
pub const fn code_of(cause: HealthCause) -> C {
    use HealthCause::*;
    match cause {
        OutdatedServer => C::OutdatedServer,
        PostgresReadOnly => C::PostgresReadOnly,
        PostgresNoStandby => C::PostgresNoStandby,
        PostgresDiskFull => C::PostgresDiskFull,
        PostgresConnections => C::PostgresConnections,
        PostgresDenied => C::PostgresDenied,
        PostgresUnreachable => C::PostgresUnreachable,
        PostgresRestarting => C::PostgresRestarting,
        PostgresSlow => C::PostgresSlow,
        PostgresError => C::PostgresError,
        Starting => C::Starting,
        Migrating => C::Migrating,
        Overloaded => C::Overloaded,
        ReadsOverloaded => C::ReadsOverloaded,
        RedisFull => C::RedisFull,
        RedisReadOnly => C::RedisReadOnly,
        RedisUnreachable => C::RedisUnreachable,
        RedisError => C::RedisError,
        Internal => C::Internal,
    }
}
