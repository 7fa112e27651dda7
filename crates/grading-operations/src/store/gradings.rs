//! What's stored about a grading as a whole.

use diesel::OptionalExtension;
use diesel_async::RunQueryDsl;
use judge_relay_grading::grades::scaling::Scaling;
use judge_relay_judging::problem::scoring::Points;
use judge_relay_store::db::sql::{row, sql};
use judge_relay_store::{Pool, StoreResult};

use super::hand_ins::GradingKey;

row! {
    /// In millionths of a point.
    struct StoredScaling {
        maximum: i64,
        unscaled_points: Option<i64>,
    }
}

/// `None` until the grading has filled in a gradebook.
pub async fn scaling(pool: &Pool, tenant: &str, key: &GradingKey) -> StoreResult<Option<Scaling>> {
    let statement = sql!(
        "select maximum, unscaled_points from gradings where {of_grading} and maximum is not null",
        of_grading = key.of_grading(tenant)
    );
    let stored: Option<StoredScaling> = statement.get_result(&mut pool.get().await?).await.optional()?;
    let points = |millionths: i64| Points { millionths: millionths.unsigned_abs() };
    Ok(stored.map(|one| Scaling { maximum: points(one.maximum), unscaled: one.unscaled_points.map(points) }))
}

pub async fn set_scaling(pool: &Pool, tenant: &str, key: &GradingKey, scaling: Scaling) -> StoreResult<()> {
    let statement = sql!(
        "update gradings set maximum = {maximum}, unscaled_points = {unscaled_points} where {of_grading}",
        maximum = scaling.maximum.millionths.cast_signed(),
        unscaled_points = scaling.unscaled.map(|points| points.millionths.cast_signed()),
        of_grading = key.of_grading(tenant)
    );
    statement.execute(&mut pool.get().await?).await?;
    Ok(())
}
