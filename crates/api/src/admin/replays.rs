//! `/v1/admin/event-replays`: creates, reads and cancels replays. RejudgeRunner executes them.

use actix_web::{HttpResponse, web};
use judge_relay_operations::common::creation::Created;
use judge_relay_operations::events::replays::{self, CreateReplay, ReplayPreview};
use judge_relay_store::events::event_replays::{self as store, Replay};

use super::{id_in, known_tenant};
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::idempotency::{created, optional_key};
use crate::paging::{Paged, Paging, page};
use crate::query::QueryString;

page! {
    /// A tenant's replays.
    pub struct ReplayList {
        /// The replays, newest first.
        items: Vec<Replay>,
    }
}

/// Resends published events to consumers, with their original IDs and a higher `replay` number. With `dry_run`, it only
/// counts them.
#[utoipa::path(
    post, path = "/v1/admin/event-replays", tag = "operators",
    params(
        ("Idempotency-Key" = Option<String>, Header,
            description = "1 to 255 visible ASCII characters. If you resend the same key and body, you get the \
                original replay"),
    ),
    request_body(content = CreateReplay),
    responses(
        (status = 200, description = "For a dry run, a preview of what would be sent", body = ReplayPreview),
        (status = 201, description = "The replay is committed and will start running", body = Replay, headers(
            ("Location" = String, description = "The URL of the new resource"),
            ("Idempotency-Replayed" = bool, description = "Present if an earlier request created the resource"),
        )),
        (status = 409, description = "The key was already used for a different replay"),
    ),
)]
pub async fn make(call: Call<Operate>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    known_tenant(&call).await?;
    Ok(match replays::create(call.session(), input, optional_key(&call.request)).await? {
        Created::DryRun(preview) => HttpResponse::Ok().json(preview),
        Created::Stored { row, is_new } => created(format!("/v1/admin/event-replays/{}", row.id), is_new).json(row),
    })
}

/// Lists the tenant's replays, newest first.
#[utoipa::path(
    get, path = "/v1/admin/event-replays", tag = "operators",
    responses((status = 200, description = "One page of the list", body = ReplayList)),
)]
pub async fn list(call: Call<ReadStatus>, query: QueryString<Paging>) -> Reply {
    let Paging { after, limit } = query.read()?;
    let rows = call.store(store::list(call.pool(), call.tenant(), after, limit + 1)).await?;
    let page = Paged::of(&call.request, rows, limit, |row| row.id);
    Ok(HttpResponse::Ok().json(ReplayList::from(page)))
}

/// Returns a replay and its progress.
#[utoipa::path(
    get, path = "/v1/admin/event-replays/{id}", tag = "operators",
    params(("id" = uuid::Uuid, Path, description = "The replay's ID")),
    responses(
        (status = 200, description = "The replay", body = Replay),
        (status = 404, description = "The replay doesn't exist in this tenant"),
    ),
)]
pub async fn read(call: Call<ReadStatus>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(replays::read(call.session(), id_in(&id, "replay")?).await?))
}

/// Cancels a replay. Events that are already due are still sent.
#[utoipa::path(
    post, path = "/v1/admin/event-replays/{id}:cancel", tag = "operators",
    params(("id" = uuid::Uuid, Path, description = "The replay's ID")),
    responses(
        (status = 200, description = "The updated replay", body = Replay),
        (status = 404, description = "The replay doesn't exist in this tenant"),
        (status = 409, description = "The replay isn't running"),
    ),
)]
pub async fn cancel(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(replays::cancel(call.session(), id_in(&id, "replay")?).await?))
}
