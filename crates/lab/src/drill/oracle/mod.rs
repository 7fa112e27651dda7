//! The oracle: checks that all work has finished and that every guarantee held.
//!
//! It is written from the guarantees, and reads the tables, the streams, the controller's journal and the status. It
//! uses no code of the store, the actors or the protocol, so it cannot repeat their bugs.

mod controller;
mod database;
pub mod event_log;
mod measures;
pub(super) mod memory;
pub mod status;
mod streams;
mod tables;

use std::collections::{HashMap, HashSet};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Context;
pub use controller::{Job, whose};
pub use measures::{Held, Measures};
use tokio_postgres::Client;

pub use self::database::Database;
use self::database::{sentences, table};

/// What the drill calls its own connections.
pub const APPLICATION_NAME: &str = "judge-relay drill";
/// The connections that one process of the service may hold by default.
pub const CONNECTIONS_MAX: usize = 20;
/// Selects the service's connections.
const OWN_CONNECTIONS: &str = "datname = current_database()
    and application_name in ('judge-relay engine', 'judge-relay edge', 'judge-relay heartbeat')";
/// Selects the live replicas; the consumers of all others must be deleted.
const LIVE: &str =
    "select instance_id::text from instances where heartbeat_at > clock_timestamp() - interval '10 seconds'";
/// A process connects a moment after it is started, and the clocks are read at different moments.
const LEEWAY: Duration = Duration::from_secs(1);

/// Everything that is wrong once nothing moves any more; empty when all is well.
///
/// With a Redis URL and the prefix of its keys, the work streams must be empty, too: every entry acked and deleted.
///
/// # Errors
/// A store does not answer.
pub async fn settled(client: &Client, redis: Option<(&str, &str)>) -> anyhow::Result<Vec<String>> {
    let mut violations = violations(client).await?;
    if let Some((url, prefix)) = redis {
        violations.extend(streams::undelivered(&mut streams::connect(url).await?, prefix).await?);
    }
    Ok(violations)
}

/// The violations in the tables.
///
/// # Errors
/// PostgreSQL does not answer.
pub async fn violations(client: &Client) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for rule in tables::RULES {
        found.extend(sentences(client, rule).await?);
    }
    for rule in tables::COUNTERS {
        found.extend(sentences(client, &tables::without_shadows(rule)).await?);
    }
    Ok(found)
}

/// The first column of a query, on a connection of its own.
pub(crate) async fn ask(database_url: &str, sql: &str) -> anyhow::Result<Vec<String>> {
    Database::new(database_url).ask(sql).await
}

/// What a drill knows from outside of the service.
#[derive(Clone, Debug)]
pub struct Observations {
    /// Every submission that was answered 202: its id, and the key that it was sent with.
    pub answered: HashMap<String, String>,
    /// What the controller was given; none for a real judger, which keeps no records.
    pub jobs: Option<Vec<Job>>,
    /// When each process that lives now was started.
    pub running_since: Vec<SystemTime>,
    /// The consumer of a dead process must be cleared away after so long.
    pub consumers_go_after: Duration,
    /// Was Redis made to forget? Published events are then gone, which is no violation.
    pub events_may_be_lost: bool,
}

/// What was found after a drill.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// The violations, one sentence each.
    pub violations: Vec<String>,
    /// Submissions in the tables.
    pub submissions: u64,
    /// Those with a verdict.
    pub judged: u64,
    /// Those that are parked.
    pub parked: u64,
    /// Those that were accepted but are unfinished or missing.
    pub lost: u64,
    /// Effects that were applied more than once.
    pub doubled: u64,
    /// Judgings that were asked for: one of each submission, and one more for each of its rejudges.
    pub generations: u64,
    /// Published events that consumers can no longer read.
    pub events_gone: u64,
    /// How often the most repeated event is in the stream.
    pub most_entries_of_an_event: u32,
    /// When the last verdict was applied.
    pub last_verdict: Option<SystemTime>,
}

/// Runs all checks, for processes that may each hold `connections_max` connections.
///
/// # Errors
/// A store does not answer.
pub async fn examine(
    database: &Database,
    redis: (&str, &str),
    evidence: &Observations,
    connections_max: usize,
) -> anyhow::Result<Findings> {
    let client = &database.connection().await?.client;
    let mut findings = count(database, &evidence.answered).await?;
    let mut found = violations(client).await?;
    for rule in event_log::RULES {
        found.extend(sentences(client, rule).await?);
    }
    found.extend(sentences(client, tables::AS_ASKED).await?);
    found.extend(sentences(client, &leaked_connections(&evidence.running_since, connections_max)).await?);
    let rows = table(client, controller::ROWS).await?;
    let rows: Vec<controller::Row> = rows.into_iter().filter_map(row).collect();
    let kept: HashSet<&str> = rows.iter().map(|row| &*row.submission).collect();
    found.append(&mut findings.violations);
    let unheard = kept.iter().filter(|id| !evidence.answered.contains_key(**id));
    found.extend(unheard.map(|id| format!("submission {id} is there, and no 202 named it")));
    found.extend(evidence.jobs.iter().flat_map(|jobs| controller::violations(&rows, jobs)));

    let mut connection = streams::connect(redis.0).await?;
    found.extend(streams::undelivered(&mut connection, redis.1).await?);
    let live: HashSet<String> = sentences(client, LIVE).await?.into_iter().collect();
    found.extend(streams::forgotten(&mut connection, redis.1, (&live, evidence.consumers_go_after)).await?);
    let stream_events = streams::stream_events(&mut connection, redis.1).await?;
    let (ms, sequence) = streams::trimmed_until(&mut connection, redis.1).await?;
    let published = format!(
        "select event_id::text from outbox_events where destination = 'events' and published_at is not null
           and coalesce(string_to_array(stream_id, '-')::numeric[] > array[{ms}, {sequence}]::numeric[], true)"
    );
    let published = sentences(client, &published).await?;
    let gone: Vec<&String> = published.iter().filter(|event| !stream_events.events.contains_key(*event)).collect();
    findings.most_entries_of_an_event = stream_events.events.values().copied().max().unwrap_or_default();
    findings.events_gone = gone.len() as u64;
    if !evidence.events_may_be_lost {
        found.extend(gone.iter().map(|event| format!("event {event} was published and is not in the events stream")));
    }
    found.extend(stream_events.violations);
    findings.violations = found;
    Ok(findings)
}

/// Only counts the submissions, and those that are lost or doubled. `answered` is as in [`Observations`].
///
/// # Errors
/// PostgreSQL does not answer.
pub async fn count(database: &Database, answered: &HashMap<String, String>) -> anyhow::Result<Findings> {
    let client = &database.connection().await?.client;
    let kept: HashSet<String> = sentences(client, "select id::text from submissions").await?.into_iter().collect();
    let missing = answered.iter().filter(|(id, _)| !kept.contains(*id));
    let violations: Vec<String> =
        missing.map(|(id, key)| format!("submission {id} ({key}) was answered 202 and is not there")).collect();
    let row = table(client, tables::COUNTS).await?.into_iter().next().context("the counts have no row")?;
    let number = |at: usize| row.get(at)?.as_deref()?.parse::<u64>().ok();
    let last_verdict = row.get(6).and_then(|text| text.as_deref()?.parse().ok());
    Ok(Findings {
        submissions: number(0).context("no count of submissions")?,
        judged: number(1).context("no count of verdicts")?,
        parked: number(2).context("no count of parked ones")?,
        lost: number(3).context("no count of unfinished ones")? + violations.len() as u64,
        doubled: number(4).context("no count of doubled effects")?,
        generations: number(5).unwrap_or_default(),
        last_verdict: last_verdict.map(|seconds| UNIX_EPOCH + Duration::from_secs_f64(seconds)),
        violations,
        ..Findings::default()
    })
}

fn row(columns: Vec<Option<String>>) -> Option<controller::Row> {
    let [submission, state, verdict, judge_id, has_dead_letter, judged_as] =
        <[Option<String>; 6]>::try_from(columns).ok()?;
    let has_dead_letter = has_dead_letter.as_deref() == Some("true");
    let (submission, state, judged_as) = (submission?, state?, judged_as?);
    Some(controller::Row { submission, state, verdict, judge_id, has_dead_letter, judged_as })
}

/// Finds connections of processes that are dead, and transactions that nobody will end.
fn leaked_connections(running_since: &[SystemTime], connections_max: usize) -> String {
    let oldest = running_since.iter().min().copied().unwrap_or_else(SystemTime::now);
    let oldest =
        oldest.checked_sub(LEEWAY).and_then(|instant| instant.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
    let seconds = oldest.as_secs_f64();
    let most = connections_max * running_since.len();
    format!(
        "select format('connection %s of %s is a dead process''s: it began %s', pid, application_name, backend_start)
         from pg_stat_activity where {OWN_CONNECTIONS} and backend_start < to_timestamp({seconds})
         union all
         select format('the service holds %s connections, at most {most} are its', count(*)) from pg_stat_activity
         where {OWN_CONNECTIONS} having count(*) > {most}
         union all
         select format('connection %s of %s leaves a transaction open', pid, application_name) from pg_stat_activity
         where datname = current_database() and application_name like 'judge-relay%' and state like 'idle in transaction%'
           and state_change < clock_timestamp() - interval '10 seconds'"
    )
}
