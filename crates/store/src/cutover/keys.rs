//! Cancels an idempotency key, so that a caller who got no answer can use its old pipeline instead.

use diesel::{ExpressionMethods, NullableExpressionMethods, OptionalExtension, QueryDsl};
use diesel_async::{AsyncConnection, RunQueryDsl};
use judge_relay_protocol::SubmissionId;
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::audit::{self, Action, Answered, DONE};
use crate::db::hidden_tenant::HiddenTenant;
use crate::db::sql::{clock_timestamp, sql};
use crate::operator::cancel;
use crate::schema::{submission_keys, submissions};
use crate::{Pool, StoreResult};

/// A key that doesn't have a live verdict and won't get one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct CancelledKey {
    /// The key.
    pub idempotency_key: String,
    /// The key's submission or shadow. Null if the key hadn't arrived yet.
    pub submission_id: Option<Uuid>,
}

/// Cancels the key and its open submission. It can be repeated, and is refused if the submission has a live verdict.
pub async fn cancel(pool: &Pool, tenant: &str, key: &str, by: &str) -> StoreResult<Answered<CancelledKey>> {
    let mut connection = pool.get().await?;
    connection
        .transaction(async |connection| {
            // Waits for a request that is storing this key, and makes later ones wait.
            let lock = sql!(
                "insert into submission_keys as k (tenant, idempotency_key, mode) values ({tenant}, {key}, 'live')
                 on conflict (tenant, idempotency_key) do update set mode = k.mode returning mode",
                tenant,
                key
            );
            let mode: String = lock.get_result(connection).await?;
            let stored_under = if mode == "live" { tenant.to_owned() } else { HiddenTenant::Shadows.of(tenant) };
            let found: Option<(Uuid, Option<String>)> = submissions::table
                .filter(submissions::tenant.eq(&stored_under))
                .filter(submissions::idempotency_key.eq(key))
                .select((submissions::id, submissions::verdict))
                .for_update()
                .get_result(connection)
                .await
                .optional()?;
            match found {
                Some((id, Some(_))) if mode == "live" => {
                    return Ok(Answered::Refused(format!(
                        "submission {id} has a live verdict; do not judge it elsewhere"
                    )));
                }
                Some((id, None)) => _ = cancel::withdraw(connection, &stored_under, &[SubmissionId(id)], by).await?,
                _ => {}
            }
            let changed = diesel::update(submission_keys::table.find((tenant, key)))
                .filter(submission_keys::cancelled_at.is_null())
                .set(submission_keys::cancelled_at.eq(clock_timestamp().nullable()))
                .execute(connection)
                .await?;
            let submission_id = found.map(|(id, _)| id);
            if changed > 0 {
                let details = serde_json::json!({ "tenant": tenant, "submission": submission_id });
                audit::record(
                    connection,
                    &Action { actor: by, action: "key.cancel", target: key, outcome: DONE, details },
                )
                .await?;
            }
            Ok(Answered::Done(CancelledKey { idempotency_key: key.to_owned(), submission_id }))
        })
        .await
}
