//! Reading a request's body: declared as JSON, bounded in size and in time. What it means is read elsewhere.

use actix_web::http::header::{CONTENT_ENCODING, CONTENT_LENGTH};
use actix_web::web::{BytesMut, Payload};
use actix_web::{HttpMessage, HttpRequest};
use futures_util::StreamExt;
use serde_json::value::RawValue;

use super::ApiError;
use super::limits::bodies::within_budget;

/// As much is kept free for a body of which only the length has come.
const ROOM_MAX: usize = 1 << 20;

/// The body as one JSON document of at most `limit` bytes.
pub(super) async fn read_json(request: &HttpRequest, body: Payload, limit: usize) -> Result<Box<RawValue>, ApiError> {
    if !is_json(request) {
        return Err(ApiError::NotJson);
    }
    let declared = request.headers().get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<usize>().ok());
    if declared.is_some_and(|size| size > limit) {
        return Err(ApiError::BodyTooLarge(limit));
    }
    let room = declared.unwrap_or_default().min(ROOM_MAX);
    let size = declared.unwrap_or(limit);
    let bytes = within_budget(request, body, size, async |body| collect(body, room, size).await).await?;
    serde_json::from_slice(&bytes).map_err(|error| {
        let (line, column) = (error.line(), error.column());
        let what = if error.is_eof() { "The JSON ends too early" } else { "The body is not valid JSON" };
        ApiError::BadBody(format!("{what} (line {line}, column {column})"))
    })
}

/// Compressed bodies are not taken: the size that counts is not the one that is sent.
fn is_json(request: &HttpRequest) -> bool {
    let is_json = matches!(request.mime_type(), Ok(Some(mime)) if mime.essence_str() == "application/json");
    is_json && !request.headers().contains_key(CONTENT_ENCODING)
}

async fn collect(mut body: Payload, room: usize, limit: usize) -> Result<BytesMut, ApiError> {
    let mut bytes = BytesMut::with_capacity(room);
    while let Some(chunk) = body.next().await {
        let chunk = chunk?;
        if bytes.len() + chunk.len() > limit {
            return Err(ApiError::BodyTooLarge(limit));
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}
