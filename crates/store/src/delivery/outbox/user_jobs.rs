//! What has become of the intents that left a lane last.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::fair_order::{FairTag, Line};
use judge_relay_protocol::flow::{Listing, UserJobs};
use uuid::Uuid;

use super::bigint;
use crate::db::sql::{row, sql_file};
use crate::{Pool, StoreResult};

row! {
    struct UserJobsRow {
        fair_tag: i64,
        unsent: i64,
        unstarted: Option<Vec<Uuid>>,
        quick_starts: i64,
        has_running_job: bool,
    }
}

/// Sums up, by user, the jobs that wait in the judger and those that the listing may have missed. The lane's stream has
/// `entries`. Only the users in `line` get a complete number of blocked jobs.
pub async fn jobs_by_user(
    pool: &Pool,
    lane: &str,
    line: &Line,
    entries: usize,
    listing: &Listing,
) -> StoreResult<Vec<UserJobs>> {
    let uncounted = listing.uncounted(entries);
    let statement = sql_file!(
        "user_jobs.sql",
        lane,
        intents = bigint(uncounted.jobs),
        further_intents = bigint(uncounted.further_jobs),
        since = uncounted.since,
        older = listing.affecting(line),
        stuck = &listing.stuck
    );
    let rows: Vec<UserJobsRow> = statement.load(&mut pool.get().await?).await?;
    let was_active = |user| listing.active_users.get(lane).is_some_and(|users| users.contains(&user));
    let jobs = rows.into_iter().map(|row| {
        let unstarted = row.unstarted.unwrap_or_default();
        let blocked = unstarted.iter().filter(|id| listing.blocked.contains_key(id)).count();
        UserJobs {
            user: FairTag(row.fair_tag),
            waiting: usize::try_from(row.unsent).unwrap_or_default() + unstarted.len() - blocked,
            quick_starts: usize::try_from(row.quick_starts).unwrap_or_default(),
            blocked,
            has_running_job: row.has_running_job || was_active(FairTag(row.fair_tag)),
        }
    });
    Ok(jobs.collect())
}
