//! The jobs that the controller has, as far as PostgreSQL knows.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::flow::Count;

use crate::db::sql::{Sql, decoded, sql_file};
use crate::{Pool, StoreResult};

/// A subquery for the attempts of these jobs.
pub fn jobs() -> Sql<'static> {
    sql_file!("jobs.sql")
}

/// Lists the jobs whose deadline has not passed.
pub async fn count(pool: &Pool) -> StoreResult<Count> {
    let counted: String = sql_file!("in_flight.sql", jobs = jobs()).get_result(&mut pool.get().await?).await?;
    decoded(&counted)
}
