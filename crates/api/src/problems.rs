//! `GET /v1/problems/{problem_id}`: a problem as submitters may see it.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::problems::public::{self, PublicProblem};

use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::WithToken;
use crate::paging::Parameters;
use crate::query::Query;

/// Reads a problem's limits, languages and public cases.
#[utoipa::path(
    get, path = "/v1/problems/{problem_id}", tag = "submissions", security(("bearer" = [])),
    params(
        ("problem_id" = String, Path, description = "The id that submissions name"),
        ("after" = Option<u16>, Query, description = "Only cases with a higher number: `next` of the previous answer"),
        ("tenant" = Option<String>, Query,
            description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "Its current version", body = PublicProblem),
        (status = 403, description = "The role may not submit",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "There is no such problem",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "A parameter is invalid",
            body = ProblemDetails, content_type = "application/problem+json"),
        WithToken,
    )
)]
pub async fn read_problem(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let query = Query::parse(request.query_string());
    let mut parameters = Parameters::of(&query, &["after", "tenant"]);
    let after = parameters.number("after", 0, u16::MAX).unwrap_or(0);
    parameters.checked(()).map_err(ApiError::Invalid)?;
    Ok(HttpResponse::Ok().json(public::read(api.session(&caller), &id, after.into()).await?))
}
