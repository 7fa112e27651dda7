//! What has become of the intents that left a lane last.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::fair_order::FairTag;
use judge_relay_protocol::flow::{JudgerLoad, UserJobs};

use super::bigint;
use crate::db::sql::{row, sql_file};
use crate::{Pool, StoreResult};

row! {
    struct UserJobsRow {
        fair_tag: i64,
        under_way: i64,
        quick_starts: i64,
        blocked: i64,
        has_started_job: bool,
    }
}

/// Sums up, by user, the lane's last `intents` published intents and its jobs that are queued in the judger.
pub async fn jobs_by_user(pool: &Pool, lane: &str, intents: usize, load: &JudgerLoad) -> StoreResult<Vec<UserJobs>> {
    let statement = sql_file!(
        "under_way.sql",
        lane,
        intents = bigint(intents),
        queued = Vec::from_iter(&load.waiting.queued),
        blocked = Vec::from_iter(&load.waiting.blocked)
    );
    let rows: Vec<UserJobsRow> = statement.load(&mut pool.get().await?).await?;
    let was_active = |user| load.active_users.get(lane).is_some_and(|users| users.contains(&user));
    let jobs = rows.into_iter().map(|row| UserJobs {
        user: FairTag(row.fair_tag),
        under_way: usize::try_from(row.under_way).unwrap_or_default(),
        quick_starts: usize::try_from(row.quick_starts).unwrap_or_default(),
        blocked: usize::try_from(row.blocked).unwrap_or_default(),
        has_started_job: row.has_started_job || was_active(FairTag(row.fair_tag)),
    });
    Ok(jobs.collect())
}
