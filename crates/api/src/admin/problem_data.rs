//! The test data of a problem, for operators only: one case, or a whole version as a zip.

use std::fs::File;
use std::io::{self, Read};

use actix_web::body::SizedStream;
use actix_web::http::header::ContentDisposition;
use actix_web::{HttpResponse, web};
use futures_util::stream;
use judge_relay_operations::problems::cases::{self, ProblemCase};
use judge_relay_operations::problems::{download, report};

use super::problems::{ProblemZip, VersionQuery};
use crate::call::{Call, Operate, Reply};
use crate::error::ApiError;
use crate::query::QueryString;

/// Bytes of a download that are read at once.
const PART_BYTES: u64 = 256 << 10;

/// Returns the input and expected output of one test case.
#[utoipa::path(
    get, path = "/v1/admin/problems/{problem_id}/cases/{number}", tag = "operators",
    params(
        ("problem_id" = String, Path, description = "The problem's ID, as used in submissions"),
        ("number" = usize, Path, description = "The case's position in the problem's `cases`, starting at 1"),
    ),
    responses(
        (status = 200, description = "The case", body = ProblemCase),
        (status = 404, description = "The problem, version or case doesn't exist"),
    ),
)]
pub async fn case(call: Call<Operate>, path: web::Path<(String, String)>, query: QueryString<VersionQuery>) -> Reply {
    let session = call.session();
    let (id, number) = path.into_inner();
    let version = report::find(session, &id, query.read()?.version).await?;
    let number = number.parse().map_err(|_| ApiError::NotFound("case"))?;
    Ok(HttpResponse::Ok().json(cases::read(session, &version, number).await?))
}

/// Downloads a version of a problem as a zip. If you upload this zip without any options, you get the same problem.
#[utoipa::path(
    get, path = "/v1/admin/problems/{problem_id}/zip", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The zip", body = inline(ProblemZip), content_type = "application/octet-stream"),
        (status = 404, description = "The problem or version doesn't exist"),
        (status = 409, description = "This replica can't write temporary files"),
        (status = 503, description = "PostgreSQL is unavailable, or too many uploads and downloads are in progress"),
    ),
)]
pub async fn zip(call: Call<Operate>, id: web::Path<String>, query: QueryString<VersionQuery>) -> Reply {
    let session = call.session();
    let version = report::find(session, &id, query.read()?.version).await?;
    let disposition = ContentDisposition::attachment(download::file_name(&id, version.number));
    // A download takes a thread and temporary files like an upload, and holds its slot until the last byte.
    let slot = call.api.uploads.take(call.tenant()).ok_or(ApiError::TooManyUploads)?;
    let file = download::zip(session, version, slot.clone()).await?;
    let size = file.metadata().map_err(|_| ApiError::Internal)?.len();
    let parts = stream::try_unfold((file, slot), |(file, slot)| async move {
        let (part, file) = tokio::task::spawn_blocking(move || next_part(file)).await??;
        Ok::<_, io::Error>((!part.is_empty()).then_some((part, (file, slot))))
    });
    let body = SizedStream::new(size, parts);
    Ok(HttpResponse::Ok().content_type("application/octet-stream").insert_header(disposition).body(body))
}

fn next_part(file: File) -> io::Result<(web::Bytes, File)> {
    let mut part = Vec::new();
    (&file).take(PART_BYTES).read_to_end(&mut part)?;
    Ok((part.into(), file))
}
