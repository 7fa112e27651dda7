//! `/v1/admin/actors`: the state of the actors in every live process, and operator commands for them, which Steward executes.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::actors::{self, CrashActor, IssuedCommands, RestartActor};
use judge_relay_store::instances::actors::{self as store, InstanceActors};
use serde::Serialize;
use utoipa::ToSchema;

use crate::Api;
use crate::auth::{Permission, caller};
use crate::body::{optional_command, read_command};
use crate::error::{ApiError, ProblemDetails};
use crate::error_responses::{ForSharedControls, ForViewers, WithBody};

/// The actors of all live processes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ActorList {
    /// The processes, by host.
    pub items: Vec<InstanceActors>,
}

/// Lists the actors of every live process: state, what they wait for, restarts, last failure, last pass.
#[utoipa::path(
    get, path = "/v1/admin/actors", tag = "operators", security(("bearer" = [])),
    responses(
        (status = 200, description = "The actors", body = ActorList),
        ForViewers,
    )
)]
pub async fn list(api: web::Data<Api>, request: HttpRequest) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::ReadStatus).await?;
    let items = caller.view(api.store(store::list(&api.pool)).await?);
    Ok(HttpResponse::Ok().json(ActorList { items }))
}

/// Restarts an actor gracefully, in all live processes or in one. The actor gets up to ten seconds to finish its work
/// and keeps its queued messages. The restart does not count as a failure.
#[utoipa::path(
    post, path = "/v1/admin/actors/{name}:restart", tag = "operators", security(("bearer" = [])),
    params(("name" = String, Path, description = "The actor's name")),
    request_body(content = Option<RestartActor>),
    responses(
        (status = 202, description = "The command was issued", body = IssuedCommands),
        (status = 404, description = "No such actor; the response lists the valid names", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "No such live process, or several with that host name", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForSharedControls, WithBody,
    )
)]
pub async fn restart(
    api: web::Data<Api>,
    request: HttpRequest,
    name: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::SharedControls).await?;
    let input = optional_command(&api, &request, body).await?;
    Ok(HttpResponse::Accepted().json(actors::restart(api.session(&caller), &name, input).await?))
}

/// Injects a failure into an actor, in processes with JUDGE_RELAY_DRILLS=true. It counts as a real failure.
#[utoipa::path(
    post, path = "/v1/admin/actors/{name}:crash", tag = "operators", security(("bearer" = [])),
    params(("name" = String, Path, description = "The actor's name")),
    request_body(content = CrashActor),
    responses(
        (status = 202, description = "The command was issued", body = IssuedCommands),
        (status = 404, description = "No such actor; the response lists the valid names", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "Drills are not enabled, or `instance` does not name exactly one live process", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 422, description = "The body is invalid; all problems are listed", body = ProblemDetails, content_type = "application/problem+json"),
        ForSharedControls, WithBody,
    )
)]
pub async fn crash(
    api: web::Data<Api>,
    request: HttpRequest,
    name: web::Path<String>,
    body: web::Payload,
) -> Result<HttpResponse, ApiError> {
    let caller = caller(&api, &request, Permission::SharedControls).await?;
    let input = read_command(&api, &request, body).await?;
    Ok(HttpResponse::Accepted().json(actors::crash(api.session(&caller), &name, input).await?))
}
