//! Read-only views of the outbox for operators: the backlog of each destination, the next rows, and single rows. Each
//! reads only a bounded part of a backlog.

use chrono::{DateTime, Utc};
use diesel_async::RunQueryDsl;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::states::OutboxState;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use crate::db::sql::{Sql, decoded, json_row, sql_file};
use crate::{Pool, StoreResult};

/// The number of rows that `waiting.sql` scans for one page, however few of them match.
const SCANNED_MAX: i64 = 5_000;

/// The states of a row that waits to be published.
pub const WAITING: [&str; 4] = ["due", "leased", "later", "held"];

json_row! {
    /// The backlog of one destination.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct Waiting {
        /// `judge:<lane>`, `events` or, once you publish your own events, `own-events`.
        #[schema(example = "judge:default")]
        pub destination: String,
        /// Whether the destination's lane is paused.
        pub paused: bool,
        /// Rows that are due to be published now.
        pub due: i64,
        /// Rows that a process is publishing.
        pub leased: i64,
        /// Rows that will be published later, after a backoff.
        pub later: i64,
        /// Rows that are held back while the workers keep failing.
        pub held: i64,
        /// Rows that are quarantined until an operator steps in.
        pub quarantined: i64,
        /// When the oldest of the counted rows was written, ignoring quarantined rows.
        pub oldest_at: Option<DateTime<Utc>>,
        /// Whether there are more rows than the 10,000 that were counted.
        pub has_more: bool,
    }
}

fn state_of_row() -> Sql<'static> {
    sql_file!("state.sql", first_deferred_tag = FairTag::DEFERRED)
}

/// The statement of [`summary`]. Public so that tests can check its plan.
pub fn summary_sql() -> Sql<'static> {
    sql_file!("summary.sql", state = state_of_row())
}

/// The backlog of each destination, for all tenants together.
pub async fn summary(pool: &Pool) -> StoreResult<Vec<Waiting>> {
    let rows: Vec<String> = summary_sql().load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

json_row! {
    /// A row of the outbox, without its payload.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct OutboxRow {
        /// Its event ID.
        pub event_id: Uuid,
        /// The submission that it belongs to.
        pub submission_id: Uuid,
        /// `judge:<lane>` or `events`.
        #[schema(example = "judge:default")]
        pub destination: String,
        /// The type of the event or job row.
        #[schema(example = "JudgeRequested")]
        pub event_type: String,
        /// The submission's generation.
        pub generation: i32,
        /// Its sequence number within the submission.
        pub sequence: i64,
        /// How many times it has been replayed. This is 0 when it's first published.
        pub replay: i32,
        /// Why it was written.
        #[schema(example = "submit")]
        pub cause: String,
        /// `due`, `leased`, `later`, `held`, `quarantined`, `published` or `superseded`.
        #[schema(value_type = String, example = "due")]
        pub state: OutboxState,
        /// When it was written.
        pub occurred_at: DateTime<Utc>,
        /// When the row is due.
        pub available_at: DateTime<Utc>,
        /// When it was published.
        pub published_at: Option<DateTime<Utc>>,
        /// How many times the row has been leased.
        pub attempt_count: i32,
        /// The last error.
        pub last_error: Option<String>,
    }
}

/// A filter on unpublished rows.
#[derive(Clone, Copy, Debug)]
pub struct Condition<'a> {
    /// Of submissions of this tenant.
    pub tenant: &'a str,
    /// For this destination.
    pub destination: &'a str,
    /// One of [`WAITING`]; none: all of them.
    pub state: Option<&'a str>,
    /// Only rows after this one, in the list's order.
    pub after: Option<Uuid>,
}

/// Rows, and where the next page begins. A page may be short, or empty, and not the last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutboxPage {
    pub rows: Vec<OutboxRow>,
    /// `after` of the next page; none on the last one.
    pub next: Option<Uuid>,
}

/// The statement of [`waiting`]. Public so that tests can check its plan.
pub fn waiting_sql<'a>(condition: &Condition<'a>, limit: i64) -> Sql<'a> {
    sql_file!(
        "waiting.sql",
        tenant = condition.tenant,
        destination = condition.destination,
        after = condition.after.unwrap_or_default(),
        wanted_state = condition.state,
        limit,
        state = state_of_row()
    )
}

json_row! {
    /// The result of `waiting.sql`.
    #[derive(Deserialize)]
    struct Scan {
        rows: Vec<OutboxRow>,
        last: Option<Uuid>,
        scanned: i64,
    }
}

/// Lists up to `limit` unpublished rows, queue by queue.
pub async fn waiting(pool: &Pool, condition: &Condition<'_>, limit: i64) -> StoreResult<OutboxPage> {
    let text: String = waiting_sql(condition, limit + 1).get_result(&mut pool.get().await?).await?;
    let Scan { mut rows, last, scanned } = decoded(&text)?;
    let length = usize::try_from(limit).unwrap_or(usize::MAX);
    let next = if rows.len() > length {
        rows.truncate(length);
        rows.last().map(|row| row.event_id)
    } else {
        last.filter(|_| scanned >= SCANNED_MAX)
    };
    Ok(OutboxPage { rows, next })
}

/// The newest 200 rows of a tenant's submission, published ones included, the oldest of them first.
pub async fn of_submission(pool: &Pool, tenant: &str, submission: Uuid) -> StoreResult<Vec<OutboxRow>> {
    let statement = sql_file!("of_submission.sql", submission, tenant, state = state_of_row());
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

json_row! {
    /// An outbox row with all its columns.
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
    pub struct WholeOutboxRow {
        /// Its state.
        #[schema(value_type = String, example = "leased")]
        pub state: OutboxState,
        /// The host of the process that last leased the row, if that process is known.
        pub claimed_host: Option<String>,
        /// Every column of the table, keyed by name.
        #[schema(value_type = Object)]
        pub columns: serde_json::Map<String, serde_json::Value>,
    }
}

/// One row of a tenant's submissions.
pub async fn read(pool: &Pool, tenant: &str, event_id: Uuid) -> StoreResult<Option<WholeOutboxRow>> {
    let statement = sql_file!("read.sql", event_id, tenant, state = state_of_row());
    let rows: Vec<String> = statement.load(&mut pool.get().await?).await?;
    rows.into_iter().next().map(|text| decoded(&text)).transpose()
}
