//! `/v1/admin/event-replays`: creates, reads and cancels replays. RejudgeRunner executes them.

use actix_web::http::header::LOCATION;
use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_store::event_replays as store;
use judge_relay_store::event_replays::{IDS_MAX, NewReplay, Preview, Replay, Selection};
use judge_relay_store::operator::Creation;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{done, id_in, known_tenant, typed};
use crate::Api;
use crate::answers::{ForOperators, ForViewers, WithBody};
use crate::auth::{Permission, caller};
use crate::body::read_json;
use crate::error::{ApiError, ProblemDetails};
use crate::idempotency::{REPLAYED, optional_key};
use crate::paging::{Paged, place_of};
use crate::query::Query;

/// A new replay.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplayBody {
    /// Which published events: all given conditions must match; at least one is required.
    pub selection: Selection,
    /// The reason, as free text.
    pub reason: Option<String>,
    /// Only count what would be sent.
    pub dry_run: Option<bool>,
}

/// What would be sent.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ReplayPreview {
    /// Always true: nothing was changed.
    pub dry_run: bool,
    /// The numbers.
    #[serde(flatten)]
    pub counts: Preview,
}

/// Replays of a tenant.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ReplayList {
    /// The replays, newest first.
    pub items: Vec<Replay>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// Sends published events to consumers again, with their original ids and a higher `replay`. With `dry_run` it only counts them.
#[utoipa::path(
    post, path = "/v1/admin/event-replays", tag = "operators", security(("bearer" = [])),
    params(
        ("Idempotency-Key" = Option<String>, Header, description = "1 to 255 visible ASCII characters; the same key with the same body is the same replay"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = ReplayBody),
    responses(
        (status = 200, description = "A dry run: what would be sent", body = ReplayPreview),
        (status = 201, description = "The replay is committed and starts running", body = Replay, headers(
            ("Location" = String, description = "The URL of the new resource"),
            ("Idempotency-Replayed" = bool, description = "Present when an earlier request created it"),
        )),
        (status = 409, description = "The key belongs to another replay", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators, WithBody,
    )
)]
pub async fn make(api: web::Data<Api>, request: HttpRequest, body: web::Payload) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let body = read_json(&request, body, api.body_limits.single).await?;
    let (asked, key) = both(checked(&body), optional_key(&request)).map_err(ApiError::Invalid)?;
    known_tenant(&api, &caller).await?;
    if asked.dry_run {
        let counts = api.store(store::preview(&api.pool, &caller.tenant, &asked.selection)).await?;
        return Ok(HttpResponse::Ok().json(ReplayPreview { dry_run: true, counts }));
    }
    let replay = NewReplay {
        id: Uuid::now_v7(),
        tenant: caller.tenant,
        reason: asked.reason,
        created_by: caller.name,
        selection: asked.selection,
        idempotency_key: key,
    };
    let made = api.store(store::create(&api.pool, &replay)).await?;
    let id = match made {
        Creation::New => replay.id,
        Creation::Known(id) => id,
        Creation::KeyTaken(id) => return Err(ApiError::CommandKeyTaken("Replay", id)),
    };
    let row = api.store(store::read(&api.pool, &replay.tenant, id)).await?.ok_or(ApiError::Internal)?;
    let mut response = HttpResponse::Created();
    response.insert_header((LOCATION, format!("/v1/admin/event-replays/{id}")));
    if made != Creation::New {
        response.insert_header((REPLAYED, "true"));
    }
    Ok(response.json(row))
}

struct Asked {
    selection: Selection,
    reason: Option<String>,
    dry_run: bool,
}

/// Combines two results, keeping the errors of both.
pub(super) fn both<T, K>(
    body: Result<T, Vec<InvalidField>>,
    key: Result<K, InvalidField>,
) -> Result<(T, K), Vec<InvalidField>> {
    match (body, key) {
        (Ok(body), Ok(key)) => Ok((body, key)),
        (Ok(_), Err(problem)) => Err(vec![problem]),
        (Err(problems), Ok(_)) => Err(problems),
        (Err(mut problems), Err(problem)) => {
            problems.insert(0, problem);
            Err(problems)
        }
    }
}

fn checked(raw: &RawValue) -> Result<Asked, Vec<InvalidField>> {
    let known = ["selection", "reason", "dry_run"];
    let mut fields = Fields::of(raw, "$", &known).map_err(|problem| vec![problem])?;
    let selection = selection(&mut fields);
    let reason = fields.id("reason");
    let dry_run = typed(&mut fields, "dry_run", "must be true or false").unwrap_or(false);
    let problems = fields.into_problems();
    match (problems.is_empty(), selection) {
        (true, Some(selection)) => Ok(Asked { selection, reason, dry_run }),
        _ => Err(problems),
    }
}

fn selection(fields: &mut Fields<'_>) -> Option<Selection> {
    let raw = fields.required_raw("selection")?;
    let mut inner = match Fields::of(
        raw,
        &fields.path_of("selection"),
        &["ids", "problem_id", "aggregate_type", "aggregate_id", "from", "to"],
    ) {
        Ok(inner) => inner,
        Err(problem) => {
            fields.report_all(vec![problem]);
            return None;
        }
    };
    let ids: Option<Vec<Uuid>> = typed(&mut inner, "ids", "must be a list of ids");
    if ids.as_ref().is_some_and(|ids| !(1..=IDS_MAX).contains(&ids.len())) {
        inner.report("ids", format!("must have 1 to {IDS_MAX} items"));
    }
    let time = "must be a time with its offset: 2030-01-31T12:00:00Z";
    let problem_id = inner.id("problem_id");
    let (from, to) = (typed(&mut inner, "from", time), typed(&mut inner, "to", time));
    let (aggregate_type, aggregate_id) = (inner.id("aggregate_type"), inner.id("aggregate_id"));
    let selection = Selection { ids, problem_id, aggregate_type, aggregate_id, from, to };
    if selection.lacks_aggregate_type() {
        inner.report("aggregate_id", "needs the aggregate_type of an own event");
    }
    if selection.from.zip(selection.to).is_some_and(|(from, to)| from >= to) {
        inner.report("to", "must be later than from");
    }
    let problems = inner.into_problems();
    if problems.is_empty() && selection.is_everything() {
        fields.report("selection", "must name at least one condition");
    }
    fields.report_all(problems);
    Some(selection)
}

/// Lists the replays of the tenant, newest first.
#[utoipa::path(
    get, path = "/v1/admin/event-replays", tag = "operators", security(("bearer" = [])),
    params(
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = ReplayList),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (before, limit) = place_of(&Query::parse(request.query_string())).map_err(ApiError::Invalid)?;
    let rows = api.store(store::list(&api.pool, &caller.tenant, before, limit + 1)).await?;
    let Paged { rows: items, next, next_url } = Paged::of(&request, rows, limit, |row| row.id);
    Ok(HttpResponse::Ok().json(ReplayList { items, next, next_url }))
}

/// Reads a replay and its progress.
#[utoipa::path(
    get, path = "/v1/admin/event-replays/{id}", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The replay's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The replay", body = Replay),
        (status = 404, description = "The tenant has no such replay", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest, id: web::Path<String>) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    answer(&api, &caller.tenant, id_in(&id, "replay")?).await
}

/// Cancels a replay. Events that are already due are still sent.
#[utoipa::path(
    post, path = "/v1/admin/event-replays/{id}:cancel", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The replay's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The replay as it is now", body = Replay),
        (status = 404, description = "The tenant has no such replay", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "It is not running", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
    )
)]
pub async fn cancel(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let id = id_in(&id, "replay")?;
    done(api.store(store::cancel(&api.pool, &caller.tenant, id, &caller.name)).await?, "replay")?;
    answer(&api, &caller.tenant, id).await
}

async fn answer(api: &Api, tenant: &str, id: Uuid) -> Result<HttpResponse, ApiError> {
    let row = api.store(store::read(&api.pool, tenant, id)).await?.ok_or(ApiError::NotFound("replay"))?;
    Ok(HttpResponse::Ok().json(row))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(text: &str) -> Vec<String> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        let problems = checked(&raw).err().expect("refused");
        problems.into_iter().map(|problem| problem.path).collect()
    }

    #[test]
    fn every_problem_of_a_replay_is_listed() {
        let bad = r#"{"selection":{"ids":[],"problem_id":"","from":"today","more":1},"dry_run":"yes","other":1}"#;
        let expected = [
            "$.other",
            "$.selection.more",
            "$.selection.ids",
            "$.selection.problem_id",
            "$.selection.from",
            "$.dry_run",
        ];
        assert_eq!(refused(bad), expected);
        assert_eq!(refused(r#"{"selection":{}}"#), ["$.selection"]);
        let backward = r#"{"selection":{"from":"2030-01-02T00:00:00Z","to":"2030-01-01T00:00:00Z"}}"#;
        assert_eq!(refused(backward), ["$.selection.to"]);
    }
}
