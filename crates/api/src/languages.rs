//! `GET /v1/languages`.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::languages::{self, LanguageList};

use crate::Api;
use crate::auth::{Permission, caller};
use crate::error::ApiError;
use crate::error_responses::WithToken;

/// Lists the languages that work now, with their versions.
#[utoipa::path(
    get, path = "/v1/languages", tag = "submissions", security(("bearer" = [])),
    responses(
        (status = 200, description = "The languages", body = LanguageList),
        WithToken,
    )
)]
pub async fn list_languages(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    caller(&api, &request, Permission::Read).await?;
    Ok(HttpResponse::Ok().json(api.store(languages::list(&api.pool)).await?))
}
