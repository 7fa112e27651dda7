//! `GET /v1/admin/sources.zip`: the sources of a problem, a contest or a course.

use std::io;

use actix_web::http::header::ContentDisposition;
use actix_web::{HttpResponse, web};
use futures_util::stream;
use judge_relay_operations::reports::sources::{Export, Extent};
use utoipa::ToSchema;

use crate::call::{Call, Operate, Reply};
use crate::error::ApiError;
use crate::query::{QueryString, query};
use crate::results::ResultsQuery;

/// A zip that contains a folder for each problem, with a subfolder for each user, and a list named `submissions.csv`.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
#[expect(dead_code, reason = "describes a body that is written as a stream")]
struct SourcesZip(Vec<u8>);

query! {
    /// Which submissions of a user and problem.
    pub struct ExtentQuery {
        /// Export every submission instead of just the one that counts
        #[param(value_type = Option<bool>)]
        all: bool = flag(),
    }
}

/// Downloads the source code behind a results table as a zip. You must specify a problem, a contest or a course.
#[utoipa::path(
    get, path = "/v1/admin/sources.zip", tag = "operators",
    responses(
        (status = 200, description = "The zip. If an error occurs after the download has started, the connection is \
            cut", body = inline(SourcesZip),
            content_type = "application/octet-stream"),
        (status = 409, description = "There are too many submissions, or this replica can't write temporary files"),
        (status = 503, description = "PostgreSQL is unavailable, or too many downloads or reports are in progress"),
    ),
)]
pub async fn export(call: Call<Operate>, query: QueryString<(ResultsQuery, ExtentQuery)>) -> Reply {
    let (conditions, ExtentQuery { all }) = query.read()?;
    let filter = conditions.filter();
    let extent = if all { Extent::All } else { Extent::Counted };
    // An export takes a thread, memory and a temporary file like an upload, and holds its slot until the last byte.
    let slot = call.api.uploads.take(call.tenant()).ok_or(ApiError::TooManyUploads)?;
    let begin = Box::pin(async { Ok(Export::begin(call.session(), &filter, extent).await?) });
    let export = call.api.result_tables.run(&call.api, begin).await?;
    let Call { api, caller, .. } = call;
    let parts = stream::try_unfold((export, api, caller, slot), |(mut export, api, caller, slot)| async move {
        let part = export.next_part(api.session(&caller)).await.map_err(cut_short)?;
        Ok::<_, io::Error>(part.map(|part| (web::Bytes::from(part), (export, api, caller, slot))))
    });
    let disposition = ContentDisposition::attachment("sources.zip");
    Ok(HttpResponse::Ok().content_type("application/octet-stream").insert_header(disposition).streaming(parts))
}

/// The response has begun, so only the log can tell the cause.
fn cut_short(error: impl Into<ApiError>) -> io::Error {
    let cause = error.into().problem_details();
    log::warn!("an export of sources was cut short: {}. {}", cause.title, cause.detail);
    io::Error::other(cause.title)
}
