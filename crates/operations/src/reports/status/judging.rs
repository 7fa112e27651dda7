//! The facts that cost the most to read. The gauges need them too.

use judge_relay_store::delivery::controller::status::{self, ControllerStatus};
use judge_relay_store::delivery::instances::actors::{self, InstanceActors};
use judge_relay_store::delivery::lanes::LaneReport;
use judge_relay_store::recovery::reconciliation;
use judge_relay_store::reports::stalls::{self, Stalls};
use judge_relay_store::{Pool, StoreResult};

/// How judging is going, for all tenants.
pub struct JudgingFacts {
    pub controller: ControllerStatus,
    pub lanes: Vec<LaneReport>,
    pub stalls: Stalls,
    pub(super) processes: Vec<InstanceActors>,
    pub(super) lanes_add_up: bool,
}

impl JudgingFacts {
    pub async fn read(pool: &Pool) -> StoreResult<JudgingFacts> {
        let processes = actors::list(pool).await?;
        let controller = status::read(pool).await?;
        let (lanes, lanes_add_up) = reconciliation::check_lanes(pool).await?;
        let stalls = stalls::read(pool, controller.now, &processes, Some(&lanes)).await?;
        Ok(JudgingFacts { controller, lanes, stalls, processes, lanes_add_up })
    }
}
