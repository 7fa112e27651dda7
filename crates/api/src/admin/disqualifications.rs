//! Disqualifies and reinstates users, and lists the disqualifications.

use actix_web::{HttpResponse, web};
use judge_relay_operations::operator::disqualifications::{self, ChangeDisqualification, DisqualificationAnswer};
use judge_relay_store::operator::disqualifications::{self as store, Disqualification};

use super::known_tenant;
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::paging::{Paged, Paging, page};
use crate::query::QueryString;

page! {
    /// A tenant's disqualifications.
    pub struct DisqualificationList {
        /// The disqualifications, newest first.
        items: Vec<Disqualification>,
    }
}

/// Disqualifies a user everywhere or in one contest or course. This excludes the user's submissions, including any that
/// arrive later. If the request fails, resend it. Once the disqualification is listed, the service finishes excluding
/// the submissions even if you don't.
#[utoipa::path(
    post, path = "/v1/admin/users:disqualify", tag = "operators",
    request_body(content = ChangeDisqualification),
    responses((status = 200, description = "The outcome, or a preview for a dry run", body = DisqualificationAnswer)),
)]
pub async fn disqualify_user(call: Call<Operate>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    known_tenant(&call).await?;
    let answer = disqualifications::disqualify(call.session(), input).await?;
    (call.api.wake)();
    Ok(HttpResponse::Ok().json(answer))
}

/// Lifts a disqualification. The submissions that it excluded count again, unless they're also excluded for another
/// reason. If the request fails, resend it. Once the disqualification is no longer listed, the service finishes including
/// the submissions even if you don't, and after that a resent request returns 404.
#[utoipa::path(
    post, path = "/v1/admin/users:reinstate", tag = "operators",
    request_body(content = ChangeDisqualification),
    responses(
        (status = 200, description = "The outcome, or a preview for a dry run", body = DisqualificationAnswer),
        (status = 404, description = "The user doesn't have a disqualification with exactly this contest or course"),
    ),
)]
pub async fn reinstate_user(call: Call<Operate>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    known_tenant(&call).await?;
    let answer = disqualifications::reinstate(call.session(), input).await?;
    (call.api.wake)();
    Ok(HttpResponse::Ok().json(answer))
}

/// Lists the tenant's disqualifications, newest first.
#[utoipa::path(
    get, path = "/v1/admin/disqualifications", tag = "operators",
    responses((status = 200, description = "One page of the list", body = DisqualificationList)),
)]
pub async fn list(call: Call<ReadStatus>, query: QueryString<Paging>) -> Reply {
    let Paging { after, limit } = query.read()?;
    let rows = call.store(store::list(call.pool(), call.tenant(), after, limit + 1)).await?;
    let page = Paged::of(&call.request, rows, limit, |row| row.id);
    Ok(HttpResponse::Ok().json(DisqualificationList::from(page)))
}
