//! Reads whether work is due while nothing progresses.

use diesel_async::RunQueryDsl;
use judge_relay_protocol::controller::Time;
use judge_relay_protocol::controller::stall::{Activity, DueLane, Stall};

use super::{CurrentModel, in_flight};
use crate::db::sql::{row, sql_file};
use crate::delivery::lanes::{self, LaneReport};
use crate::{Pool, StoreResult};

row! {
    struct ActivityRow {
        resumed_at: Option<Time>,
        last_result_at: Option<Time>,
        sent_since: Option<Time>,
        has_accepted_job: bool,
        running_until: Option<Time>,
        error: Option<String>,
    }
}

/// The stall at `now`, a time of the database. The backlog is read only while nothing progresses.
pub async fn read(pool: &Pool, now: Time) -> StoreResult<Option<Stall>> {
    let CurrentModel { model, .. } = super::read(pool).await?;
    let report = super::report(pool).await?.filter(|report| report.is_fresh(now));
    let statement = sql_file!("stall.sql", has_updates = model.limit.has_updates(), jobs = in_flight::jobs());
    let ActivityRow { resumed_at, last_result_at, sent_since, has_accepted_job, running_until, error } =
        statement.get_result(&mut pool.get().await?).await?;
    let activity = Activity { resumed_at, last_result_at, sent_since, has_accepted_job, running_until, error };
    let Some(quiet_since) = activity.quiet_since(&model, report.as_ref(), now) else { return Ok(None) };
    let lane = lanes::report(pool).await?.into_iter().filter_map(due).min_by_key(|lane| lane.since);
    Ok(activity.stall(quiet_since, lane, report.as_ref(), now))
}

fn due(lane: LaneReport) -> Option<DueLane> {
    let since = lane.waiting_since?.max(lane.updated_at);
    (!lane.paused && !lane.is_at_cap()).then_some(DueLane { name: lane.name, since })
}
