//! Dead letters.

use judge_relay_operations::common::api_client::Request;
use judge_relay_operations::operator::dead_letters::{
    self, DeadLetterDetails, DeadLetterPage, DismissDeadLetters, RedriveDeadLetters, STATES, is_open,
};
use judge_relay_operations::{Outcome, Session};
use judge_relay_store::operator::dead_letters::{self as store, DeadLetter, DeadLetterFilter, Group, TenantScope};
use uuid::Uuid;

use super::Backend;
use super::actions::post;
use crate::service::pages::Page;

/// Includes the dead letters without a known submission, because the user has database access anyway.
const fn scope(session: Session<'_>) -> TenantScope<'_> {
    TenantScope { tenant: session.tenant, include_unowned: true }
}

fn filtered(path: &str, filter: &DeadLetterFilter) -> Request {
    Request::get(path)
        .query_if("state", STATES.into_iter().find(|state| is_open(state) == filter.is_open))
        .query_if("cause_class", filter.cause_class.as_ref())
        .query_if("boundary", filter.boundary.as_ref())
        .query_if("problem_id", filter.problem_id.as_ref())
        .query_if("search", filter.search.as_ref())
        .query_if("since", filter.since.map(|since| since.to_rfc3339()))
}

impl Backend<'_> {
    pub(crate) async fn dead_letters(self, filter: &DeadLetterFilter, limit: i64) -> Outcome<Vec<DeadLetter>> {
        match self {
            Backend::Database(session) => Ok(store::list(session.pool, scope(session), filter, limit).await?),
            Backend::Service(service) => {
                service.list(filtered("/v1/admin/dead-letters", filter), filter.before, limit).await
            }
        }
    }

    pub(crate) async fn dead_letter_groups(self, filter: &DeadLetterFilter) -> Outcome<Vec<Group>> {
        match self {
            Backend::Database(session) => Ok(store::groups(session.pool, scope(session), filter).await?),
            Backend::Service(service) => {
                Ok(service.json::<Page<_>>(filtered("/v1/admin/dead-letter-groups", filter)).await?.items)
            }
        }
    }

    pub(crate) async fn dead_letter(self, id: Uuid) -> Outcome<DeadLetterDetails> {
        match self {
            Backend::Database(session) => dead_letters::details(session, scope(session), id).await,
            Backend::Service(service) => service.json(Request::get(&format!("/v1/admin/dead-letters/{id}"))).await,
        }
    }

    pub(crate) async fn redrive_dead_letters(self, command: &RedriveDeadLetters) -> Outcome<DeadLetterPage> {
        match self {
            Backend::Database(session) => dead_letters::redrive(session, command.clone().into()).await,
            Backend::Service(service) => {
                service.json(post("/v1/admin/dead-letters:redrive", command, command.dry_run)).await
            }
        }
    }

    pub(crate) async fn dismiss_dead_letters(self, command: &DismissDeadLetters) -> Outcome<DeadLetterPage> {
        match self {
            Backend::Database(session) => dead_letters::dismiss(session, scope(session), command.clone().into()).await,
            Backend::Service(service) => {
                service.json(post("/v1/admin/dead-letters:dismiss", command, command.dry_run)).await
            }
        }
    }
}
