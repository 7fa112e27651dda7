//! Below `/v1/admin/rejudge-batches/{id}`: lists a batch's submissions and changes, and decides on those of a comparison.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::rejudge_batches::{self as batches, ApplyBatch, CancelItems};
use judge_relay_protocol::Verdict;
use judge_relay_store::rejudge_batches::differences::{CHANGES, Difference, DifferenceFilter, NO_VERDICT};
use judge_relay_store::rejudge_batches::items::{ALL, Item, ItemFilter, state_filters};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::batches::BatchAnswer;
use super::id_in;
use crate::Api;
use crate::auth::{Permission, caller};
use crate::body::{optional_command, read_command};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, ForViewers, WithBody};
use crate::paging::{Paged, Parameters};
use crate::query::Query;

/// A page of differences.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DifferenceList {
    /// Submissions whose verdict changes, by their ids.
    pub items: Vec<Difference>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// Lists the submissions whose verdict a batch changed, or a comparison would change or found to be unstable.
#[utoipa::path(
    get, path = "/v1/admin/rejudge-batches/{id}/differences", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The batch's id"),
        DifferenceFilter,
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = DifferenceList),
        (status = 404, description = "The tenant has no such batch", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn differences(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let id = id_in(&id, "batch")?;
    let query = Query::parse(request.query_string());
    let mut parameters = Parameters::of(&query, &PARAMETERS);
    let requested = (conditions(&mut parameters), parameters.after(), parameters.limit());
    let (filter, after, limit) = parameters.checked(requested).map_err(ApiError::Invalid)?;
    let rows = batches::differences(api.session(&caller), id, &filter, after, limit + 1).await?;
    let Paged { rows: items, next, next_url } = Paged::of(&request, rows, limit, |row| row.submission_id);
    Ok(HttpResponse::Ok().json(DifferenceList { items, next, next_url }))
}

/// The query parameters of a list of differences.
const PARAMETERS: [&str; 9] =
    ["change", "old_verdict", "new_verdict", "user_id", "problem_id", "language", "limit", "after", "tenant"];

fn conditions(parameters: &mut Parameters<'_>) -> DifferenceFilter {
    let verdicts = Verdict::ALL.map(Verdict::as_str);
    DifferenceFilter {
        change: parameters.word("change", &CHANGES),
        old_verdict: parameters.word("old_verdict", &[&verdicts[..], &[NO_VERDICT]].concat()),
        new_verdict: parameters.word("new_verdict", &verdicts),
        user_id: parameters.id("user_id"),
        problem_id: parameters.id("problem_id"),
        language: parameters.id("language"),
    }
}

/// Parses the filter, cursor and page size of a list of items.
pub fn requested_items(query: &Query) -> Result<(ItemFilter, Option<Uuid>, i64), ApiError> {
    let mut parameters = Parameters::of(query, &[&PARAMETERS[..], &["state"]].concat());
    let state = parameters.word("state", &state_filters());
    let requested =
        (ItemFilter { state, conditions: conditions(&mut parameters) }, parameters.after(), parameters.limit());
    parameters.checked(requested).map_err(ApiError::Invalid)
}

/// A page of a batch's submissions.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = RejudgeItemList)]
pub struct ItemList {
    /// The submissions, by their ids.
    pub items: Vec<Item>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// Lists the submissions of a batch, also those that are unfinished or keep their verdict.
#[utoipa::path(
    get, path = "/v1/admin/rejudge-batches/{id}/items", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The batch's id"),
        ("state" = Option<String>, Query, description = "A state that the batch's `items` counts, `unfinished` for waiting and begun, or `all` (the default)"),
        DifferenceFilter,
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = ItemList),
        (status = 404, description = "The tenant has no such batch", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list_items(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let id = id_in(&id, "batch")?;
    let (mut filter, after, limit) = requested_items(&Query::parse(request.query_string()))?;
    filter.state.get_or_insert_with(|| ALL.to_owned());
    let rows = caller.view(batches::items(api.session(&caller), id, &filter, after, limit + 1).await?);
    let Paged { rows: items, next, next_url } = Paged::of(&request, rows, limit, |row| row.submission_id);
    Ok(HttpResponse::Ok().json(ItemList { items, next, next_url }))
}

/// Cancels unfinished items of a comparison. Their submissions keep their verdict, and the batch goes on without them.
#[utoipa::path(
    post, path = "/v1/admin/rejudge-batches/{id}/items:cancel", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The batch's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = CancelItems),
    responses(
        (status = 200, description = "The batch as it is now", body = BatchAnswer),
        (status = 404, description = "The tenant has no such batch", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not a comparison, or none of the submissions is unfinished in it", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn cancel_items(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let id = id_in(&id, "batch")?;
    let input = read_command(&api, &request, body).await?;
    Ok(HttpResponse::Ok().json(BatchAnswer::from(batches::cancel_items(api.session(&caller), id, input).await?)))
}

/// Applies the verdicts of a comparison, each as a new generation. Submissions that were rejudged or
/// cancelled meanwhile are left out, and `arrived` reports those that are newer than the batch. To discard the verdicts, cancel the batch.
#[utoipa::path(
    post, path = "/v1/admin/rejudge-batches/{id}:apply", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The batch's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = Option<ApplyBatch>),
    responses(
        (status = 200, description = "The verdicts are being applied", body = BatchAnswer),
        (status = 404, description = "The tenant has no such batch", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not a comparison, or some of its items are not rejudged yet and `leave_out_unfinished` is not set", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn apply(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let id = id_in(&id, "batch")?;
    let input = optional_command(&api, &request, body).await?;
    Ok(HttpResponse::Ok().json(BatchAnswer::from(batches::apply(api.session(&caller), id, input).await?)))
}
