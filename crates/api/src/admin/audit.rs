//! `/v1/admin/audit`: reads the audit log.

use actix_web::HttpResponse;
use chrono::{DateTime, Utc};
use judge_relay_store::reports::audit_log::{self, AuditFilter, RecordedAction};
use uuid::Uuid;

use crate::call::{Call, ReadStatus, Reply};
use crate::paging::{Paged, Paging, page};
use crate::query::{QueryString, query};

page! {
    /// A page of the audit log.
    pub struct AuditList {
        /// The actions, newest first.
        items: Vec<RecordedAction>,
    }
}

query! {
    /// Which actions.
    pub struct AuditQuery {
        /// Only actions by this token or person
        actor: Option<String> = id(),
        /// Only actions of this kind, such as `lane.pause`, or `lane` for all actions on lanes
        action: Option<String> = id(),
        /// Only actions on this target, which can be a submission ID, a lane or an actor
        target: Option<String> = id(),
        /// Words to search for, such as `pause contest`. Each word must appear in the actor, action, target, outcome or
        /// reason, or in a submission that the action affected
        search: Option<String> = text(),
        /// Only actions at or after this time, such as `2030-01-31T12:00:00Z`
        #[param(value_type = Option<String>)]
        from: Option<DateTime<Utc>> = time(),
        /// Only actions before this time
        #[param(value_type = Option<String>)]
        to: Option<DateTime<Utc>> = time(),
    }
}

impl AuditQuery {
    /// The filter for the page after this cursor.
    pub fn filter(self, after: Option<Uuid>) -> AuditFilter {
        let AuditQuery { actor, action, target, search, from, to } = self;
        AuditFilter { actor, action, target, search, from, to, before: after, ..AuditFilter::default() }
    }
}

/// Lists operator actions, including rejected ones. The list covers the tenant's submissions and the resources that all
/// tenants share.
#[utoipa::path(
    get, path = "/v1/admin/audit", tag = "operators",
    responses((status = 200, description = "One page of the list", body = AuditList)),
)]
pub async fn list(call: Call<ReadStatus>, query: QueryString<(AuditQuery, Paging)>) -> Reply {
    let (conditions, Paging { after, limit }) = query.read()?;
    let filter = conditions.filter(after);
    let rows = call.store(audit_log::list(call.pool(), call.tenant(), &filter, limit + 1)).await?;
    let page = Paged::of(&call.request, rows, limit, |row| row.id);
    Ok(HttpResponse::Ok().json(AuditList::from(page)))
}
