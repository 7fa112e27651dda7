//! The rules about streams. Redis is asked directly, with none of the service's own code.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::streams::{StreamId, StreamInfoConsumersReply, StreamInfoGroupsReply, StreamRangeReply};

/// Entries of the events stream that are read at once.
const PAGE: usize = 1_000;
/// How long Redis is waited for.
const PATIENCE: Duration = Duration::from_secs(20);

/// A connection of the oracle's own.
pub(super) async fn connect(url: &str) -> anyhow::Result<MultiplexedConnection> {
    // A machine that is busy with a drill answers late.
    let patience =
        redis::AsyncConnectionConfig::new().set_connection_timeout(Some(PATIENCE)).set_response_timeout(Some(PATIENCE));
    Ok(redis::Client::open(url)?.get_multiplexed_async_connection_with_config(&patience).await?)
}

/// Every stream but `events`, which is for others to read.
async fn work_streams(connection: &mut MultiplexedConnection, prefix: &str) -> anyhow::Result<BTreeSet<String>> {
    // Redis filters by type, because every published row leaves a deduplication key. A scan may return a key twice.
    let (mut found, mut cursor) = (BTreeSet::new(), 0_u64);
    loop {
        let mut scan = redis::cmd("SCAN");
        scan.arg(cursor).arg("MATCH").arg(format!("{prefix}*")).arg("COUNT").arg(10_000).arg("TYPE").arg("stream");
        let (next, keys): (u64, Vec<String>) = scan.query_async(connection).await?;
        found.extend(keys.into_iter().filter(|key| !key.ends_with(":events")));
        if next == 0 {
            return Ok(found);
        }
        cursor = next;
    }
}

async fn length(connection: &mut MultiplexedConnection, key: &str) -> anyhow::Result<u64> {
    Ok(redis::cmd("XLEN").arg(key).query_async(connection).await?)
}

/// How many entries all work streams hold.
pub(super) async fn waiting(connection: &mut MultiplexedConnection, prefix: &str) -> anyhow::Result<u64> {
    let mut entries = 0;
    for key in work_streams(connection, prefix).await? {
        entries += length(connection, &key).await?;
    }
    Ok(entries)
}

/// Work streams that still hold entries, and groups that still wait for an ack.
pub(super) async fn undelivered(connection: &mut MultiplexedConnection, prefix: &str) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for key in work_streams(connection, prefix).await? {
        let length = length(connection, &key).await?;
        if length > 0 {
            found.push(format!("stream {key} still holds {length} entries"));
        }
        let groups: StreamInfoGroupsReply = redis::cmd("XINFO").arg("GROUPS").arg(&key).query_async(connection).await?;
        for group in groups.groups.iter().filter(|group| group.pending > 0) {
            found.push(format!("group {} of stream {key} still waits for {} acks", group.name, group.pending));
        }
    }
    Ok(found)
}

/// Consumers that have been idle for longer than this, and whose process is dead.
pub(super) async fn forgotten(
    connection: &mut MultiplexedConnection,
    prefix: &str,
    (live, longest): (&HashSet<String>, Duration),
) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for key in work_streams(connection, prefix).await? {
        let groups: StreamInfoGroupsReply = redis::cmd("XINFO").arg("GROUPS").arg(&key).query_async(connection).await?;
        for group in groups.groups {
            let mut question = redis::cmd("XINFO");
            question.arg("CONSUMERS").arg(&key).arg(&group.name);
            let consumers: StreamInfoConsumersReply = question.query_async(connection).await?;
            let is_forgotten = |name: &str, idle: usize| !live.contains(name) && idle as u128 > longest.as_millis();
            let forgotten = consumers.consumers.iter().filter(|consumer| is_forgotten(&consumer.name, consumer.idle));
            found.extend(forgotten.map(|consumer| format!("stream {key} keeps the dead consumer {}", consumer.name)));
        }
    }
    Ok(found)
}

/// The ID of the last event that the service trimmed because Redis was short of memory, or zeros.
pub(super) async fn trimmed_until(connection: &mut MultiplexedConnection, prefix: &str) -> anyhow::Result<(u64, u64)> {
    let record: Option<String> =
        redis::cmd("GET").arg(format!("{prefix}:events:trimmed")).query_async(connection).await?;
    let Some(record) = record else { return Ok((0, 0)) };
    let mut numbers = record.split(['-', ' ']);
    Ok((numbers.next().unwrap_or_default().parse()?, numbers.next().unwrap_or_default().parse()?))
}

/// What consumers could have read.
#[derive(Debug, Default)]
pub(super) struct StreamEvents {
    /// The outbox rows that are in the stream, and how often.
    pub(super) events: HashMap<String, u32>,
    /// What is wrong with their order.
    pub(super) violations: Vec<String>,
}

/// Reads the whole events stream. An event may come again; the first time that each one comes must be in the order of its submission.
pub(super) async fn stream_events(
    connection: &mut MultiplexedConnection,
    prefix: &str,
) -> anyhow::Result<StreamEvents> {
    let (mut stream_events, mut newest) = (StreamEvents::default(), HashMap::new());
    let mut from = "-".to_owned();
    loop {
        let page: StreamRangeReply = redis::cmd("XRANGE")
            .arg(format!("{prefix}:events"))
            .arg(&from)
            .arg("+")
            .arg("COUNT")
            .arg(PAGE)
            .query_async(connection)
            .await?;
        let Some(last) = page.ids.last() else { return Ok(stream_events) };
        from = format!("({}", last.id);
        page.ids.iter().for_each(|entry| stream_events.note(entry, &mut newest));
    }
}

impl StreamEvents {
    fn note(&mut self, entry: &StreamId, newest: &mut HashMap<String, i64>) {
        let field = |name: &str| entry.get::<String>(name).unwrap_or_default();
        let (event, submission) = (field("event_id"), field("submission_id"));
        let Ok(sequence) = field("sequence").parse::<i64>() else {
            self.violations.push(format!("entry {} of the events stream has no sequence", entry.id));
            return;
        };
        let entries = self.events.entry(event).or_default();
        *entries += 1;
        if *entries > 1 {
            return;
        }
        let before = newest.entry(submission).or_default();
        if sequence < *before {
            let submission = field("submission_id");
            self.violations.push(format!(
                "event {sequence} of submission {submission} entered the events stream after event {before}"
            ));
        }
        *before = sequence.max(*before);
    }
}
