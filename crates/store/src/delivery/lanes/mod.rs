//! Lanes (`lanes`): the queues and their settings. Every replica applies a change within a second. This module caches
//! nothing.

mod change;

use chrono::{DateTime, Utc};
use diesel::QueryDsl;
use diesel_async::RunQueryDsl;
use judge_relay_protocol::Destination;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::flow::LaneBounds;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use self::change::{LaneChange, WEIGHT_MAX, change, global_cap};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{Sql, row, sql, sql_file};
use crate::schema::lanes;
use crate::{Pool, StoreResult};

/// A lane as an operator set it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, diesel::Queryable)]
pub struct Lane {
    /// Its name; its stream is `judge:<name>`.
    #[serde(skip)]
    pub name: String,
    /// Share of the permits while several lanes wait.
    pub weight: i32,
    /// At most this many at the judge.
    pub in_flight_cap: Option<i32>,
    /// This many of the global cap are kept for it.
    pub reserve: i32,
    /// Nothing is claimed or dispatched.
    pub paused: bool,
}

impl Lane {
    /// The lane's stream.
    pub fn destination(&self) -> Destination {
        Destination::of_lane(&self.name)
    }

    pub fn bounds(&self) -> LaneBounds<'_> {
        lane_bounds(&self.name, self.in_flight_cap, self.reserve)
    }
}

fn lane_bounds(name: &str, cap: Option<i32>, reserve: i32) -> LaneBounds<'_> {
    LaneBounds { name, cap: cap.map(|cap| cap.unsigned_abs() as usize), reserve: reserve.unsigned_abs() as usize }
}

/// The streams of all lanes, in their configured order.
pub async fn destinations(pool: &Pool) -> StoreResult<Vec<Destination>> {
    Ok(list(pool).await?.iter().map(Lane::destination).collect())
}

/// Lists the lanes in their configured order.
pub async fn list(pool: &Pool) -> StoreResult<Vec<Lane>> {
    let query = lanes::table
        .select((lanes::name, lanes::weight, lanes::in_flight_cap, lanes::reserve, lanes::paused))
        .order(lanes::position);
    Ok(query.load(&mut pool.get().await?).await?)
}

/// Counts, by lane, the live attempts that are within their deadline. `offset 0` forces a lookup per attempt instead of
/// a scan of all submissions.
pub async fn in_flight(pool: &Pool) -> StoreResult<Vec<(String, i64)>> {
    let statement = sql!(
        "select s.lane, count(*) from judge_attempts a
         cross join lateral (select lane from submissions where id = a.submission_id offset 0) s
         where a.finished_at is null and a.deadline_at > clock_timestamp()
         group by s.lane"
    );
    let rows = statement.load(&mut pool.get().await?).await?;
    Ok(rows)
}

/// Whether the lane of this destination is paused.
pub async fn is_paused(pool: &Pool, destination: &str) -> StoreResult<bool> {
    let statement =
        sql!("select exists (select 1 from lanes where paused and 'judge:' || name = {destination})", destination);
    Ok(statement.get_result(&mut pool.get().await?).await?)
}

row! {
    /// A lane with its backlog and its jobs in flight.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    pub struct LaneReport {
        /// Its name.
        #[schema(example = "default")]
        pub name: String,
        /// The lane's share of the dispatches while several lanes have a backlog.
        pub weight: i32,
        /// The maximum number of this lane's jobs that can be at the judge. If it's null, only the global cap applies.
        pub in_flight_cap: Option<i32>,
        /// The part of the global cap that's reserved for this lane.
        pub reserve: i32,
        /// Whether the lane is paused. Nothing is claimed or dispatched from a paused lane.
        pub paused: bool,
        /// When the lane was last changed.
        pub updated_at: DateTime<Utc>,
        /// The number of submissions that are waiting to be sent, either in PostgreSQL or in the lane's stream.
        /// Counting stops at 100,000.
        pub waiting: i64,
        /// The number of live attempts whose deadline hasn't passed.
        pub in_flight: i64,
        /// Those of them that wait for a repair, and so count under no cap.
        #[serde(skip)]
        pub stuck: i64,
        /// Since when the oldest of the waiting submissions is due. In the future if all wait for a retry.
        #[serde(skip)]
        pub waiting_since: Option<DateTime<Utc>>,
        /// The waiting submissions that wait neither for a retry nor for a repair.
        #[serde(skip)]
        pub due: i64,
    }
}

impl LaneReport {
    /// How many of its jobs would run now if the judge had slots for all.
    pub fn slots_wanted(&self) -> i64 {
        let sent = self.in_flight - self.stuck;
        let room = match self.in_flight_cap {
            _ if self.paused => 0,
            Some(cap) => (i64::from(cap) - sent).max(0),
            None => i64::MAX,
        };
        sent + self.due.min(room)
    }

    /// Whether its own cap keeps it from sending another job.
    pub fn is_at_cap(&self) -> bool {
        self.in_flight_cap.is_some_and(|cap| self.in_flight - self.stuck >= cap.into())
    }
}

pub(crate) fn open_intents() -> Sql<'static> {
    sql_file!("open_intents.sql", first_deferred_tag = FairTag::DEFERRED)
}

pub(crate) fn waiting() -> Sql<'static> {
    sql_file!("waiting.sql")
}

pub(crate) fn report_sql() -> Sql<'static> {
    sql_file!("report.sql", open_intents = open_intents(), waiting = waiting())
}

/// Lists the lanes with their load, in their configured order.
pub async fn report(pool: &Pool) -> StoreResult<Vec<LaneReport>> {
    Ok(report_sql().load(&mut pool.get().await?).await?)
}

row! {
    /// The submission that has waited longest for its first verdict.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct OldestWaiting {
        pub id: uuid::Uuid,
        pub tenant: String,
        /// When it was submitted.
        pub created_at: DateTime<Utc>,
    }
}

/// Finds it among the next submissions of 5,000 users in each lane, so that a backlog does not make the search slow.
pub async fn oldest_waiting(pool: &Pool) -> StoreResult<Option<OldestWaiting>> {
    let query = sql_file!(
        "oldest_waiting.sql",
        scanned_max = 5_000_i64,
        is_hidden = HiddenTenant::Shadows.matches_column("s.tenant")
    );
    Ok(query.load(&mut pool.get().await?).await?.pop())
}
