//! Serves the files of uploaded problems to workers, under signed URLs. A download holds one chunk in memory, and a database
//! connection only while it reads that.

use std::time::Duration;

use actix_web::body::SizedStream;
use actix_web::{HttpResponse, web};
use futures_util::{StreamExt, stream};
use judge_relay_judging::problem::FileHash;
use judge_relay_store::problems::downloads;
use judge_relay_store::problems::files::{self, StoredFile};
use judge_relay_store::{StoreError, StoreResult};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::Api;
use super::call::{Public, Reply};
use super::error::ApiError;
use super::limits::connections::authenticated;
use super::query::{QueryString, query};

/// A download that breaks off starts again from its first byte, and with heng-controller a refused one
/// costs its job an attempt. So each read gets several tries. Together they must end before the judger's
/// `SILENCE_LIMIT`, or the judger is blamed for a slow PostgreSQL.
const READ_TRIES: u32 = 5;
const READ_PAUSE: Duration = Duration::from_millis(500);

query! {
    /// The query of a signed URL.
    pub struct FileQuery {
        /// The URL's expiration time and signature
        #[param(value_type = String)]
        ticket: Option<String> = verbatim(),
        /// Check the stored file against its hash before sending it
        #[param(value_type = Option<bool>)]
        verify: bool = flag(),
    }
}

/// Downloads the test data for a version of a problem, or the source code of its checker or interactor. The judge finds
/// this URL in the request that it receives.
#[utoipa::path(
    get, path = "/heng/file/{version}/{sha256}", tag = "callbacks",
    params(
        ("version" = Uuid, Path, description = "The ID of the problem's version"),
        ("sha256" = String, Path, description = "The file's hash, in hex"),
    ),
    responses(
        (status = 200, description = "The file", content_type = "application/octet-stream"),
        (status = 404, description = "The ticket is invalid, or the version was deleted"),
        (status = 410, description = "The URL has expired"),
        (status = 503, description = "PostgreSQL is unavailable, or the stored file is damaged"),
    ),
)]
pub async fn download_problem_file(
    call: Public,
    path: web::Path<(String, String)>,
    query: QueryString<FileQuery>,
) -> Reply {
    let query = query.read_lenient().map_err(|_| ApiError::UrlInvalid)?;
    let (version, hash, expires) = signed_file(&call.api, &path, &query).ok_or(ApiError::UrlInvalid)?;
    if judge_relay_base::clock::now().timestamp() >= expires {
        return Err(ApiError::UrlExpired);
    }
    authenticated(&call.request);
    let find = async || downloads::find(&call.api.download_pool, version, hash).await;
    let file = with_retries(&call.api, find).await?.ok_or(ApiError::UrlInvalid)?;
    let refusal = |error: StoreError| {
        if !files::is_damage(&error) {
            return ApiError::from(error);
        }
        log::error!("the stored file {hash} of problem version {version} is damaged: {}", error.message());
        ApiError::FileDamaged
    };
    if query.verify {
        verify(&call.api, &file, hash).await.map_err(refusal)?;
    }
    // Once the response has begun, a failure looks like one of the network.
    let first = chunk(&call.api, &file, 0).await.map_err(refusal)?;
    let rest = stream::iter(1..file.chunks()).then(move |number| {
        let api = call.api.clone();
        async move {
            let read = chunk(&api, &file, number).await;
            read.inspect_err(|error| log::warn!("a download from problem version {version} breaks off: {error}"))
        }
    });
    let body = SizedStream::new(file.bytes.unsigned_abs(), stream::iter([Ok(first)]).chain(rest));
    Ok(HttpResponse::Ok().content_type("application/octet-stream").body(body))
}

fn signed_file(api: &Api, (version, hash): &(String, String), query: &FileQuery) -> Option<(Uuid, FileHash, i64)> {
    let version = version.parse().ok()?;
    let hash = hash.parse().ok()?;
    let expires = api.events.keys.verify_file_ticket(version, hash, query.ticket.as_deref()?)?;
    Some((version, hash, expires))
}

/// Reads the whole file, so a judger asks for this only after wrong or too few bytes have arrived.
async fn verify(api: &Api, file: &StoredFile, hash: FileHash) -> StoreResult<()> {
    let mut hasher = Sha256::new();
    let mut bytes = 0;
    for number in 0..file.chunks() {
        let content = chunk(api, file, number).await?;
        hasher.update(&content);
        bytes += content.len() as u64;
    }
    if FileHash(hasher.finalize().into()) != hash || bytes != file.bytes.unsigned_abs() {
        return Err(StoreError::refused("its content differs from what was uploaded".to_owned()));
    }
    Ok(())
}

async fn chunk(api: &Api, file: &StoredFile, number: i32) -> StoreResult<web::Bytes> {
    let read = async || files::chunk(&api.download_pool, file, number).await;
    Ok(with_retries(api, read).await?.unwrap_or_default().into())
}

async fn with_retries<T>(api: &Api, read: impl AsyncFn() -> StoreResult<T>) -> StoreResult<T> {
    let mut tries = 1;
    loop {
        match api.within_limit(read()).await {
            Err(error) if error.is_outage() && tries < READ_TRIES => tries += 1,
            result => return result,
        }
        tokio::time::sleep(READ_PAUSE).await;
    }
}
