//! Reads of `/v1/admin/dead-letters` and `/v1/admin/dead-letter-groups`.
//!
//! A payload can contain a program's output or messages, so only operators see it.

use actix_web::{HttpRequest, HttpResponse, web};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use judge_relay_operations::InvalidField;
use judge_relay_operations::dead_letters::{STATES, is_open};
use judge_relay_store::dead_letters::{self, DeadLetter, DeadLetterFilter, Group, TenantScope};
use serde::Serialize;
use utoipa::ToSchema;

use super::id_in;
use crate::Api;
use crate::auth::{Caller, Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::ForViewers;
use crate::paging::{Paged, Parameters};
use crate::query::Query;

/// A page of dead letters.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = LetterList)]
pub struct DeadLetterList {
    /// The dead letters, newest first.
    pub items: Vec<DeadLetter>,
    /// The value of `after` for the next page; null on the last one.
    pub next: Option<String>,
    /// The URL of the next page; null on the last one.
    pub next_url: Option<String>,
}

/// Dead letters by cause.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct GroupList {
    /// The groups, most frequent first.
    pub items: Vec<Group>,
}

/// A dead letter with its payload.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = WholeLetter)]
pub struct DeadLetterDetails {
    /// The dead letter.
    #[serde(flatten)]
    pub dead_letter: DeadLetter,
    /// The fields of a stream entry or the body of a finish callback. Null if there is none, and for viewers.
    pub payload: Option<Payload>,
    /// Is there a payload that the role may not see?
    pub payload_redacted: bool,
}

/// A payload, as text if possible.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(tag = "encoding", content = "content", rename_all = "snake_case")]
pub enum Payload {
    /// Valid UTF-8.
    Text(String),
    /// Other bytes, in Base64.
    Base64(String),
}

impl Payload {
    fn of(bytes: Vec<u8>) -> Payload {
        match String::from_utf8(bytes) {
            Ok(text) => Payload::Text(text),
            Err(error) => Payload::Base64(STANDARD.encode(error.as_bytes())),
        }
    }
}

/// The dead letters that a caller may see. Those without a known tenant could be anyone's, so only the environment's
/// administrator sees them.
pub fn whose(caller: &Caller) -> TenantScope<'_> {
    TenantScope { tenant: &caller.tenant, include_unowned: caller.is_environment_admin }
}

/// Reads the conditions; `after` and `limit` are for lists only.
pub fn conditions(query: &Query, is_list: bool) -> Result<(DeadLetterFilter, i64), Vec<InvalidField>> {
    let known = ["state", "cause_class", "boundary", "problem_id", "search", "since", "tenant", "limit", "after"];
    let mut parameters = Parameters::of(query, if is_list { &known } else { &known[..7] });
    let state = parameters.word("state", &STATES);
    let filter = DeadLetterFilter {
        is_open: is_open(state.as_deref().unwrap_or(STATES[0])),
        cause_class: parameters.id("cause_class"),
        boundary: parameters.id("boundary"),
        problem_id: parameters.id("problem_id"),
        search: parameters.text("search"),
        since: parameters.time("since"),
        before: if is_list { parameters.after() } else { None },
    };
    let limit = parameters.limit();
    parameters.checked((filter, limit))
}

/// Lists dead letters, newest first. Only the environment's administrator sees those without a known submission.
#[utoipa::path(
    get, path = "/v1/admin/dead-letters", tag = "operators", security(("bearer" = [])),
    params(
        ("state" = Option<String>, Query, description = "open, resolved or all; open if it is not given"),
        ("cause_class" = Option<String>, Query, description = "Of this cause"),
        ("boundary" = Option<String>, Query, description = "Written by this actor"),
        ("problem_id" = Option<String>, Query, description = "Of submissions for this problem"),
        ("search" = Option<String>, Query, description = "Of submissions that have these words in their id, external id, user, problem or contest"),
        ("since" = Option<String>, Query, description = "Written at this time or later"),
        ("limit" = Option<i64>, Query, description = "Page size, 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "A page", body = DeadLetterList),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (filter, limit) = conditions(&Query::parse(request.query_string()), true).map_err(ApiError::Invalid)?;
    let rows = caller.view(api.store(dead_letters::list(&api.pool, whose(&caller), &filter, limit + 1)).await?);
    let Paged { rows: items, next, next_url } = Paged::of(&request, rows, limit, |dead_letter| dead_letter.id);
    Ok(HttpResponse::Ok().json(DeadLetterList { items, next, next_url }))
}

/// Groups dead letters by cause and actor, with their count, first and last occurrence, and the newest as an example.
#[utoipa::path(
    get, path = "/v1/admin/dead-letter-groups", tag = "operators", security(("bearer" = [])),
    params(
        ("state" = Option<String>, Query, description = "open, resolved or all; open if it is not given"),
        ("cause_class" = Option<String>, Query, description = "Of this cause"),
        ("boundary" = Option<String>, Query, description = "Written by this actor"),
        ("problem_id" = Option<String>, Query, description = "Of submissions for this problem"),
        ("search" = Option<String>, Query, description = "Of submissions that have these words in their id, external id, user, problem or contest"),
        ("since" = Option<String>, Query, description = "Written at this time or later"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The groups", body = GroupList),
        (status = 422, description = "Invalid parameters; all are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn groups(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let (filter, _) = conditions(&Query::parse(request.query_string()), false).map_err(ApiError::Invalid)?;
    let items = caller.view(api.store(dead_letters::groups(&api.pool, whose(&caller), &filter)).await?);
    Ok(HttpResponse::Ok().json(GroupList { items }))
}

/// Reads a dead letter with its payload. Viewers do not see the payload.
#[utoipa::path(
    get, path = "/v1/admin/dead-letters/{id}", tag = "operators", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The dead letter's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The letter", body = DeadLetterDetails),
        (status = 404, description = "The tenant has no such dead letter", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest, id: web::Path<String>) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    Ok(HttpResponse::Ok().json(whole(&api, &caller, &id).await?))
}

/// A dead letter, with its payload if the caller may see it.
pub async fn whole(api: &Api, caller: &Caller, id: &str) -> Result<DeadLetterDetails, ApiError> {
    let found = api.store(dead_letters::read(&api.pool, whose(caller), id_in(id, "dead letter")?)).await?;
    let (dead_letter, payload) = found.ok_or(ApiError::NotFound("dead letter"))?;
    let dead_letter = caller.view(dead_letter);
    let is_shown = caller.may(Permission::Operate);
    let payload_redacted = payload.is_some() && !is_shown;
    let payload = payload.filter(|_| is_shown).map(Payload::of);
    Ok(DeadLetterDetails { dead_letter, payload, payload_redacted })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_filter_is_open_dead_letters() {
        for (query, is_open) in
            [("", Some(true)), ("state=open", Some(true)), ("state=resolved", Some(false)), ("state=all", None)]
        {
            assert_eq!(conditions(&Query::parse(query), true).expect("sound").0.is_open, is_open, "{query}");
        }
    }

    #[test]
    fn every_bad_parameter_is_named_and_groups_have_no_pages() {
        let named = |query: &str, is_list| -> Vec<String> {
            let problems = conditions(&Query::parse(query), is_list).expect_err("refused");
            problems.into_iter().map(|problem| problem.path).collect()
        };
        let bad = "state=old&cause_class=&since=today&limit=0&after=%21&more=1";
        let expected = ["more", "state", "cause_class", "since", "after", "limit"].map(|name| format!("query {name}"));
        assert_eq!(named(bad, true), expected);
        assert_eq!(named("after=x&limit=5", false), ["query after", "query limit"]);
    }

    #[test]
    fn binary_payloads_are_base64() {
        assert_eq!(Payload::of(b"{}".to_vec()), Payload::Text("{}".to_owned()));
        assert_eq!(Payload::of(vec![255, 0]), Payload::Base64("/wA=".to_owned()));
    }
}
