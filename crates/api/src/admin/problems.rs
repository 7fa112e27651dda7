//! `/v1/admin/problems`: uploading and reading problems.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::problems::previous_options;
use judge_relay_operations::problems::report::{self, ProblemList, ProblemReport};
use judge_relay_operations::problems::upload::{Input, Upload, UploadedProblem};
use judge_relay_protocol::problem::UploadOptions;
use utoipa::{IntoParams, ToSchema};

use crate::auth::{Caller, Permission, caller};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForOperators, ForViewers};
use crate::limits::bodies::discard;
use crate::paging::Parameters;
use crate::query::Query;
use crate::{Api, spooled_body};

/// A zip of an ICPC, Polygon, Hydro or CMS package, or of pairs such as `1.in` and `1.out`.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
#[expect(dead_code, reason = "describes a body that is read as a stream")]
pub(super) struct ProblemZip(Vec<u8>);

/// Lists the problems with their current versions, by id.
#[utoipa::path(
    get, path = "/v1/admin/problems", tag = "operators", security(("bearer" = [])),
    params(
        ("q" = Option<String>, Query, description = "Words that must all occur in the id or the name"),
        ("limit" = Option<i64>, Query, description = "The page size, from 1 to 200; default 50"),
        ("after" = Option<String>, Query, description = "`next` of the previous page"),
    ),
    responses(
        (status = 200, description = "A page of problems", body = ProblemList),
        (status = 422, description = "A parameter is invalid", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    Ok(HttpResponse::Ok().json(find(&api, &caller, &Query::parse(request.query_string())).await?))
}

/// The page of problems that a query asks for.
pub async fn find(api: &Api, caller: &Caller, query: &Query) -> Result<ProblemList, ApiError> {
    let mut parameters = Parameters::of(query, &["q", "limit", "after", "tenant"]);
    let search = parameters.text("q").unwrap_or_default();
    let place = (parameters.id("after"), parameters.limit());
    let (after, limit) = parameters.checked(place).map_err(ApiError::Invalid)?;
    Ok(report::list(api.session(caller), &search, after.as_deref(), limit).await?)
}

/// Shows a problem: one version with its cases, the other versions, and how many verdicts come from older ones.
#[utoipa::path(
    get, path = "/v1/admin/problems/{problem_id}", tag = "operators", security(("bearer" = [])),
    params(
        ("problem_id" = String, Path, description = "The id that submissions name"),
        ("version" = Option<i32>, Query, description = "The version's number; default: the current one"),
    ),
    responses(
        (status = 200, description = "The problem", body = ProblemReport),
        (status = 404, description = "There is no such problem or version", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "A parameter is invalid", body = ProblemDetails, content_type = "application/problem+json"),
        ForViewers,
    )
)]
pub async fn read(api: web::Data<Api>, request: HttpRequest, id: web::Path<String>) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    Ok(HttpResponse::Ok().json(report::show(api.session(&caller), &id, requested_version(&request)?).await?))
}

/// The parameter `version` of a route that has no others.
pub(super) fn requested_version(request: &HttpRequest) -> Result<Option<i32>, ApiError> {
    let query = Query::parse(request.query_string());
    let mut parameters = Parameters::of(&query, &["version", "tenant"]);
    let number = parameters.parsed("version", "must be a whole number", |text| text.parse().ok());
    parameters.checked(number).map_err(ApiError::Invalid)
}

/// The parameters of an upload that say nothing about the problem.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
struct UploadMode {
    /// Take the options that are not given from the current version.
    keep_options: Option<bool>,
    /// Only report the warnings and changes.
    dry_run: Option<bool>,
}

/// Uploads a problem as its next version. The same content and options again change nothing, so the request may be repeated.
#[utoipa::path(
    put, path = "/v1/admin/problems/{problem_id}", tag = "operators", security(("bearer" = [])),
    params(("problem_id" = String, Path, description = "The id that submissions name"), UploadOptions, UploadMode),
    request_body(content = inline(ProblemZip), content_type = "application/octet-stream"),
    responses(
        (status = 201, description = "A new version is current", body = UploadedProblem),
        (status = 200, description = "A dry run, or the current version has this content", body = UploadedProblem),
        (status = 408, description = "The body paused for too long", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "A replica of an older version runs, or this one cannot write temporary files", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 413, description = "The zip is larger than JUDGE_RELAY_UPLOAD_BYTES", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 415, description = "The body has a Content-Encoding", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The files or the options are refused", body = ProblemDetails, content_type = "application/problem+json"),
        ForOperators,
        (status = 503, description = "PostgreSQL does not answer, or too many uploads are in progress; send it again after Retry-After", body = ProblemDetails, content_type = "application/problem+json"),
    )
)]
pub async fn upload(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
    mut body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Operate).await?;
    let session = api.session(&caller);
    let receive = async {
        let (mut options, mode) = options_of(&Query::parse(request.query_string())).map_err(ApiError::Invalid)?;
        super::known_tenant(&api, &caller).await?;
        if mode.keep_options == Some(true) {
            options = previous_options::keep(session, &id, options).await?;
        }
        let upload = Upload::begin(session, &id, options).await?.dry_run(mode.dry_run == Some(true));
        let slot = api.uploads.take(&caller.tenant).ok_or(ApiError::TooManyUploads)?;
        Ok::<_, ApiError>((upload, spooled_body::receive(&api, &request, &mut body).await?, slot))
    };
    let (upload, zip, slot) = match receive.await {
        Ok(received) => received,
        Err(error) => {
            discard(&mut body).await;
            return Err(error);
        }
    };
    let uploaded = upload.finish(session, Input::Uploaded(zip), api.access.upload_bytes, slot).await?;
    Ok(stored(&uploaded))
}

/// The answer to a request that may add a version.
pub(super) fn stored(uploaded: &UploadedProblem) -> HttpResponse {
    let mut response = if uploaded.changed && !uploaded.dry_run { HttpResponse::Created() } else { HttpResponse::Ok() };
    response.json(uploaded)
}

/// Checks only the types. The rules for values are in the operation.
fn options_of(query: &Query) -> Result<(UploadOptions, UploadMode), Vec<InvalidField>> {
    let documented = [UploadOptions::into_params(|| None), UploadMode::into_params(|| None)].concat();
    let known: Vec<&str> = documented.iter().map(|parameter| &*parameter.name).chain(["tenant"]).collect();
    let mut parameters = Parameters::of(query, &known);
    let mut number = |name| parameters.parsed(name, "must be a whole number", |text| text.parse::<u32>().ok());
    let [time_limit_ms, memory_limit_mib, output_limit_mib] =
        ["time_limit_ms", "memory_limit_mib", "output_limit_mib"].map(&mut number);
    let mut text = |name| parameters.parsed(name, "", |text| Some(text.to_owned()));
    let [time_factors, checker, interactor, arguments] =
        ["time_factors", "checker", "interactor", "arguments"].map(&mut text);
    let [name, samples, points] = ["name", "samples", "points"].map(&mut text);
    let [languages, submission_name] = ["languages", "submission_name"].map(&mut text);
    let mut flag = |name| parameters.parsed(name, "must be true or false", |text| text.parse::<bool>().ok());
    let [keep_bytes, ignore_interactor_file, open] = ["keep_bytes", "ignore_interactor_file", "open"].map(&mut flag);
    let include_in_runs = flag("include_in_runs");
    let mode = UploadMode { keep_options: flag("keep_options"), dry_run: flag("dry_run") };
    let options = UploadOptions {
        time_limit_ms,
        memory_limit_mib,
        output_limit_mib,
        time_factors,
        policy: parameters.parsed("policy", "must be all or fuse", |text| text.parse().ok()),
        comparison: parameters.parsed("comparison", "must be heng, icpc or cms", |text| text.parse().ok()),
        checker,
        interactor,
        convention: parameters.parsed("convention", "must be heng, icpc, testlib or cms", |text| text.parse().ok()),
        arguments,
        keep_bytes,
        ignore_interactor_file,
        layout: parameters.parsed("layout", "must be pairs, icpc, polygon, hydro or cms", |text| text.parse().ok()),
        name,
        samples,
        open,
        points,
        checker_points: parameters.parsed(
            "checker_points",
            "must be fraction, percent, points, pc_only, hydro, icpc or icpc_legacy",
            |text| text.parse().ok(),
        ),
        languages,
        submission_name,
        include_in_runs,
    };
    parameters.checked((options, mode))
}
