//! Gives up items of a shadow batch that are not judged yet, so that one hanging submission does not block the decision.

use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use judge_relay_protocol::states::ItemState;
use uuid::Uuid;

use super::shadows;
use crate::audit::{self, Action, Answered, DONE};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{sql, sql_file};
use crate::operator::cancel;
use crate::{Pool, StoreResult};

/// Cancels the items of these submissions and writes the audit log. The submissions themselves do not change.
pub async fn cancel_items(pool: &Pool, tenant: &str, id: Uuid, ids: &[Uuid], by: &str) -> StoreResult<Answered<()>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            let Some(batch) = shadows::lock(connection, tenant, id).await? else { return Ok(Answered::Missing) };
            let mut cancelled = Vec::new();
            if batch.is_shadow {
                cancelled = end(connection, tenant, id, Some(ids), ItemState::Cancelled, by).await?;
                // A batch that was cancelled has finished with waiting items, so a list may have stored its counts.
                let outdate_counts = sql!(
                    "update rejudge_batches set item_counts = null, updated_at = clock_timestamp()
                     where id = {id} and finished_at is not null",
                    id
                );
                outdate_counts.execute(connection).await?;
            }
            let refusal = match (batch.is_shadow, cancelled.is_empty()) {
                (false, _) => Some("it does not compare first; cancel the rejudge of the submission instead"),
                (true, true) => Some("none of these submissions is unfinished in this batch"),
                (true, false) => None,
            };
            let details = serde_json::json!({ "tenant": tenant, "count": cancelled.len(), "submissions": cancelled });
            let (outcome, target) = (refusal.unwrap_or(DONE), id.to_string());
            let action = Action { actor: by, action: "rejudge_batch.cancel_items", target: &target, outcome, details };
            audit::record(connection, &action).await?;
            Ok(refusal.map_or(Answered::Done(()), |why| Answered::Refused(why.to_owned())))
        })
        .await
}

/// Puts the unfinished items among `ids`, or all, into `state`, and cancels their shadows. Returns their submissions. The caller holds
/// the lock on the batch, so none of them starts or settles meanwhile.
pub(super) async fn end(
    connection: &mut AsyncPgConnection,
    tenant: &str,
    batch: Uuid,
    ids: Option<&[Uuid]>,
    state: ItemState,
    by: &str,
) -> StoreResult<Vec<Uuid>> {
    let statement = sql_file!("end_items.sql", batch, ids, state = state.as_str());
    let ended: Vec<(Uuid, Option<Uuid>)> = statement.load(connection).await?;
    let mut shadows: Vec<SubmissionId> = ended.iter().filter_map(|(_, shadow)| shadow.map(SubmissionId)).collect();
    // Every writer locks submissions in id order.
    shadows.sort_by_key(|shadow| shadow.0);
    for some in shadows.chunks(cancel::TOGETHER_MAX) {
        cancel::withdraw(connection, &HiddenTenant::Shadows.of(tenant), some, by).await?;
    }
    Ok(ended.into_iter().map(|(id, _)| id).collect())
}
