//! Receives a large request body into a temporary file. The file has no name, so it ends with the process.

use std::fs::File;
use std::io::Write;
use std::time::Duration;

use actix_web::HttpRequest;
use actix_web::http::header::CONTENT_LENGTH;
use actix_web::web::Payload;
use futures_util::StreamExt;
use judge_relay_operations::problems::upload::on_thread;
use tokio::time::timeout;

use super::limits::count_hit;
use super::{Api, ApiError};

/// The longest transfer, however steady.
const TRANSFER_MAX: Duration = Duration::from_secs(3_600);
/// Bytes that are collected for one write.
const WRITE_BYTES: usize = 512 * 1024;

/// The body, which may have the size of an upload and may pause for as long as another body may take.
pub(super) async fn receive(api: &Api, request: &HttpRequest, body: &mut Payload) -> Result<File, ApiError> {
    super::body::check_encoding(request)?;
    let limit = api.access.upload_bytes;
    let declared = request.headers().get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<u64>().ok());
    if declared.is_some_and(|size| size > limit) {
        return Err(ApiError::UploadTooLarge(limit));
    }
    timeout(TRANSFER_MAX, copy(body, limit, api.access.body_timeout)).await.map_err(too_slow)?
}

async fn copy(body: &mut Payload, limit: u64, pause_max: Duration) -> Result<File, ApiError> {
    let mut file = on_thread(tempfile::tempfile).await?;
    let (mut received, mut unwritten) = (0, Vec::new());
    while let Some(part) = timeout(pause_max, body.next()).await.map_err(too_slow)? {
        let part = part?;
        received += part.len() as u64;
        if received > limit {
            return Err(ApiError::UploadTooLarge(limit));
        }
        unwritten.extend_from_slice(&part);
        if unwritten.len() >= WRITE_BYTES {
            file = append(file, std::mem::take(&mut unwritten)).await?;
        }
    }
    append(file, unwritten).await
}

async fn append(mut file: File, bytes: Vec<u8>) -> Result<File, ApiError> {
    Ok(on_thread(move || file.write_all(&bytes).map(|()| file)).await?)
}

fn too_slow(_: tokio::time::error::Elapsed) -> ApiError {
    count_hit("body_time");
    ApiError::BodyTooSlow
}
