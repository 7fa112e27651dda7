//! `GET /v1/problems/{problem_id}`: a problem as submitters may see it.

use actix_web::{HttpResponse, web};
use judge_relay_operations::problems::public::{self, PublicProblem};

use crate::call::{Call, Reply, Submit};
use crate::query::{QueryString, query};

query! {
    /// Which public cases.
    pub struct CasesQuery {
        /// Return only cases with a higher number than this. Use the `next` value from the previous response
        after: Option<u16> = number(0, u16::MAX),
    }
}

/// Returns a problem's limits, languages and public cases.
#[utoipa::path(
    get, path = "/v1/problems/{problem_id}", tag = "submissions",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The problem's current version", body = PublicProblem),
        (status = 404, description = "The problem doesn't exist"),
    ),
)]
pub async fn read_problem(call: Call<Submit>, id: web::Path<String>, query: QueryString<CasesQuery>) -> Reply {
    let after = query.read()?.after.unwrap_or(0);
    Ok(HttpResponse::Ok().json(public::read(call.session(), &id, after.into()).await?))
}
