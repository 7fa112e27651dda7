//! The routes below `/v1/runs`: a program's output for some inputs, without a submission.

use std::time::Duration;

use actix_web::http::header::LOCATION;
use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::runs::{self, Run, RunState, StartRun};
use judge_relay_store::live_status;
use tokio::time::Instant;
use uuid::Uuid;

use super::Api;
use super::auth::{Caller, Permission, caller};
use super::body::read_command;
use super::error::{ApiError, ProblemDetails};
use super::error_responses::{ForRuns, WithBody, WithWait};
use super::paging::Parameters;
use super::query::Query;
use super::waits::{Outcome, SECONDS_MAX, Seen, WaitPermit};

/// Runs a program on your own inputs or on a problem's samples. A run counts nowhere and has no events.
#[utoipa::path(
    post, path = "/v1/runs", tag = "submissions", security(("bearer" = [])),
    params(
        ("wait" = Option<u16>, Query, maximum = 60, description = "Seconds to wait for its end"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    request_body(content = StartRun),
    responses(
        (status = 200, description = "It has finished or failed", body = Run),
        (status = 202, description = "It has not ended yet", body = Run, headers(
            ("Location" = String, description = "The URL of the run"),
        )),
        ForRuns, WithBody, WithWait,
    )
)]
pub async fn start_run(
    api: web::Data<Api>,
    request: HttpRequest,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let input = read_command(&api, &request, body).await?;
    // A refused wait must not leave a run behind.
    let wait = Wait::requested(&api, &request, &caller)?;
    let id = runs::start(api.verdict_session(&caller), input, &*api.language_names().await?).await?;
    (api.wake)();
    let run = match wait {
        Some(wait) => wait.until_end(&api, &request, id).await?,
        None => caller.view(runs::read(api.verdict_session(&caller), id).await?),
    };
    let mut response = if run.state.is_final() { HttpResponse::Ok() } else { HttpResponse::Accepted() };
    Ok(response.insert_header((LOCATION, format!("/v1/runs/{id}"))).json(run))
}

/// Reads a run, until ten minutes after its end.
#[utoipa::path(
    get, path = "/v1/runs/{id}", tag = "submissions", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The run's id"),
        ("wait" = Option<u16>, Query, maximum = 60, description = "Seconds to wait for its end"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The run", body = Run),
        (status = 403, description = "The role may not submit",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "The tenant has no such run, or it has expired",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "A bad parameter",
            body = ProblemDetails, content_type = "application/problem+json"),
        WithWait,
    )
)]
pub async fn read_run(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let wait = Wait::requested(&api, &request, &caller)?;
    let id = id.parse().map_err(|_| ApiError::NotFound("run"))?;
    let run = caller.view(runs::read(api.verdict_session(&caller), id).await?);
    Ok(HttpResponse::Ok().json(match wait {
        Some(wait) if !run.state.is_final() => wait.until_end(&api, &request, id).await?,
        _ => run,
    }))
}

/// Stops a run, which then has failed with the cause `cancelled`. A run that has ended stays as it is.
#[utoipa::path(
    post, path = "/v1/runs/{id}:cancel", tag = "submissions", security(("bearer" = [])),
    params(
        ("id" = Uuid, Path, description = "The run's id"),
        ("tenant" = Option<String>, Query, description = "Another tenant; only for the environment's administrator token"),
    ),
    responses(
        (status = 200, description = "The run, which has ended", body = Run),
        (status = 401, description = "No valid token", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 403, description = "The role may not submit",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 404, description = "The tenant has no such run, or it has expired",
            body = ProblemDetails, content_type = "application/problem+json"),
        (status = 503, description = "PostgreSQL does not answer",
            body = ProblemDetails, content_type = "application/problem+json"),
    )
)]
pub async fn cancel_run(
    api: web::Data<Api>,
    request: HttpRequest,
    id: web::Path<String>,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::Submit).await?;
    let id = id.parse().map_err(|_| ApiError::NotFound("run"))?;
    Ok(HttpResponse::Ok().json(caller.view(runs::cancel(api.verdict_session(&caller), id).await?)))
}

struct Wait {
    permit: WaitPermit,
    deadline: Instant,
}

impl Wait {
    fn requested(api: &web::Data<Api>, request: &HttpRequest, caller: &Caller) -> Result<Option<Wait>, ApiError> {
        let query = Query::parse(request.query_string());
        let mut parameters = Parameters::of(&query, &["wait", "tenant"]);
        let seconds = parameters.number("wait", 0, SECONDS_MAX);
        let Some(seconds @ 1..) = parameters.checked(seconds).map_err(ApiError::Invalid)? else { return Ok(None) };
        let permit = WaitPermit::take(api, request, &caller.tenant, None)?;
        Ok(Some(Wait { permit, deadline: Instant::now() + Duration::from_secs(seconds.into()) }))
    }

    /// Returns the run as it is at its end, or at the deadline.
    async fn until_end(self, api: &web::Data<Api>, request: &HttpRequest, id: Uuid) -> Result<Run, ApiError> {
        let mut status = api.store(live_status::read(&api.verdict_pool, id)).await?.map(|(_, status)| status);
        while let Some(seen) = status.filter(|status| !RunState::of(&status.state).is_final()) {
            let Outcome::Status(changed) = self.permit.wait(Seen::Status(seen), self.deadline).await else { break };
            status = changed;
        }
        // The token may have been revoked meanwhile.
        let caller = caller(api, request, Permission::Submit).await?;
        let read = async { Ok(caller.view(runs::read(api.verdict_session(&caller), id).await?)) };
        api.waits.status_reads.run(api, read).await
    }
}
