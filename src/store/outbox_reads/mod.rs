//! The outbox as people look at it: how much waits where, which rows come next, and one row whole. Only SELECTs, and none that reads
//! more than a bounded part of a backlog.

use chrono::{DateTime, Utc};
use diesel::sql_types::{BigInt, Nullable, Text, Uuid as SqlUuid};
use diesel_async::RunQueryDsl;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

use super::reports::decoded;
use super::statement::statement;
use super::{Pool, StoreResult};

/// Rows that are looked at for one page, whatever the condition leaves of them. Literal in the statements, like the 10,000 that are counted:
/// how long a LIMIT is must be known when they are planned.
const LOOK_MAX: i64 = 5_000;

/// Where an unpublished row is, as the claim sees it: a lease or due time further off than any that the service sets counts as over.
macro_rules! state_sql {
    () => {
        "case when o.published_at is not null then 'published'
              when o.superseded_at is not null then 'superseded'
              when o.quarantined_at is not null then 'quarantined'
              when o.claim_until > clock_timestamp() and o.claim_until <= clock_timestamp() + interval '1 hour' then 'leased'
              when o.available_at <= clock_timestamp() or o.available_at > clock_timestamp() + interval '1 day' then 'due'
              when o.cause = 'streak' then 'held'
              else 'later' end"
    };
}

/// The states of a row that waits to be published.
pub const WAITING: [&str; 4] = ["due", "leased", "later", "held"];

/// What waits for one destination.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Waiting {
    /// `judge:<lane>` or `events`.
    #[schema(example = "judge:default")]
    pub destination: String,
    /// Is its lane paused?
    pub paused: bool,
    /// To be published now.
    pub due: i64,
    /// Being published by a process.
    pub leased: i64,
    /// To be published later: a back-off.
    pub later: i64,
    /// Waiting for a judge that fails on one submission after the other.
    pub held: i64,
    /// In quarantine: a person must look.
    pub quarantined: i64,
    /// When the oldest of those that were counted, without quarantine, was written.
    pub oldest_at: Option<DateTime<Utc>>,
    /// Are there more than the 10,000 that were counted?
    pub has_more: bool,
}

/// What [`summary`] asks.
pub const SUMMARY: &str = concat!(
    "select row_to_json(d)::text from (
        select w.destination, w.paused, b.due, b.leased, b.later, b.held, coalesce(q.quarantined, 0) as quarantined,
               b.oldest_at, b.counted >= 10000 as has_more
        from (select 'judge:' || name as destination, paused, position from lanes
              union all select 'events', false, 2147483647) w
        cross join lateral (
            select count(*) as counted, min(occurred_at) as oldest_at, count(*) filter (where state = 'due') as due,
                   count(*) filter (where state = 'leased') as leased, count(*) filter (where state = 'later') as later,
                   count(*) filter (where state = 'held') as held
            from (select o.occurred_at, ",
    state_sql!(),
    " as state from outbox_events o
              where o.destination = w.destination
                and o.published_at is null and o.superseded_at is null and o.quarantined_at is null
              order by o.fair_tag, o.event_id limit 10000) one
        ) b
        left join (
            select destination, count(*) as quarantined from outbox_events
            where quarantined_at is not null and published_at is null and superseded_at is null group by 1
        ) q on q.destination = w.destination
        order by w.position
    ) d"
);

/// What waits for each destination, all tenants together.
pub async fn summary(pool: &Pool) -> StoreResult<Vec<Waiting>> {
    let rows: Vec<String> = statement::<Text>(SUMMARY).load(&mut pool.get().await?).await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// A row of the outbox, without its payload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OutboxRow {
    /// Its event id.
    pub event_id: Uuid,
    /// The submission that it tells of.
    pub submission_id: Uuid,
    /// `judge:<lane>` or `events`.
    #[schema(example = "judge:default")]
    pub destination: String,
    /// What happened or is wanted.
    #[schema(example = "JudgeRequested")]
    pub event_type: String,
    /// Which work of the submission.
    pub generation: i32,
    /// Its place among the submission's events.
    pub sequence: i64,
    /// 0: the first sending; above: sent again on purpose.
    pub replay: i32,
    /// Why it was written.
    #[schema(example = "submit")]
    pub cause: String,
    /// `due`, `leased`, `later`, `held`, `quarantined`, `published` or `superseded`.
    #[schema(example = "due")]
    pub state: String,
    /// When it was written.
    pub occurred_at: DateTime<Utc>,
    /// When it is due.
    pub available_at: DateTime<Utc>,
    /// When it was published.
    pub published_at: Option<DateTime<Utc>>,
    /// How often it was leased.
    pub attempt_count: i32,
    /// What went wrong last.
    pub last_error: Option<String>,
}

macro_rules! row_sql {
    () => {
        concat!(
            "o.event_id, o.aggregate_id as submission_id, o.destination, o.event_type, o.generation,
             o.aggregate_sequence as sequence, o.replay, o.cause, o.occurred_at, o.available_at, o.published_at,
             o.attempt_count, o.last_error, ",
            state_sql!(),
            " as state"
        )
    };
}

/// Which rows that wait are listed.
#[derive(Clone, Copy, Debug)]
pub struct Condition<'a> {
    /// Of submissions of this tenant.
    pub tenant: &'a str,
    /// For this destination.
    pub destination: &'a str,
    /// One of [`WAITING`]; none: all of them.
    pub state: Option<&'a str>,
    /// Only those behind this row, as they leave.
    pub after: Option<Uuid>,
}

/// Rows, and where the next page begins. A page may be short, or empty, and not the last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutboxPage {
    /// The rows.
    pub rows: Vec<OutboxRow>,
    /// `after` of the next page; none on the last one.
    pub next: Option<Uuid>,
}

/// Walks the index of what waits, in the order in which it leaves, and looks at a bounded number of rows.
pub const WAITING_ROWS: &str = concat!(
    "with looked as materialized (
        select o.fair_tag, ",
    row_sql!(),
    "   from outbox_events o
        where o.destination = $2 and o.published_at is null and o.superseded_at is null and o.quarantined_at is null
          and (o.fair_tag, o.event_id) > (coalesce((select fair_tag from outbox_events where event_id = $3), -1), $3)
        order by o.fair_tag, o.event_id limit 5000
    )
    select json_build_object(
        'rows', coalesce((
            select json_agg(r order by r.fair_tag, r.event_id) from (
                select looked.* from looked join submissions s on s.id = looked.submission_id
                where s.tenant = $1 and ($4::text is null or looked.state = $4)
                order by looked.fair_tag, looked.event_id limit $5
            ) r), '[]'),
        'last', (select event_id from looked order by fair_tag desc, event_id desc limit 1),
        'looked', (select count(*) from looked))::text"
);

/// What `WAITING_ROWS` gives.
#[derive(Deserialize)]
struct Looked {
    rows: Vec<OutboxRow>,
    last: Option<Uuid>,
    looked: i64,
}

/// Up to `limit` rows that wait to be published, in the order in which they leave.
pub async fn waiting(pool: &Pool, condition: &Condition<'_>, limit: i64) -> StoreResult<OutboxPage> {
    let text: String = statement::<Text>(WAITING_ROWS)
        .bind::<Text, _>(condition.tenant)
        .bind::<Text, _>(condition.destination)
        .bind::<SqlUuid, _>(condition.after.unwrap_or(Uuid::nil()))
        .bind::<Nullable<Text>, _>(condition.state)
        .bind::<BigInt, _>(limit + 1)
        .get_result(&mut pool.get().await?)
        .await?;
    let Looked { mut rows, last, looked } = decoded(&text)?;
    let length = usize::try_from(limit).unwrap_or(usize::MAX);
    let next = if rows.len() > length {
        rows.truncate(length);
        rows.last().map(|row| row.event_id)
    } else {
        last.filter(|_| looked >= LOOK_MAX)
    };
    Ok(OutboxPage { rows, next })
}

/// The newest 200 rows of a tenant's submission, published ones included, the oldest of them first.
pub async fn of_submission(pool: &Pool, tenant: &str, submission: Uuid) -> StoreResult<Vec<OutboxRow>> {
    let sql = concat!(
        "select row_to_json(r)::text from (
            select ",
        row_sql!(),
        "   from outbox_events o join submissions s on s.id = o.aggregate_id
            where o.aggregate_id = $1 and s.tenant = $2
            order by o.aggregate_sequence desc, o.replay desc limit 200
        ) r order by r.sequence, r.replay"
    );
    let rows: Vec<String> = statement::<Text>(sql)
        .bind::<SqlUuid, _>(submission)
        .bind::<Text, _>(tenant)
        .load(&mut pool.get().await?)
        .await?;
    rows.iter().map(|text| decoded(text)).collect()
}

/// A row of the outbox with everything that the table has of it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct WholeOutboxRow {
    /// Where it is.
    #[schema(example = "leased")]
    pub state: String,
    /// The host of the process that leased it last, if that process is known.
    pub claimed_host: Option<String>,
    /// Every column of the table, by its name.
    #[schema(value_type = Object)]
    pub columns: serde_json::Map<String, serde_json::Value>,
}

/// One row of a tenant's submissions.
pub async fn read(pool: &Pool, tenant: &str, event_id: Uuid) -> StoreResult<Option<WholeOutboxRow>> {
    let sql = concat!(
        "select json_build_object('state', ",
        state_sql!(),
        ", 'claimed_host', i.hostname, 'columns', row_to_json(o))::text
        from outbox_events o join submissions s on s.id = o.aggregate_id left join instances i on i.instance_id = o.claimed_by
        where o.event_id = $1 and s.tenant = $2"
    );
    let rows: Vec<String> = statement::<Text>(sql)
        .bind::<SqlUuid, _>(event_id)
        .bind::<Text, _>(tenant)
        .load(&mut pool.get().await?)
        .await?;
    rows.into_iter().next().map(|text| decoded(&text)).transpose()
}
