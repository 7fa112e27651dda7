//! The script, style sheet and icon, embedded in the binary. Their URLs contain a content hash, so browsers can cache them.

use std::sync::LazyLock;

use actix_web::http::header::{CACHE_CONTROL, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use actix_web::{HttpResponse, ResponseError, web};
use sha2::{Digest, Sha256};

use super::super::error::ApiError;

/// Name in the URL, content type and text. The names stay the same across versions, for rolling updates.
const FILES: [(&str, &str, &str); 3] = [
    ("desk.js", "text/javascript; charset=utf-8", include_str!("assets/dashboard.js")),
    ("desk.css", "text/css; charset=utf-8", include_str!("assets/dashboard.css")),
    ("icon.svg", "image/svg+xml", include_str!("assets/icon.svg")),
];

/// One hash for all files, because they depend on each other.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let mut hash = Sha256::new();
    FILES.iter().for_each(|(_, _, text)| hash.update(text.as_bytes()));
    hex::encode(&hash.finalize()[..6])
});

/// The address of a file below `/dashboard/`.
pub(super) fn address(name: &str) -> String {
    format!("assets/{name}?v={}", *VERSION)
}

/// Sends a file.
pub(super) async fn asset(name: web::Path<String>) -> HttpResponse {
    let Some((_, kind, text)) = FILES.iter().find(|(file, _, _)| *file == *name) else {
        return ApiError::NoSuchRoute.error_response();
    };
    HttpResponse::Ok()
        .insert_header((CONTENT_TYPE, *kind))
        .insert_header((X_CONTENT_TYPE_OPTIONS, "nosniff"))
        .insert_header((CACHE_CONTROL, "public, max-age=31536000, immutable"))
        .body(*text)
}
