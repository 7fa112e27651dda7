//! Reads of `/v1/admin/dead-letters` and `/v1/admin/dead-letter-groups`.
//!
//! A payload can contain a program's output or messages, so only operators see it.

use actix_web::{HttpResponse, web};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use chrono::{DateTime, Utc};
use judge_relay_judging::job::result::CheckerFailure;
use judge_relay_operations::operator::dead_letters::{STATES, checker_failure, is_open};
use judge_relay_store::operator::dead_letters::{self, DeadLetter, DeadLetterFilter, Group, TenantScope};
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

page! {
    /// A page of dead letters.
    #[schema(as = LetterList)]
    pub struct DeadLetterList {
        /// The dead letters, newest first.
        items: Vec<DeadLetter>,
    }
}

/// Dead letters, grouped by cause.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct GroupList {
    /// The groups, most frequent first.
    pub items: Vec<Group>,
}

/// A dead letter with its payload.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = WholeLetter)]
pub struct DeadLetterDetails {
    /// The dead letter's ID.
    #[serde(flatten)]
    pub dead_letter: DeadLetter,
    /// The fields of a stream entry or the body of a result callback. Null if there isn't a payload, and for viewers.
    pub payload: Option<Payload>,
    /// Whether there's a payload that your role isn't allowed to see.
    pub payload_redacted: bool,
    /// While the submission is parked, the reason why the problem's checker, interactor or driver failed. Only
    /// operators can see this.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub checker_failure: Option<CheckerFailure>,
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

query! {
    /// Which dead letters.
    pub struct DeadLetterQuery {
        /// `open` (the default), `resolved` or `all`
        state: Option<String> = word(&STATES),
        /// Only dead letters with this cause
        cause_class: Option<String> = id(),
        /// Only dead letters written by this actor
        boundary: Option<String> = id(),
        /// Only those that belong to submissions for this problem
        problem_id: Option<String> = id(),
        /// Only dead letters whose submission contains these words in its ID, external ID, user, problem or contest
        search: Option<String> = text(),
        /// Only dead letters written at or after this time
        #[param(value_type = Option<String>)]
        since: Option<DateTime<Utc>> = time(),
    }
}

impl DeadLetterQuery {
    /// The filter for the page after this cursor.
    pub fn filter(self, after: Option<Uuid>) -> DeadLetterFilter {
        let DeadLetterQuery { state, cause_class, boundary, problem_id, search, since } = self;
        let is_open = is_open(state.as_deref().unwrap_or(STATES[0]));
        DeadLetterFilter { is_open, cause_class, boundary, problem_id, has_problem: None, search, since, before: after }
    }
}

/// Lists dead letters, newest first. Dead letters without a known submission are visible only to the environment's
/// administrator.
#[utoipa::path(
    get, path = "/v1/admin/dead-letters", tag = "operators",
    responses((status = 200, description = "One page of the list", body = DeadLetterList)),
)]
pub async fn list(call: Call<ReadStatus>, query: QueryString<(DeadLetterQuery, Paging)>) -> Reply {
    let (conditions, Paging { after, limit }) = query.read()?;
    let filter = conditions.filter(after);
    let rows =
        call.caller.view(call.store(dead_letters::list(call.pool(), whose(&call.caller), &filter, limit + 1)).await?);
    let page = Paged::of(&call.request, rows, limit, |dead_letter| dead_letter.id);
    Ok(HttpResponse::Ok().json(DeadLetterList::from(page)))
}

/// Groups dead letters by cause and actor. Each group includes a count, the first and last occurrence, and the newest
/// dead letter as an example.
#[utoipa::path(
    get, path = "/v1/admin/dead-letter-groups", tag = "operators",
    responses((status = 200, description = "The groups", body = GroupList)),
)]
pub async fn groups(call: Call<ReadStatus>, query: QueryString<DeadLetterQuery>) -> Reply {
    let filter = query.read()?.filter(None);
    let items = call.caller.view(call.store(dead_letters::groups(call.pool(), whose(&call.caller), &filter)).await?);
    Ok(HttpResponse::Ok().json(GroupList { items }))
}

/// Returns a dead letter with its payload. Viewers can't see the payload.
#[utoipa::path(
    get, path = "/v1/admin/dead-letters/{id}", tag = "operators",
    params(("id" = Uuid, Path, description = "The dead letter's ID")),
    responses(
        (status = 200, description = "The dead letter", body = DeadLetterDetails),
        (status = 404, description = "The dead letter doesn't exist in this tenant"),
    ),
)]
pub async fn read(call: Call<ReadStatus>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().json(whole(&call.api, &call.caller, &id).await?))
}

/// A dead letter, with its payload if the caller may see it.
pub async fn whole(api: &Api, caller: &Caller, id: &str) -> Result<DeadLetterDetails, ApiError> {
    let found = api.store(dead_letters::read(&api.pool, whose(caller), id_in(id, "dead letter")?)).await?;
    let (dead_letter, payload) = found.ok_or(ApiError::NotFound("dead letter"))?;
    let dead_letter = caller.view(dead_letter);
    let is_shown = caller.may(Permission::Operate);
    let payload_redacted = payload.is_some() && !is_shown;
    let payload = payload.filter(|_| is_shown).map(Payload::of);
    let checker_failure = if is_shown { checker_failure(api.session(caller), &dead_letter).await? } else { None };
    Ok(DeadLetterDetails { dead_letter, payload, payload_redacted, checker_failure })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::query::{Query, invalid_paths};

    #[test]
    fn the_default_filter_is_open_dead_letters() {
        for (query, is_open) in
            [("", Some(true)), ("state=open", Some(true)), ("state=resolved", Some(false)), ("state=all", None)]
        {
            let conditions: DeadLetterQuery = Query::parse(query).read().expect("sound");
            assert_eq!(conditions.filter(None).is_open, is_open, "{query}");
        }
    }

    #[test]
    fn every_bad_parameter_is_named_and_groups_have_no_pages() {
        let bad = "state=old&cause_class=&since=today&limit=0&after=%21&more=1";
        let expected = ["more", "state", "cause_class", "since", "after", "limit"].map(|name| format!("query {name}"));
        assert_eq!(invalid_paths(Query::parse(bad).read::<(DeadLetterQuery, Paging)>()), expected);
        let groups = Query::parse("after=x&limit=5").read::<DeadLetterQuery>();
        assert_eq!(invalid_paths(groups), ["query after", "query limit"]);
    }

    #[test]
    fn binary_payloads_are_base64() {
        assert_eq!(Payload::of(b"{}".to_vec()), Payload::Text("{}".to_owned()));
        assert_eq!(Payload::of(vec![255, 0]), Payload::Base64("/wA=".to_owned()));
    }
}
