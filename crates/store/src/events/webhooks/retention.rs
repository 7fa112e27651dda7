//! Deleting deliveries. An event stays in `event_log` for as long as it has one.
//!
//! Once the log's start has passed a delivery, it's deleted as soon as it's delivered or discarded. If its endpoint is
//! disabled, it's deleted in any state, and counted as expired if it was still open.

use diesel::dsl::{exists, not};
use diesel::{ExpressionMethods, NullableExpressionMethods, OptionalExtension, QueryDsl};
use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use uuid::Uuid;

use super::deliveries::{BATCH, discard};
use crate::db::sql::{clock_timestamp, sql, sql_file};
use crate::schema::{event_log_start, webhook_deliveries as deliveries, webhook_endpoints as endpoints};
use crate::{Pool, StoreResult};

/// Deletes a batch of each endpoint's old deliveries, and deleted endpoints. Returns the number of deliveries.
pub async fn sweep(pool: &Pool) -> StoreResult<usize> {
    let ids: Vec<Uuid> = endpoints::table.select(endpoints::id).load(&mut pool.get().await?).await?;
    let mut deleted = 0;
    for id in ids {
        deleted += pool.get().await?.transaction(async |connection| sweep_endpoint(connection, id).await).await?;
    }
    Ok(deleted)
}

async fn sweep_endpoint(connection: &mut AsyncPgConnection, id: Uuid) -> StoreResult<usize> {
    // Without this lock, two transactions could each keep an event for a delivery that the other one deletes.
    let lock_start = event_log_start::table.select(event_log_start::position).for_update();
    let start: i64 = lock_start.get_result(connection).await?;
    let endpoint = endpoints::table.find(id);
    let columns = (endpoints::deleted_at.is_not_null(), endpoints::disabled_reason.is_not_null());
    let locked =
        endpoint.select(columns).for_no_key_update().get_result::<(bool, bool)>(connection).await.optional()?;
    let Some((is_deleted, is_disabled)) = locked else { return Ok(0) };

    let own = deliveries::table.filter(deliveries::endpoint_id.eq(id));
    let positions: Vec<i64> = if is_deleted || is_disabled {
        let old = own.filter(deliveries::position.le(if is_deleted { i64::MAX } else { start }));
        old.select(deliveries::position).order(deliveries::position).limit(BATCH).load(connection).await?
    } else {
        let closed = sql!(
            "select position from webhook_deliveries
             where endpoint_id = {id} and state in ('delivered', 'discarded') and position <= {start}
             order by position limit {limit}",
            id,
            start,
            limit = BATCH
        );
        closed.load(connection).await?
    };
    if !positions.is_empty() {
        let expired = discard(connection, id, &positions).await?;
        if expired > 0 {
            let due = endpoints::next_step_at.eq(clock_timestamp().nullable());
            let counted = endpoints::expired.eq(endpoints::expired + expired as i64);
            diesel::update(endpoint).set((due, counted)).execute(connection).await?;
        }
        diesel::delete(own.filter(deliveries::position.eq_any(&positions))).execute(connection).await?;
        sql_file!("delete_events.sql", positions = &positions, start).execute(connection).await?;
    }
    if is_deleted {
        diesel::delete(endpoint.filter(not(exists(own)))).execute(connection).await?;
    }
    Ok(positions.len())
}
