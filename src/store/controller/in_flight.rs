//! The jobs that the controller has, as far as PostgreSQL knows.

use std::collections::HashMap;

use diesel::sql_types::{Bool, Nullable, Text, Timestamptz};
use diesel_async::RunQueryDsl;
use serde::Deserialize;

use crate::protocol::controller::Time;
use crate::protocol::controller::limit::Unstarted;
use crate::store::reports::decoded;
use crate::store::statement::statement;
use crate::store::{Pool, StoreResult};

/// The attempts of these jobs: the live ones, and those closed before their finish.
macro_rules! jobs {
    () => {
        "(select * from judge_attempts where finished_at is null
          union all
          select * from judge_attempts where judge_id = any(array(select judge_id from withdrawn_jobs)))"
    };
}
pub(in crate::store) use jobs;

/// Jobs in flight whose deadline has not passed.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct InFlight {
    /// When they were counted.
    pub at: Time,
    /// How many of each lane.
    pub lanes: HashMap<String, i64>,
    /// Those that have not started, oldest first.
    pub unstarted: Vec<Unstarted>,
}

/// A POST that hangs, or whose sender died, must not hold up the others: for this count it is answered after a second. `offset 0` has
/// each job's submission looked up; PostgreSQL would otherwise read all submissions.
const COUNT: &str = concat!(
    "with job as materialized (
        select judge_id, submission_id, started_at as sent_at, answered_at, progress_at from ", jobs!(), " a
        where deadline_at > clock_timestamp()
    )
    select json_build_object(
        'at', clock_timestamp(),
        'lanes', (select coalesce(json_object_agg(lane, jobs), '{}') from (
            select s.lane, count(*) as jobs
            from job cross join lateral (select lane from submissions where id = job.submission_id offset 0) s group by 1) l),
        'unstarted', (select coalesce(json_agg(u order by sent_at), '[]') from (
            select judge_id, sent_at, answered_at from job
            where $1 and progress_at is null and sent_at <= clock_timestamp()
              and least(answered_at, sent_at + interval '1 second') >= coalesce($2, '-infinity')) u))::text"
);

/// Counts the jobs. The unstarted ones are listed only `with_unstarted`, and without those answered before `started_until`.
pub async fn count(pool: &Pool, with_unstarted: bool, started_until: Option<Time>) -> StoreResult<InFlight> {
    let counted: String = statement::<Text>(COUNT)
        .bind::<Bool, _>(with_unstarted)
        .bind::<Nullable<Timestamptz>, _>(started_until)
        .get_result(&mut pool.get().await?)
        .await?;
    decoded(&counted)
}
