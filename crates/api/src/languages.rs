//! `GET /v1/languages`.

use actix_web::HttpResponse;
use judge_relay_operations::delivery::languages::{self, LanguageList};

use crate::call::{Call, Read, Reply};

/// Lists the languages that currently work, with their versions.
#[utoipa::path(
    get, path = "/v1/languages", tag = "submissions",
    responses((status = 200, description = "The languages", body = LanguageList)),
)]
pub async fn list_languages(call: Call<Read>) -> Reply {
    Ok(HttpResponse::Ok().json(call.store(languages::list(call.pool())).await?))
}
