//! Serves the files of uploaded problems to workers, under signed URLs. A download holds one chunk in memory, and a database
//! connection only while it reads that.

use std::time::Duration;

use actix_web::body::SizedStream;
use actix_web::{HttpRequest, HttpResponse, web};
use futures_util::{StreamExt, stream};
use judge_relay_protocol::problem::FileHash;
use judge_relay_store::StoreResult;
use judge_relay_store::problems::downloads;
use judge_relay_store::problems::files::{self, StoredFile};
use uuid::Uuid;

use super::Api;
use super::error::{ApiError, ProblemDetails};
use super::limits::connections::authenticated;
use super::query::Query;

/// A download that breaks off starts again from its first byte, so a chunk gets several tries.
const CHUNK_TRIES: u32 = 5;
const CHUNK_PAUSE: Duration = Duration::from_millis(500);

/// The test data of a problem's version, or the source of its checker or interactor. The URL is in the request that the judge gets.
#[utoipa::path(
    get, path = "/heng/file/{version}/{sha256}", tag = "callbacks",
    params(
        ("version" = Uuid, Path, description = "The id of the problem's version"),
        ("sha256" = String, Path, description = "The file's hash, in hex"),
        ("ticket" = String, Query, description = "The expiry and the signature of the URL"),
    ),
    responses(
        (status = 200, description = "The file", content_type = "application/octet-stream"),
        (status = 404, description = "The ticket is wrong, or the version was deleted", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 410, description = "The URL has expired", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 503, description = "PostgreSQL does not answer", body = ProblemDetails, content_type = "application/problem+json"),
    )
)]
pub async fn download_problem_file(
    api: web::Data<Api>,
    request: HttpRequest,
    path: web::Path<(String, String)>,
) -> Result<HttpResponse, ApiError> {
    let (version, hash, expires) = signed_file(&api, &request, &path).ok_or(ApiError::UrlInvalid)?;
    if judge_relay_base::clock::now().timestamp() >= expires {
        return Err(ApiError::UrlExpired);
    }
    authenticated(&request);
    let file = api.store(downloads::find(&api.verdict_pool, version, hash)).await?.ok_or(ApiError::UrlInvalid)?;
    let chunks = stream::iter(0..file.chunks()).then(move |number| {
        let api = api.clone();
        async move {
            let read = chunk(&api, &file, number).await;
            read.inspect_err(|error| log::warn!("a download from problem version {version} breaks off: {error}"))
        }
    });
    let body = SizedStream::new(file.bytes.unsigned_abs(), chunks);
    Ok(HttpResponse::Ok().content_type("application/octet-stream").body(body))
}

fn signed_file(api: &Api, request: &HttpRequest, (version, hash): &(String, String)) -> Option<(Uuid, FileHash, i64)> {
    let (version, hash, query) = (version.parse().ok()?, hash.parse().ok()?, Query::parse(request.query_string()));
    let expires = api.events.keys.verify_file_ticket(version, hash, query.single("ticket").ok()??)?;
    Some((version, hash, expires))
}

async fn chunk(api: &Api, file: &StoredFile, number: i32) -> StoreResult<web::Bytes> {
    let mut tries = 1;
    loop {
        match api.within_limit(files::chunk(&api.verdict_pool, file, number)).await {
            Err(error) if error.is_outage() && tries < CHUNK_TRIES => tries += 1,
            read => return Ok(read?.unwrap_or_default().into()),
        }
        tokio::time::sleep(CHUNK_PAUSE).await;
    }
}
