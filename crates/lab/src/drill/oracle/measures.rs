//! Measures the quantities that must not accumulate in a long run. `bounds` evaluates them.

use anyhow::Context;
use redis::aio::MultiplexedConnection;

use super::{Database, OWN_CONNECTIONS, streams, table};

/// Tables whose rows are kept on purpose, or grow with what they count: their size goes with the submissions.
const KEPT: &str = "'submissions', 'judge_requests', 'outbox_events', 'judge_attempts', 'processed_events', 'results', 'dead_letters', \
                    'problem_stats', 'user_stats', 'scope_user_stats', 'first_accepts', 'accepted_submissions', 'event_log', \
                    'submission_keys', 'submission_search', 'names'";

/// What stores hold at one moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Held {
    /// Submissions in the tables.
    pub submitted: u64,
    /// Those with a verdict.
    pub judged: u64,
    /// Those that wait for theirs.
    pub open: u64,
    /// Bytes of the tables whose rows are kept, indexes included.
    pub kept_bytes: u64,
    /// Bytes of all other tables.
    pub other_bytes: u64,
    /// Entries of the work streams.
    pub entries: u64,
    /// The service's processes in PostgreSQL, one for each of its connections.
    pub connections: Vec<u32>,
}

/// Connections that stay open while a drill measures.
pub struct Measures {
    database: Database,
    redis: MultiplexedConnection,
    prefix: String,
}

impl Measures {
    /// Connects to Redis, and at the first reading to PostgreSQL. Errors: Redis does not answer.
    pub async fn connect(database_url: &str, (redis_url, prefix): (&str, &str)) -> anyhow::Result<Measures> {
        let database = Database::new(database_url);
        let redis = streams::connect(redis_url).await?;
        Ok(Measures { database, redis, prefix: prefix.to_owned() })
    }

    /// Measures. Errors: a store does not answer.
    pub async fn read(&mut self) -> anyhow::Result<Held> {
        let size = |condition: &str| {
            format!(
                "(select coalesce(sum(pg_total_relation_size(relid)), 0) from pg_stat_user_tables where relname {condition} ({KEPT}))"
            )
        };
        let sql = format!(
            "select count(*), count(*) filter (where state = 'judged'), count(*) filter (where state in ('pending', 'judging')),
                    {}, {}, (select string_agg(pid::text, ' ') from pg_stat_activity where {OWN_CONNECTIONS})
             from submissions",
            size("in"),
            size("not in"),
        );
        let row = table(&self.database.connection().await?.client, &sql)
            .await?
            .into_iter()
            .next()
            .context("no row of sizes")?;
        let text = |at: usize| row.get(at).and_then(Option::as_deref).unwrap_or_default();
        let number = |at: usize| text(at).parse::<u64>().with_context(|| format!("column {at} is no number"));
        Ok(Held {
            submitted: number(0)?,
            judged: number(1)?,
            open: number(2)?,
            kept_bytes: number(3)?,
            other_bytes: number(4)?,
            entries: streams::waiting(&mut self.redis, &self.prefix).await?,
            connections: text(5).split(' ').filter_map(|id| id.parse().ok()).collect(),
        })
    }
}
