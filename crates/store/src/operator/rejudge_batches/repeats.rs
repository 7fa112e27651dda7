//! Further runs of a shadow batch, which reveal unstable verdicts. Each run is a rejudge of the item's shadow, so all runs have the
//! same request, and applying the batch takes the last one.

use diesel::{ExpressionMethods, QueryDsl};
use diesel_async::{AsyncConnection, RunQueryDsl};
use judge_relay_protocol::states::BatchState;
use judge_relay_protocol::{Generation, SubmissionId};
use uuid::Uuid;

use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{sql, sql_file};
use crate::delivery::transitions::{RejudgeItem, RejudgeOrder};
use crate::operator::rejudge;
use crate::schema::rejudge_batches as batches;
use crate::{Pool, StoreResult};

/// The maximum number of runs.
pub const REPEAT_MAX: i32 = 20;

/// Records up to `limit` finished runs and starts the next ones, in one transaction. Returns their number.
pub async fn start_next_runs(pool: &Pool, batch: Uuid, limit: i32) -> StoreResult<usize> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let found: Vec<(String, String, String, i32)> = batches::table
                .find(batch)
                .filter(batches::state.eq(BatchState::Running.as_str()))
                .select((batches::tenant, batches::lane, batches::created_by, batches::repeat))
                .for_update()
                .skip_locked()
                .load(connection)
                .await?;
            let Some((tenant, lane, by, repeat)) = found.into_iter().next() else { return Ok(0) };
            let is_item = super::work::is_item(batch, sql!("'begun'"));
            let statement = sql_file!("record_runs.sql", batch, repeat, limit, is_item);
            let judged: Vec<(Uuid, i32)> = statement.load(connection).await?;
            let item = |(id, from)| RejudgeItem { submission: SubmissionId(id), from: Generation(from), request: None };
            let items: Vec<RejudgeItem> = judged.into_iter().map(item).collect();
            if !items.is_empty() {
                let command = RejudgeOrder {
                    tenant: &HiddenTenant::Shadows.of(&tenant),
                    lane: &lane,
                    by: &by,
                    patch: None,
                    reason: None,
                };
                rejudge::start_generations(connection, &items, &command, None).await?;
            }
            Ok(items.len())
        })
        .await
}
