//! `/v1/admin/quarantine`: lists, repairs and skips outbox rows that cannot be published.

use actix_web::{HttpResponse, web};
use judge_relay_operations::events::quarantine::{self, RepairAnswer, RepairRow, SkipAnswer, SkipRows};
use judge_relay_store::events::quarantine::{self as store, Quarantined};
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::id_in;
use crate::Api;
use crate::auth::{Caller, Permission};
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::error::ApiError;
use crate::paging::{Paged, Paging, page};
use crate::query::{QueryString, query};

page! {
    /// A page of quarantined rows.
    pub struct QuarantineList {
        /// The rows, newest first.
        items: Vec<Quarantined>,
    }
}

/// A quarantined row with its payload.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct WholeRow {
    /// The row.
    #[serde(flatten)]
    pub row: Quarantined,
    /// The payload, exactly as it's stored. Null for viewers.
    #[schema(value_type = Value)]
    pub payload: Box<RawValue>,
    /// Whether there's a payload that your role isn't allowed to see.
    pub payload_redacted: bool,
}

query! {
    /// Which rows.
    pub struct QuarantineQuery {
        /// Only those that belong to submissions for this problem
        problem_id: Option<String> = id(),
    }
}

/// Lists the quarantined outbox rows, newest first, and shows what each one is blocking.
#[utoipa::path(
    get, path = "/v1/admin/quarantine", tag = "operators",
    responses((status = 200, description = "One page of the list", body = QuarantineList)),
)]
pub async fn list(call: Call<ReadStatus>, query: QueryString<(QuarantineQuery, Paging)>) -> Reply {
    let (QuarantineQuery { problem_id }, Paging { after, limit }) = query.read()?;
    let rows = store::list(call.pool(), call.tenant(), problem_id.as_deref(), after, limit + 1);
    let page = Paged::of(&call.request, call.caller.view(call.store(rows).await?), limit, |row| row.event_id);
    Ok(HttpResponse::Ok().json(QuarantineList::from(page)))
}

/// Returns a quarantined row with its payload. Viewers can't see the payload.
#[utoipa::path(
    get, path = "/v1/admin/quarantine/{id}", tag = "operators",
    params(("id" = Uuid, Path, description = "The row's event ID")),
    responses(
        (status = 200, description = "The row", body = WholeRow),
        (status = 404, description = "The tenant doesn't have a quarantined row with this ID"),
    ),
)]
pub async fn read(call: Call<ReadStatus>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(whole(&call.api, &call.caller, &id).await?))
}

/// A row with its payload, if the caller may see that.
pub async fn whole(api: &Api, caller: &Caller, id: &str) -> Result<WholeRow, ApiError> {
    let found = api.store(store::read(&api.pool, &caller.tenant, id_in(id, "row in quarantine")?)).await?;
    let (row, payload) = found.ok_or(ApiError::NotFound("row in quarantine"))?;
    let payload_redacted = !caller.may(Permission::Operate);
    let payload = if payload_redacted { RawValue::NULL.to_owned() } else { payload };
    Ok(WholeRow { row: caller.view(row), payload, payload_redacted })
}

/// Replaces the payload of a quarantined row after checking the new one against the row's columns. The row is then
/// requeued in its original order, and the old payload is kept.
#[utoipa::path(
    post, path = "/v1/admin/quarantine/{id}:repair", tag = "operators",
    params(("id" = Uuid, Path, description = "The row's event ID")),
    request_body(content = RepairRow),
    responses(
        (status = 200, description = "The row was requeued", body = RepairAnswer),
        (status = 404, description = "The row doesn't exist in this tenant"),
        (status = 409, description = "The row isn't quarantined"),
        (status = 422, description = "The body or the payload is invalid. The response lists every error"),
    ),
)]
pub async fn repair(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    let event_id = id_in(&id, "outbox row")?;
    let repaired = quarantine::repair(call.session(), event_id, call.command(body).await?).await?;
    (call.api.wake)();
    Ok(HttpResponse::Ok().json(repaired))
}

/// Skips quarantined rows, which unblocks later events for the same submissions. Consumers never see a skipped event.
#[utoipa::path(
    post, path = "/v1/admin/quarantine:skip", tag = "operators",
    request_body(content = SkipRows),
    responses((status = 200, description = "The outcome for each item", body = SkipAnswer)),
)]
pub async fn skip(call: Call<Operate>, body: web::Payload) -> Reply {
    let answer = quarantine::skip(call.session(), call.command(body).await?).await?;
    if answer.skipped > 0 && !answer.dry_run {
        (call.api.wake)();
    }
    Ok(HttpResponse::Ok().json(answer))
}
