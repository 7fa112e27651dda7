//! `/v1/admin/outbox`: counts, lists and reads outbox rows.

use actix_web::{HttpResponse, web};
use judge_relay_operations::reports::outbox::{self, OutboxFilter};
use judge_relay_store::reports::outbox_reads as store;
use judge_relay_store::reports::outbox_reads::{OutboxPage, OutboxRow, WAITING, Waiting, WholeOutboxRow};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::id_in;
use crate::Api;
use crate::auth::{Caller, Permission};
use crate::call::{Call, ReadStatus, Reply};
use crate::error::ApiError;
use crate::paging::{Paged, Paging, page};
use crate::query::{QueryString, query};

/// The rows that are waiting to be published.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OutboxSummary {
    /// One item for each lane, in the order that the lanes are read, followed by the events.
    pub items: Vec<Waiting>,
}

page! {
    /// A page of rows.
    pub struct OutboxList {
        /// The rows. Each request scans only part of the backlog, so a short or empty page doesn't mean you've reached
        /// the end.
        items: Vec<OutboxRow>,
    }
}

/// An outbox row with all its columns.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OutboxAnswer {
    /// The row.
    #[serde(flatten)]
    pub row: WholeOutboxRow,
    /// Whether the payload was left out because your role isn't allowed to see it.
    pub payload_redacted: bool,
}

/// Counts the unpublished rows of all tenants, separately for each lane and for events.
#[utoipa::path(
    get, path = "/v1/admin/outbox", tag = "operators",
    responses((status = 200, description = "The counts by destination", body = OutboxSummary)),
)]
pub async fn summary(call: Call<ReadStatus>) -> Reply {
    let items = call.store(store::summary(call.pool())).await?;
    Ok(HttpResponse::Ok().json(OutboxSummary { items }))
}

query! {
    /// Which rows.
    pub struct OutboxQuery {
        /// Only rows for this destination: `judge:<lane>` or `events`
        destination: Option<String> = id(),
        /// Only rows in this state: `due`, `leased`, `later` or `held`. By default, all four are included
        state: Option<String> = word(&WAITING),
        /// Use this instead of `destination` to list a submission's rows, including the published ones
        submission_id: Option<Uuid> = uuid(),
    }
}

/// The rows that a query asks for.
pub async fn asked_for(api: &Api, caller: &Caller, query: (OutboxQuery, Paging)) -> Result<OutboxPage, ApiError> {
    let (OutboxQuery { destination, state, submission_id: submission }, Paging { after, limit }) = query;
    let filter = OutboxFilter { submission, destination: destination.as_deref(), state: state.as_deref(), after };
    Ok(caller.view(outbox::list(api.session(caller), filter, limit).await?))
}

/// Lists the unpublished rows, user by user, or all the rows of one submission.
#[utoipa::path(
    get, path = "/v1/admin/outbox/rows", tag = "operators",
    responses((status = 200, description = "One page of the list", body = OutboxList)),
)]
pub async fn rows(call: Call<ReadStatus>, query: QueryString<(OutboxQuery, Paging)>) -> Reply {
    let found = asked_for(&call.api, &call.caller, query.read()?).await?;
    let page = Paged::until(&call.request, found.rows, found.next);
    Ok(HttpResponse::Ok().json(OutboxList::from(page)))
}

/// Returns a row with all its columns. Viewers can't see the payload.
#[utoipa::path(
    get, path = "/v1/admin/outbox/rows/{id}", tag = "operators",
    params(("id" = Uuid, Path, description = "The row's event ID")),
    responses(
        (status = 200, description = "The row", body = OutboxAnswer),
        (status = 404, description = "The row doesn't exist in this tenant"),
    ),
)]
pub async fn read(call: Call<ReadStatus>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(whole(&call.api, &call.caller, &id).await?))
}

/// A row, with its payload if the caller may see it.
pub async fn whole(api: &Api, caller: &Caller, id: &str) -> Result<OutboxAnswer, ApiError> {
    let found = api.store(store::read(&api.pool, &caller.tenant, id_in(id, "outbox row")?)).await?;
    let mut row = caller.view(found).ok_or(ApiError::NotFound("outbox row"))?;
    let payload_redacted = !caller.may(Permission::Operate);
    if payload_redacted {
        row.columns.insert("payload".to_owned(), serde_json::Value::Null);
    }
    Ok(OutboxAnswer { row, payload_redacted })
}
