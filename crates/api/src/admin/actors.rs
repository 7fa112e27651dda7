//! `/v1/admin/actors`: the state of the actors in every live process, and operator commands for them, which Steward executes.

use actix_web::{HttpResponse, web};
use judge_relay_operations::operator::actors::{self, CrashActor, IssuedCommands, RestartActor};
use judge_relay_store::delivery::instances::actors::{self as store, InstanceActors};
use serde::Serialize;
use utoipa::ToSchema;

use crate::call::{Call, ReadStatus, Reply, SharedControls};

/// The actors of all live processes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ActorList {
    /// The processes, sorted by host.
    pub items: Vec<InstanceActors>,
}

/// Lists the actors of every live process. Each entry shows the actor's state, what it's waiting for, its restarts, its
/// last failure and its last loop iteration.
#[utoipa::path(
    get, path = "/v1/admin/actors", tag = "operators",
    responses((status = 200, description = "The actors", body = ActorList)),
)]
pub async fn list(call: Call<ReadStatus>) -> Reply {
    let items = call.caller.view(call.store(store::list(call.pool())).await?);
    Ok(HttpResponse::Ok().json(ActorList { items }))
}

/// Restarts an actor gracefully, either in all live processes or in just one. The actor gets up to ten seconds to
/// finish its work, and it keeps its queued messages. The restart doesn't count as a failure.
#[utoipa::path(
    post, path = "/v1/admin/actors/{name}:restart", tag = "operators",
    params(("name" = String, Path, description = "The actor's name")),
    request_body(content = Option<RestartActor>),
    responses(
        (status = 202, description = "The command was issued", body = IssuedCommands),
        (status = 404, description = "The actor doesn't exist. The response lists the valid names"),
        (status = 409, description = "No live process matches, or several have that host name"),
    ),
)]
pub async fn restart(call: Call<SharedControls>, name: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.optional_command(body).await?;
    Ok(HttpResponse::Accepted().json(actors::restart(call.session(), &name, input).await?))
}

/// Injects a failure into an actor, in processes that run with `JUDGE_RELAY_DRILLS=true`. It counts as a real failure.
#[utoipa::path(
    post, path = "/v1/admin/actors/{name}:crash", tag = "operators",
    params(("name" = String, Path, description = "The actor's name")),
    request_body(content = CrashActor),
    responses(
        (status = 202, description = "The command was issued", body = IssuedCommands),
        (status = 404, description = "The actor doesn't exist. The response lists the valid names"),
        (status = 409, description = "Drills aren't enabled, or `instance` doesn't match exactly one live process"),
    ),
)]
pub async fn crash(call: Call<SharedControls>, name: web::Path<String>, body: web::Payload) -> Reply {
    let input = call.command(body).await?;
    Ok(HttpResponse::Accepted().json(actors::crash(call.session(), &name, input).await?))
}
