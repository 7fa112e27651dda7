//! The jobs that the controller has, as far as PostgreSQL knows.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::controller::Time;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::flow::{Count, CountedJob};
use uuid::Uuid;

use crate::db::sql::{Sql, row, sql_file};
use crate::{Pool, StoreResult};

/// A subquery for the attempts of these jobs.
pub fn jobs() -> Sql<'static> {
    sql_file!("jobs.sql")
}

row! {
    struct JobRow {
        judge_id: Uuid,
        lane: String,
        fair_tag: i64,
        sent_at: Time,
        answered_at: Option<Time>,
        has_started: bool,
    }
}

/// Lists the jobs whose deadline has not passed.
pub async fn count(pool: &Pool) -> StoreResult<Count> {
    let rows: Vec<(Time, Option<JobRow>)> =
        sql_file!("in_flight.sql", jobs = jobs()).load(&mut pool.get().await?).await?;
    let mut count = Count::default();
    for (at, row) in rows {
        count.at = at;
        if let Some(JobRow { judge_id, lane, fair_tag, sent_at, answered_at, has_started }) = row {
            count.jobs.push(CountedJob { judge_id, lane, user: FairTag(fair_tag), sent_at, answered_at, has_started });
        }
    }
    count.jobs.sort_by_key(|job| job.sent_at);
    Ok(count)
}
