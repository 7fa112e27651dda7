//! The `lanes` table: rows that every replica obeys within a second. Who reads them decides; nothing is cached here.

use chrono::{DateTime, Utc};
use diesel::sql_types::{BigInt, Bool, Integer, Nullable, Text, Timestamptz};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use serde::Serialize;
use utoipa::ToSchema;

use super::operator::Answered;
use super::operator::audit::{self, Action, DONE};
use super::statement::{command, statement};
use super::{Pool, StoreResult};

/// A lane as an operator set it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lane {
    /// Its name; its stream is `judge:<name>`.
    pub name: String,
    /// Share of the permits while several lanes wait.
    pub weight: i32,
    /// At most this many at the controller.
    pub in_flight_cap: Option<i32>,
    /// This many of the global cap are kept for it.
    pub reserve: i32,
    /// Nothing is claimed or dispatched.
    pub paused: bool,
}

/// All lanes in reading order.
pub async fn list(pool: &Pool) -> StoreResult<Vec<Lane>> {
    type Row = (Text, Integer, Nullable<Integer>, Integer, Bool);
    let rows: Vec<(String, i32, Option<i32>, i32, bool)> =
        statement::<Row>("select name, weight, in_flight_cap, reserve, paused from lanes order by position")
            .load(&mut pool.get().await?)
            .await?;
    let lane = |(name, weight, in_flight_cap, reserve, paused)| Lane { name, weight, in_flight_cap, reserve, paused };
    Ok(rows.into_iter().map(lane).collect())
}

/// The tag of the newest row that has left each lane. What is submitted from now on gets a greater one, or the same.
pub async fn clocks(pool: &Pool) -> StoreResult<Vec<(String, i64)>> {
    let sql = "select 'judge:' || lane, virtual_tag from lane_clocks";
    Ok(statement::<(Text, BigInt)>(sql).load(&mut pool.get().await?).await?)
}

/// Live attempts of a lane's submissions whose deadline has not passed: what is at the controller. `offset 0` has each one's submission looked
/// up; PostgreSQL would otherwise read all submissions.
pub async fn in_flight(pool: &Pool) -> StoreResult<Vec<(String, i64)>> {
    let sql = "select s.lane, count(*) from judge_attempts a
               cross join lateral (select lane from submissions where id = a.submission_id offset 0) s
               where a.finished_at is null and a.deadline_at > clock_timestamp()
               group by s.lane";
    let rows = statement::<(Text, BigInt)>(sql).load(&mut pool.get().await?).await?;
    Ok(rows)
}

/// Is the lane of this destination paused at this moment?
pub async fn is_paused(pool: &Pool, destination: &str) -> StoreResult<bool> {
    let sql = "select exists (select 1 from lanes where paused and 'judge:' || name = $1)";
    Ok(statement::<Bool>(sql).bind::<Text, _>(destination).get_result(&mut pool.get().await?).await?)
}

/// A lane, what waits in it and what is at the controller of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct LaneReport {
    /// Its name.
    #[schema(example = "default")]
    pub name: String,
    /// Share of the permits while several lanes wait.
    pub weight: i32,
    /// At most this many at the controller; null: only the global cap.
    pub in_flight_cap: Option<i32>,
    /// This many of the global cap are kept for it.
    pub reserve: i32,
    /// Nothing is claimed or dispatched.
    pub paused: bool,
    /// When somebody last changed it.
    pub updated_at: DateTime<Utc>,
    /// Submissions that wait to be sent, in PostgreSQL or in the lane's stream; counted up to 100,000.
    pub waiting: i64,
    /// Live attempts whose deadline has not passed.
    pub in_flight: i64,
}

/// What waits in a stream was published after the lane's mark; before it, every attempt has begun or is not needed.
/// The order and the inner limit keep PostgreSQL on the indexes; it would expect too much and read both tables whole.
const REPORT: &str = "
    with lane as (
        select l.*, 'judge:' || l.name as destination, coalesce(m.settled_until, '-infinity') as settled_until
        from lanes l left join stream_marks m on m.destination = 'judge:' || l.name
    ), intent as (
        select lane.name, due.aggregate_id, due.generation from lane cross join lateral (
            select o.aggregate_id, o.generation from outbox_events o
            where o.destination = lane.destination
              and o.published_at is null and o.superseded_at is null and o.quarantined_at is null
            limit 100000) due
        union
        select lane.name, sent.aggregate_id, sent.generation from lane cross join lateral (
            select o.aggregate_id, o.generation from outbox_events o
            where o.destination = lane.destination and o.published_at is not null and o.published_at >= lane.settled_until
            order by o.published_at desc limit 100000) sent
    ), waiting as (
        select intent.name, count(*) as number
        from intent cross join lateral (
            select 1 from submissions s
            where s.id = intent.aggregate_id and s.generation = intent.generation and s.state = 'pending' limit 1) pending
        group by 1
    ), in_flight as (
        select s.lane, count(*) as number from judge_attempts a
        cross join lateral (select lane from submissions where id = a.submission_id offset 0) s
        where a.finished_at is null and a.deadline_at > clock_timestamp()
        group by 1
    )
    select lane.name, lane.weight, lane.in_flight_cap, lane.reserve, lane.paused, lane.updated_at,
           least(coalesce(waiting.number, 0), 100000), coalesce(in_flight.number, 0)
    from lane left join waiting using (name) left join in_flight on in_flight.lane = lane.name
    order by lane.position";

/// All lanes in reading order, for people.
pub async fn report(pool: &Pool) -> StoreResult<Vec<LaneReport>> {
    type Types = (Text, Integer, Nullable<Integer>, Integer, Bool, Timestamptz, BigInt, BigInt);
    type Row = (String, i32, Option<i32>, i32, bool, DateTime<Utc>, i64, i64);
    let rows: Vec<Row> = statement::<Types>(REPORT).load(&mut pool.get().await?).await?;
    let lane = |(name, weight, in_flight_cap, reserve, paused, updated_at, waiting, in_flight): Row| LaneReport {
        name,
        weight,
        in_flight_cap,
        reserve,
        paused,
        updated_at,
        waiting,
        in_flight,
    };
    Ok(rows.into_iter().map(lane).collect())
}

/// The largest weight.
pub const WEIGHT_MAX: i32 = 1_000;

/// What is to be different about a lane; what is none stays.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Change {
    /// 1 to [`WEIGHT_MAX`].
    pub weight: Option<i32>,
    /// Above 0; `Some(None)`: only the global cap.
    pub in_flight_cap: Option<Option<i32>>,
    /// 0 or more.
    pub reserve: Option<i32>,
    /// Claim and dispatch nothing, or go on.
    pub paused: Option<bool>,
}

impl Change {
    /// A pause, or the end of one.
    pub fn paused(paused: bool) -> Change {
        Change { paused: Some(paused), ..Change::default() }
    }

    /// The name in the record.
    const fn action(self) -> &'static str {
        match self.paused {
            Some(true) => "lane.pause",
            Some(false) => "lane.resume",
            None => "lane.set",
        }
    }
}

/// Changes a lane and writes down who did. A lane that is so already is left alone, and that is on record, too.
///
/// Errors: `Refused` when a number is out of its range.
pub async fn change(pool: &Pool, name: &str, change: Change, by: &str) -> StoreResult<Answered<()>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| change_in(connection, name, change, by).await).await
}

/// Not FOR UPDATE: every new submission takes a key-share lock on its lane's row, and must not wait for an operator.
async fn change_in(
    connection: &mut AsyncPgConnection,
    name: &str,
    change: Change,
    by: &str,
) -> StoreResult<Answered<()>> {
    type Types = (Integer, Nullable<Integer>, Integer, Bool);
    let sql = "select weight, in_flight_cap, reserve, paused from lanes where name = $1 for no key update";
    let found: Vec<(i32, Option<i32>, i32, bool)> =
        statement::<Types>(sql).bind::<Text, _>(name).load(connection).await?;
    let Some(before) = found.into_iter().next() else { return Ok(Answered::Missing) };
    let after = (
        change.weight.unwrap_or(before.0),
        change.in_flight_cap.unwrap_or(before.1),
        change.reserve.unwrap_or(before.2),
        change.paused.unwrap_or(before.3),
    );
    if after != before {
        let sql = "update lanes set weight = $2, in_flight_cap = $3, reserve = $4, paused = $5,
                          updated_at = clock_timestamp() where name = $1";
        command(sql)
            .bind::<Text, _>(name)
            .bind::<Integer, _>(after.0)
            .bind::<Nullable<Integer>, _>(after.1)
            .bind::<Integer, _>(after.2)
            .bind::<Bool, _>(after.3)
            .execute(connection)
            .await?;
    }
    let shown = |(weight, in_flight_cap, reserve, paused): (i32, Option<i32>, i32, bool)| {
        serde_json::json!({
            "weight": weight, "in_flight_cap": in_flight_cap, "reserve": reserve, "paused": paused,
        })
    };
    let details =
        serde_json::json!({ "before": shown(before), "after": shown(after), "count": i32::from(after != before) });
    let outcome = if after == before { "it was so already" } else { DONE };
    let action = Action { actor: by, action: change.action(), target: name, outcome, details };
    audit::record(connection, &action).await?;
    Ok(Answered::Done(()))
}
