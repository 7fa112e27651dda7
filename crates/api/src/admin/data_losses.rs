//! `/v1/admin/data-losses`: the time ranges that PostgreSQL has lost, and the submissions that are known to be missing.

use actix_web::{HttpResponse, web};
use judge_relay_store::recovery::data_losses as store;
use judge_relay_store::recovery::data_losses::{DataLoss, MissingSubmission, NOTE};
use serde::Serialize;
use utoipa::ToSchema;

use super::dead_letter_reads::whose;
use super::id_in;
use crate::call::{Call, ReadStatus, Reply};
use crate::error::ApiError;
use crate::paging::{Paged, Paging};
use crate::query::QueryString;

/// A list of data losses.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DataLossList {
    /// The 100 most recent losses, newest first.
    pub items: Vec<DataLoss>,
    /// A reminder that more data may be missing, with advice on what to do.
    pub note: &'static str,
}

/// A page of missing submissions.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct MissingSubmissionList {
    /// The missing submissions, oldest first.
    pub items: Vec<MissingSubmission>,
    /// Pass this as `after` to get the next page. Null on the last page.
    pub next: Option<String>,
    /// The URL of the next page. Null on the last page.
    pub next_url: Option<String>,
    /// A reminder that more data may be missing, with advice on what to do.
    pub note: &'static str,
}

/// Lists the time ranges in which PostgreSQL lost commits because of a failover or restore.
#[utoipa::path(
    get, path = "/v1/admin/data-losses", tag = "operators",
    responses((status = 200, description = "The losses", body = DataLossList)),
)]
pub async fn list(call: Call<ReadStatus>) -> Reply {
    let items = call.store(store::list(call.pool(), whose(&call.caller), false)).await?;
    Ok(HttpResponse::Ok().json(DataLossList { items, note: NOTE }))
}

/// Lists the tenant's submissions that are known to be missing. The environment's administrator also sees submissions
/// whose tenant is unknown.
#[utoipa::path(
    get, path = "/v1/admin/data-losses/{id}/submissions", tag = "operators",
    params(("id" = uuid::Uuid, Path, description = "The ID of the data loss")),
    responses(
        (status = 200, description = "One page of the list", body = MissingSubmissionList),
        (status = 404, description = "The data loss doesn't exist"),
    ),
)]
pub async fn missing(call: Call<ReadStatus>, id: web::Path<String>, query: QueryString<Paging>) -> Reply {
    let Paging { after, limit } = query.read()?;
    let rows = call
        .store(store::missing(call.pool(), id_in(&id, "data loss")?, whose(&call.caller), after, limit + 1))
        .await?;
    let rows = rows.ok_or(ApiError::NotFound("data loss"))?;
    let Paged { rows: items, next, next_url } = Paged::of(&call.request, rows, limit, |row| row.submission_id);
    Ok(HttpResponse::Ok().json(MissingSubmissionList { items, next, next_url, note: NOTE }))
}
