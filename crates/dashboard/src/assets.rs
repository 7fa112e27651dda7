//! The script, style sheet and icon, embedded in the binary. Their URLs contain a content hash, so browsers can cache them.

use std::sync::LazyLock;

use actix_web::http::header::{CACHE_CONTROL, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use actix_web::{HttpRequest, HttpResponse, ResponseError, web};
use judge_relay_api::error::ApiError;
use sha2::{Digest, Sha256};

/// The scripts share one scope, and run in this order.
const SCRIPTS: &str = concat!(
    include_str!("assets/dashboard.js"),
    include_str!("assets/time.js"),
    include_str!("assets/dialogs.js"),
    include_str!("assets/session.js"),
    include_str!("assets/edits.js"),
    include_str!("assets/morph.js"),
    include_str!("assets/live.js"),
    include_str!("assets/forms.js"),
    include_str!("assets/mistakes.js"),
    include_str!("assets/previews.js"),
    include_str!("assets/differences.js"),
    include_str!("assets/actions.js"),
    include_str!("assets/runs.js"),
    include_str!("assets/problems.js"),
    include_str!("assets/grading.js"),
    include_str!("assets/stored-grading.js"),
    include_str!("assets/grades.js"),
    include_str!("assets/grading-buttons.js"),
    include_str!("assets/erasure.js"),
    include_str!("assets/openers.js"),
    include_str!("assets/chooser.js"),
    include_str!("assets/copy.js"),
    include_str!("assets/tables.js"),
    include_str!("assets/submissions.js"),
    include_str!("assets/palette.js"),
    include_str!("assets/charts.js"),
    include_str!("assets/notices.js"),
);

const STYLES: &str = concat!(
    include_str!("assets/dashboard.css"),
    include_str!("assets/layout.css"),
    include_str!("assets/submissions.css"),
    include_str!("assets/explanations.css"),
    include_str!("assets/rejudges.css"),
    include_str!("assets/results.css"),
    include_str!("assets/problems.css"),
    include_str!("assets/grading.css"),
    include_str!("assets/overview.css"),
    include_str!("assets/actors.css"),
    include_str!("assets/charts.css"),
    include_str!("assets/manual.css"),
);

/// Name in the URL, content type and text. The names stay the same across versions, for rolling updates.
const FILES: [(&str, &str, &str); 3] = [
    ("desk.js", "text/javascript; charset=utf-8", SCRIPTS),
    ("desk.css", "text/css; charset=utf-8", STYLES),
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
pub(super) async fn asset(request: HttpRequest, name: web::Path<String>) -> HttpResponse {
    let Some((_, kind, text)) = FILES.iter().find(|(file, _, _)| *file == *name) else {
        return ApiError::NoSuchRoute.error_response();
    };
    // During a rolling update, a page of another version may ask. Its browser must not keep this file under that hash.
    let is_other_version = request.query_string().strip_prefix("v=").is_some_and(|version| version != *VERSION);
    HttpResponse::Ok()
        .insert_header((CONTENT_TYPE, *kind))
        .insert_header((X_CONTENT_TYPE_OPTIONS, "nosniff"))
        .insert_header((
            CACHE_CONTROL,
            if is_other_version { "no-store" } else { "public, max-age=31536000, immutable" },
        ))
        .body(*text)
}
