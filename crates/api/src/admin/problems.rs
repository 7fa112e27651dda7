//! `/v1/admin/problems`: uploading and reading problems.

use actix_web::{HttpResponse, web};
use judge_relay_judging::problem::UploadOptions;
use judge_relay_operations::problems::report::{self, ProblemList, ProblemReport};
use judge_relay_operations::problems::upload::{Input, Upload, UploadedProblem};
use judge_relay_operations::problems::verify::Demands;
use utoipa::ToSchema;

use crate::auth::Caller;
use crate::call::{Call, Operate, ReadStatus, Reply};
use crate::error::ApiError;
use crate::limits::bodies::discard;
use crate::query::{QueryString, query};
use crate::{Api, spooled_body};

/// A zip that contains an ICPC, Polygon, Hydro, CMS or IOI package, or pairs of files such as `1.in` and `1.out`.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
#[expect(dead_code, reason = "describes a body that is read as a stream")]
pub(super) struct ProblemZip(Vec<u8>);

query! {
    /// Which problems.
    pub struct ProblemsQuery {
        /// Words that must all appear in the problem's ID or name
        q: Option<String> = text(),
        /// The `next` value from the previous page
        after: Option<String> = id(),
        /// The page size, from 1 to 200. The default is 50
        #[param(value_type = Option<i64>)]
        limit: i64 = page_size(),
    }
}

/// Lists the problems with their current versions, sorted by ID.
#[utoipa::path(
    get, path = "/v1/admin/problems", tag = "operators",
    responses((status = 200, description = "A page of problems", body = ProblemList)),
)]
pub async fn list(call: Call<ReadStatus>, query: QueryString<ProblemsQuery>) -> Reply {
    Ok(HttpResponse::Ok().json(find(&call.api, &call.caller, query.read()?).await?))
}

/// The page of problems that a query asks for.
pub async fn find(api: &Api, caller: &Caller, query: ProblemsQuery) -> Result<ProblemList, ApiError> {
    let search = query.q.unwrap_or_default();
    Ok(report::list(api.session(caller), &search, query.after.as_deref(), query.limit).await?)
}

query! {
    /// Which version of a problem.
    pub struct VersionQuery {
        /// The version number. The default is the current version
        version: Option<i32> = integer(),
    }
}

/// Returns one version of a problem with its cases. The response also lists the other versions and says how many
/// verdicts came from older ones.
#[utoipa::path(
    get, path = "/v1/admin/problems/{problem_id}", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    responses(
        (status = 200, description = "The problem", body = ProblemReport),
        (status = 404, description = "The problem or version doesn't exist"),
    ),
)]
pub async fn read(call: Call<ReadStatus>, id: web::Path<String>, query: QueryString<VersionQuery>) -> Reply {
    Ok(HttpResponse::Ok().json(report::show(call.session(), &id, query.read()?.version).await?))
}

// Only the types are checked here. The rules for values are in the operation.
query! {
    impl UploadOptions {
        time_limit_ms = integer(),
        memory_limit_mib = integer(),
        output_limit_mib = integer(),
        time_factors = verbatim(),
        checker = verbatim(),
        interactor = verbatim(),
        arguments = verbatim(),
        name = verbatim(),
        samples = verbatim(),
        points = verbatim(),
        languages = verbatim(),
        submission_name = verbatim(),
        keep_bytes = boolean(),
        ignore_interactor_file = boolean(),
        open = boolean(),
        include_in_runs = boolean(),
        encoding = typed("must be an encoding such as gbk, shift_jis or windows-1252"),
        policy = typed("must be all or fuse"),
        comparison = typed("must be heng, icpc or cms"),
        convention = typed("must be heng, icpc, testlib or cms"),
        layout = typed("must be pairs, icpc, polygon, hydro, cms or ioi"),
        score_mode = typed("must be max or max_subtask"),
        checker_points = typed("must be fraction, percent, points, pc_only, hydro, icpc or icpc_legacy"),
    }
}

query! {
    /// The parameters of an upload that say nothing about the problem.
    pub struct UploadMode {
        /// Use the current version's values for any options that you leave out. The default is true. A downloaded
        /// version doesn't inherit any.
        keep_options: Option<bool> = boolean(),
        /// Report the warnings and changes without storing or trying anything.
        dry_run: Option<bool> = boolean(),
        /// Verify the problem's solutions first, and reject the upload unless they pass.
        verify: Option<bool> = boolean(),
        /// Don't try the problem's own programs, such as its checker, before the version becomes current.
        skip_trial: Option<bool> = boolean(),
        /// How long to wait for the trial, up to 3600. The default is 45, or 540 with `verify`.
        timeout_seconds: Option<u16> = number(0, Demands::TIMEOUT_SECONDS_MAX),
        /// The number of the version that the upload replaces, or 0 for a new problem. If another version has become
        /// current and its content differs, the upload is rejected. This keeps a retry from undoing a newer upload.
        previous_version: Option<i32> = integer(),
    }
}

/// Uploads a new version of a problem. If its own programs have changed, the judger tries them first. Uploading the same
/// content with the same options doesn't change anything, so it's safe to retry the request.
#[utoipa::path(
    put, path = "/v1/admin/problems/{problem_id}", tag = "operators",
    params(("problem_id" = String, Path, description = "The problem's ID, as used in submissions")),
    request_body(content = inline(ProblemZip), content_type = "application/octet-stream"),
    responses(
        (status = 200,
         description = "This was a dry run, or the current version already has this content", body = UploadedProblem),
        (status = 201, description = "A new version was created and is now the current one", body = UploadedProblem),
        (status = 408, description = "The request body stalled for too long"),
        (status = 409,
         description = "The problem changed in the meantime, `verify` needs a judge that isn't running, or the \
             replica can't write temporary files"),
        (status = 413, description = "The zip is larger than `JUDGE_RELAY_UPLOAD_BYTES`"),
        (status = 415, description = "The request has a `Content-Encoding` header"),
        (status = 422, description = "The files or the options were rejected, or the trial failed"),
        (status = 503,
            description = "The trial hasn't finished, PostgreSQL is unavailable, or too many uploads are in \
                progress. Retry after the `Retry-After` delay"),
    ),
)]
pub async fn upload(
    call: Call<Operate>,
    id: web::Path<String>,
    query: QueryString<(UploadOptions, UploadMode)>,
    mut body: web::Payload,
) -> Reply {
    let session = call.session();
    let receive = async {
        let (options, mode) = query.read()?;
        super::known_tenant(&call).await?;
        let demands = Demands {
            verifies: mode.verify == Some(true),
            skips_trial: mode.skip_trial == Some(true),
            timeout_seconds: mode.timeout_seconds,
        };
        let upload = Upload::begin(session.tenant, &id, options)?
            .demand(demands)
            .after(mode.previous_version)
            .keep_options(mode.keep_options != Some(false))
            .dry_run(mode.dry_run == Some(true));
        let slot = call.api.uploads.take(call.tenant()).ok_or(ApiError::TooManyUploads)?;
        Ok::<_, ApiError>((upload, spooled_body::receive(&call.api, &call.request, &mut body).await?, slot))
    };
    let (upload, zip, slot) = match receive.await {
        Ok(received) => received,
        Err(error) => {
            discard(&mut body).await;
            return Err(error);
        }
    };
    let stop = call.api.registry.drain_begins();
    let uploaded = upload.finish(session, Input::Uploaded(zip), call.api.access.upload_bytes, slot, stop).await?;
    Ok(stored(&uploaded))
}

/// The answer to a request that may add a version.
pub(super) fn stored(uploaded: &UploadedProblem) -> HttpResponse {
    let mut response = if uploaded.changed && !uploaded.dry_run { HttpResponse::Created() } else { HttpResponse::Ok() };
    response.json(uploaded)
}
