//! `/v1/admin/readers`: the named readers of the tenant's feed.

use actix_web::{HttpResponse, web};
use judge_relay_operations::events::readers;
use judge_relay_protocol::consumer_lag::ConsumerLag;
use judge_relay_store::events::consumer_lag;
use serde::Serialize;
use utoipa::ToSchema;

use crate::call::{Call, Operate, ReadStatus, Reply};

/// All of a tenant's readers.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReaderList {
    /// The items, sorted by name.
    pub items: Vec<ConsumerLag>,
}

/// Lists the feed's named readers and how far behind each one is.
#[utoipa::path(
    get, path = "/v1/admin/readers", tag = "operators",
    responses((status = 200, description = "The readers", body = ReaderList)),
)]
pub async fn list(call: Call<ReadStatus>) -> Reply {
    let items = call.store(consumer_lag::of_readers(call.pool(), call.tenant())).await?;
    Ok(HttpResponse::Ok().json(ReaderList { items }))
}

/// Forgets a reader that you no longer use, which clears its alerts. Its cursor stays valid.
#[utoipa::path(
    delete, path = "/v1/admin/readers/{name}", tag = "operators",
    params(("name" = String, Path, description = "The reader's name")),
    responses(
        (status = 204, description = "The reader was forgotten"),
        (status = 404, description = "The reader doesn't exist in this tenant"),
    ),
)]
pub async fn forget(call: Call<Operate>, name: web::Path<String>) -> Reply {
    readers::forget(call.session(), &name).await?;
    Ok(HttpResponse::NoContent().finish())
}
