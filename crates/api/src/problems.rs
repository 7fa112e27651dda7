//! `GET /v1/problems/{problem_id}`: a problem as submitters may see it.

use actix_web::{HttpResponse, web};
use judge_relay_operations::problems::public::{self, PublicProblem};

use crate::call::{Call, Reply, Submit};
use crate::query::{QueryString, query};

query! {
    /// Which public cases.
    pub struct CasesQuery {
        /// Only cases with a higher number: `next` of the previous answer
        after: Option<u16> = number(0, u16::MAX),
    }
}

/// Reads a problem's limits, languages and public cases.
#[utoipa::path(
    get, path = "/v1/problems/{problem_id}", tag = "submissions",
    params(("problem_id" = String, Path, description = "The id that submissions name")),
    responses(
        (status = 200, description = "Its current version", body = PublicProblem),
        (status = 404, description = "There is no such problem"),
    ),
)]
pub async fn read_problem(call: Call<Submit>, id: web::Path<String>, query: QueryString<CasesQuery>) -> Reply {
    let after = query.read()?.after.unwrap_or(0);
    Ok(HttpResponse::Ok().json(public::read(call.session(), &id, after.into()).await?))
}
