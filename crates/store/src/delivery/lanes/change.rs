//! Changes a lane's settings, unless that would stop the other lanes.
//!
//! If the reserves added up to the global cap, the other lanes couldn't send anything. The command line checks them
//! against the cap that the replicas last used, or 512 if they haven't judged anything yet.

use diesel::{ExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::flow::USUAL_CAP;
use serde_json::json;

use super::Lane;
use crate::audit::{self, Action, Answered, ChangedMeanwhile, DONE, Expected};
use crate::db::sql::clock_timestamp;
use crate::delivery::controller;
use crate::schema::lanes;
use crate::{Pool, StoreResult};

/// The largest weight.
pub const WEIGHT_MAX: i32 = 1_000;

/// A change to a lane. Fields that are `None` keep their value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LaneChange {
    /// 1 to [`WEIGHT_MAX`].
    pub weight: Option<i32>,
    /// Above 0; `Some(None)`: only the global cap.
    pub in_flight_cap: Option<Option<i32>>,
    /// 0 or more.
    pub reserve: Option<i32>,
    /// Whether to pause or resume it.
    pub paused: Option<bool>,
    pub expected: Expected,
    /// What the reserves must stay below, from [`global_cap`]. Only a higher reserve needs it.
    pub global_cap: usize,
}

/// Why a change isn't made.
#[derive(Debug, thiserror::Error)]
enum LaneRefusal {
    #[error(transparent)]
    Changed(#[from] ChangedMeanwhile),
    #[error(
        "`reserve` must be at most {most}, because the reserves of all lanes must add up to less than the global cap \
         of {global_cap}; choose a lower one, or raise JUDGE_RELAY_IN_FLIGHT_CAP"
    )]
    StopsOtherLanes { most: usize, global_cap: usize },
    #[error("`reserve` must not exceed the lane's own cap of {0}; lower the reserve or raise the cap")]
    AboveOwnCap(i32),
}

impl LaneChange {
    /// A change that pauses or resumes a lane.
    pub fn paused(paused: bool) -> LaneChange {
        LaneChange { paused: Some(paused), ..LaneChange::default() }
    }

    /// The action's name in the audit log.
    const fn action(&self) -> &'static str {
        match self.paused {
            Some(true) => "lane.pause",
            Some(false) => "lane.resume",
            None => "lane.set",
        }
    }

    /// The lane after this change. `others` is the sum of the other lanes' reserves. Settings that already break a rule
    /// can always be kept or relaxed.
    fn applied_to(&self, before: &Lane, others: usize) -> Result<Lane, LaneRefusal> {
        self.expected.check(&json!(before))?;
        let after = Lane {
            name: before.name.clone(),
            weight: self.weight.unwrap_or(before.weight),
            in_flight_cap: self.in_flight_cap.unwrap_or(before.in_flight_cap),
            reserve: self.reserve.unwrap_or(before.reserve),
            paused: self.paused.unwrap_or(before.paused),
        };
        let most = self.global_cap.saturating_sub(others + 1);
        if after.reserve > before.reserve && after.bounds().reserve > most {
            return Err(LaneRefusal::StopsOtherLanes { most, global_cap: self.global_cap });
        }
        let excess = |lane: &Lane| lane.in_flight_cap.map_or(0, |cap| lane.reserve.saturating_sub(cap).max(0));
        match after.in_flight_cap {
            Some(cap) if excess(&after) > excess(before) => Err(LaneRefusal::AboveOwnCap(cap)),
            _ => Ok(after),
        }
    }
}

/// The most jobs that all lanes together can have at the judge: the `configured` number, or else the one that the
/// replicas last used.
pub async fn global_cap(pool: &Pool, configured: Option<usize>) -> StoreResult<usize> {
    Ok(configured.or(controller::read(pool).await?.model.cap).unwrap_or(USUAL_CAP))
}

/// Changes a lane and writes the audit log, even if the change is rejected or the lane already has these settings.
///
/// Fails with `Refused` if a number is out of range.
pub async fn change(pool: &Pool, name: &str, change: LaneChange, by: &str) -> StoreResult<Answered<()>> {
    let mut connection = pool.get().await?;
    connection.transaction(async |connection| change_in(connection, name, &change, by).await).await
}

async fn change_in(
    connection: &mut AsyncPgConnection,
    name: &str,
    change: &LaneChange,
    by: &str,
) -> StoreResult<Answered<()>> {
    let all = lock(connection).await?;
    let Some(before) = all.iter().find(|lane| lane.name == name) else { return Ok(Answered::Missing) };
    let others: usize = all.iter().filter(|lane| lane.name != name).map(|lane| lane.bounds().reserve).sum();
    let (outcome, details, answer) = match change.applied_to(before, others) {
        Ok(after) => {
            let is_changed = after != *before;
            if is_changed {
                write(connection, &after).await?;
            }
            let outcome = if is_changed { DONE } else { "it was so already" };
            let details = json!({ "before": before, "after": after, "count": i32::from(is_changed) });
            (outcome.to_owned(), details, Answered::Done(()))
        }
        Err(refusal) => {
            (refusal.to_string(), json!({ "before": before, "count": 0 }), Answered::Refused(refusal.to_string()))
        }
    };
    let action = Action { actor: by, action: change.action(), target: name, outcome: &outcome, details };
    audit::record(connection, &action).await?;
    Ok(answer)
}

/// Locks all lanes, because their reserves share one cap.
///
/// Not FOR UPDATE: every new submission takes a key-share lock on its lane's row, and must not wait for an operator.
async fn lock(connection: &mut AsyncPgConnection) -> StoreResult<Vec<Lane>> {
    let query = lanes::table
        .select((lanes::name, lanes::weight, lanes::in_flight_cap, lanes::reserve, lanes::paused))
        .order(lanes::name)
        .for_no_key_update();
    Ok(query.load(connection).await?)
}

async fn write(connection: &mut AsyncPgConnection, lane: &Lane) -> StoreResult<()> {
    diesel::update(lanes::table.find(lane.name.as_str()))
        .set((
            lanes::weight.eq(lane.weight),
            lanes::in_flight_cap.eq(lane.in_flight_cap),
            lanes::reserve.eq(lane.reserve),
            lanes::paused.eq(lane.paused),
            lanes::updated_at.eq(clock_timestamp()),
        ))
        .execute(connection)
        .await?;
    Ok(())
}
