//! `GET /v1/admin/submissions/{id}/request`, `/source` and `/report`: the texts that hold programs and their output, for operators only.

use actix_web::http::header::{ContentDisposition, ContentType, X_CONTENT_TYPE_OPTIONS};
use actix_web::{HttpResponse, web};
use judge_relay_operations::reports::submissions::stored_request;
use judge_relay_protocol::heng::request::{Program, Source};
use judge_relay_store::reports::journey;

use super::id_in;
use crate::Api;
use crate::auth::{Caller, Permission};
use crate::call::{Call, Operate, Reply};
use crate::error::ApiError;

/// Returns the current generation's request as it's sent to the judge, including the program but not the callback URLs.
/// For an uploaded problem, it contains only the version's ID, the language, the source code and any additional files.
#[utoipa::path(
    get, path = "/v1/admin/submissions/{id}/request", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The request, with every number exactly as it was written", body = Object,
            content_type = "application/json"),
        (status = 404,
         description = "The submission doesn't exist in this tenant, or the requested text isn't available"),
    ),
)]
pub async fn request(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().insert_header(ContentType::json()).body(request_text(&call.api, &call.caller, &id).await?))
}

/// Downloads the source code of the submitted program. To get any additional files, read the submission's request.
#[utoipa::path(
    get, path = "/v1/admin/submissions/{id}/source", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The source code, as an attachment", body = String, content_type = "text/plain"),
        (status = 404,
         description = "The submission doesn't exist in this tenant, or its request doesn't contain the source code"),
    ),
)]
pub async fn source(call: Call<Operate>, id: web::Path<String>) -> Reply {
    let Some(Program { source: Source::Text(text), extension, .. }) = program(&call.api, &call.caller, &id).await?
    else {
        return Err(ApiError::NotFound("source"));
    };
    Ok(HttpResponse::Ok()
        .insert_header(ContentType::plaintext())
        .insert_header((X_CONTENT_TYPE_OPTIONS, "nosniff"))
        .insert_header(ContentDisposition::attachment(format!("{}.{extension}", id_in(&id, "submission")?)))
        .body(text))
}

/// Returns the judge's report for the current verdict. The report may contain the program's output.
#[utoipa::path(
    get, path = "/v1/admin/submissions/{id}/report", tag = "operators",
    params(("id" = Uuid, Path, description = "The submission's ID")),
    responses(
        (status = 200, description = "The report, with every number exactly as it was written", body = Object,
            content_type = "application/json"),
        (status = 404,
         description = "The submission doesn't exist in this tenant, or the requested text isn't available"),
    ),
)]
pub async fn report(call: Call<Operate>, id: web::Path<String>) -> Reply {
    Ok(HttpResponse::Ok().insert_header(ContentType::json()).body(report_text(&call.api, &call.caller, &id).await?))
}

/// The stored request; for operators only.
pub async fn request_text(api: &Api, caller: &Caller, id: &str) -> Result<String, ApiError> {
    caller.must(Permission::Operate)?;
    stored_request(api.session(caller), id_in(id, "submission")?).await?.ok_or(ApiError::NotFound("request"))
}

/// The submitted program, if it is stored; for operators only.
pub async fn program(api: &Api, caller: &Caller, id: &str) -> Result<Option<Program>, ApiError> {
    match request_text(api, caller, id).await {
        Err(ApiError::NotFound(_)) => Ok(None),
        text => Ok(Program::of(&text?)),
    }
}

/// The report of the current verdict; for operators only.
pub async fn report_text(api: &Api, caller: &Caller, id: &str) -> Result<String, ApiError> {
    caller.must(Permission::Operate)?;
    let id = id_in(id, "submission")?;
    api.store(journey::report_text(&api.pool, &caller.tenant, id)).await?.ok_or(ApiError::NotFound("report"))
}
