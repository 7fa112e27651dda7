//! Below `/v1/admin/rejudge-batches/{id}`: lists a batch's submissions and changes, and decides on those of a comparison.

use actix_web::{HttpResponse, web};
use judge_relay_operations::operator::rejudge_batches::{self as batches, ApplyBatch, CancelItems};
use judge_relay_protocol::Verdict;
use judge_relay_store::operator::rejudge_batches::differences::{CHANGES, Difference, DifferenceFilter, NO_VERDICT};
use judge_relay_store::operator::rejudge_batches::items::{ALL, Item, ItemFilter, state_filters};

use super::batches::BatchAnswer;
use super::id_in;
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::paging::{Paged, Paging, page};
use crate::query::{QueryString, query};

page! {
    /// A page of differences.
    pub struct DifferenceList {
        /// The submissions whose verdict changes, sorted by ID.
        items: Vec<Difference>,
    }
}

query! {
    impl DifferenceFilter {
        change = word(&CHANGES),
        old_verdict = word(&[&Verdict::ALL.map(Verdict::as_str)[..], &[NO_VERDICT]].concat()),
        new_verdict = word(&Verdict::ALL.map(Verdict::as_str)),
        user_id = id(),
        problem_id = id(),
        language = id(),
    }
}

/// Lists the submissions whose verdict a batch changed. For a comparison, it lists the ones whose verdict would change
/// or turned out to be unstable.
#[utoipa::path(
    get, path = "/v1/admin/rejudge-batches/{id}/differences", tag = "operators",
    params(("id" = Uuid, Path, description = "The batch's ID")),
    responses(
        (status = 200, description = "One page of the list", body = DifferenceList),
        (status = 404, description = "The batch doesn't exist in this tenant"),
    ),
)]
pub async fn differences(
    call: Call<ReadStatus>,
    id: web::Path<String>,
    query: QueryString<(DifferenceFilter, Paging)>,
) -> Reply {
    let id = id_in(&id, "batch")?;
    let (filter, Paging { after, limit }) = query.read()?;
    let rows = call.caller.view(batches::differences(call.session(), id, &filter, after, limit + 1).await?);
    let page = Paged::of(&call.request, rows, limit, |row| row.submission_id);
    Ok(HttpResponse::Ok().json(DifferenceList::from(page)))
}

query! {
    /// Which items, by their state.
    pub struct StateQuery {
        /// One of the states in the batch's `items`, `unfinished` for both `waiting` and `begun`, or `all` (the
        /// default)
        state: Option<String> = word(&state_filters()),
    }
}

/// The query of a list of items.
pub type ItemsQuery = ((StateQuery, DifferenceFilter), Paging);

page! {
    /// A page of a batch's submissions.
    #[schema(as = RejudgeItemList)]
    pub struct ItemList {
        /// The submissions, sorted by ID.
        items: Vec<Item>,
    }
}

/// Lists the submissions in a batch, including the ones that are unfinished or keep their verdict.
#[utoipa::path(
    get, path = "/v1/admin/rejudge-batches/{id}/items", tag = "operators",
    params(("id" = Uuid, Path, description = "The batch's ID")),
    responses(
        (status = 200, description = "One page of the list", body = ItemList),
        (status = 404, description = "The batch doesn't exist in this tenant"),
    ),
)]
pub async fn list_items(call: Call<ReadStatus>, id: web::Path<String>, query: QueryString<ItemsQuery>) -> Reply {
    let id = id_in(&id, "batch")?;
    let ((StateQuery { state }, conditions), Paging { after, limit }) = query.read()?;
    let filter = ItemFilter { state: state.or_else(|| Some(ALL.to_owned())), conditions };
    let rows = call.caller.view(batches::items(call.session(), id, &filter, after, limit + 1).await?);
    let page = Paged::of(&call.request, rows, limit, |row| row.submission_id);
    Ok(HttpResponse::Ok().json(ItemList::from(page)))
}

/// Cancels unfinished items in a comparison. Their submissions keep their verdicts, and the batch continues without
/// them.
#[utoipa::path(
    post, path = "/v1/admin/rejudge-batches/{id}/items:cancel", tag = "operators",
    params(("id" = Uuid, Path, description = "The batch's ID")),
    request_body(content = CancelItems),
    responses(
        (status = 200, description = "The updated batch", body = BatchAnswer),
        (status = 404, description = "The batch doesn't exist in this tenant"),
        (status = 409,
         description = "The batch isn't a comparison, or none of these submissions is an unfinished item in it"),
    ),
)]
pub async fn cancel_items(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    let id = id_in(&id, "batch")?;
    let input = call.command(body).await?;
    Ok(HttpResponse::Ok().json(BatchAnswer::from(batches::cancel_items(call.session(), id, input).await?)))
}

/// Applies the verdicts of a comparison, each as a new generation. Submissions that were rejudged or canceled in the
/// meantime are left out, and `arrived` reports any that are newer than the batch. To discard the verdicts instead,
/// cancel the batch.
#[utoipa::path(
    post, path = "/v1/admin/rejudge-batches/{id}:apply", tag = "operators",
    params(("id" = Uuid, Path, description = "The batch's ID")),
    request_body(content = Option<ApplyBatch>),
    responses(
        (status = 200, description = "The verdicts are being applied", body = BatchAnswer),
        (status = 404, description = "The batch doesn't exist in this tenant"),
        (status = 409,
            description = "The batch isn't a comparison, a problem has a newer version than the one that it used, or \
                some of its items haven't been rejudged yet and you didn't set `leave_out_unfinished`"),
    ),
)]
pub async fn apply(call: Call<Operate>, id: web::Path<String>, body: web::Payload) -> Reply {
    let id = id_in(&id, "batch")?;
    let input = call.optional_command(body).await?;
    let row = batches::apply(call.session(), id, input).await?;
    super::batches::wake_runner(&call);
    Ok(HttpResponse::Ok().json(BatchAnswer::from(row)))
}
