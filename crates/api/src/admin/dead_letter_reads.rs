//! Reads of `/v1/admin/dead-letters` and `/v1/admin/dead-letter-groups`.
//!
//! A payload can contain a program's output or messages, so only operators see it.

use actix_web::{HttpResponse, web};
use chrono::{DateTime, Utc};
use judge_relay_operations::operator::dead_letters::{DeadLetterDetails, STATES, details, is_open};
use judge_relay_store::operator::dead_letters::{self, DeadLetter, DeadLetterFilter, Group, TenantScope};
use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::id_in;
use crate::Api;
use crate::auth::Caller;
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
    let id = id_in(id, "dead letter")?;
    Ok(caller.view(details(api.session(caller), whose(caller), id).await?))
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
}
