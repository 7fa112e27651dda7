//! `/v1/admin/actors`: the state of the actors in every live process, and operator commands for them, which Steward executes.

use actix_web::{HttpRequest, HttpResponse, web};
use judge_relay_operations::InvalidField;
use judge_relay_operations::fields::Fields;
use judge_relay_store::instances::actors as store;
use judge_relay_store::instances::actors::{ActorAction, CommandRequest, InstanceActors, IssueOutcome, IssuedCommand};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{optional_json, typed};
use crate::Api;
use crate::answers::{ForSharedControls, ForViewers, WithBody};
use crate::auth::{Permission, caller};
use crate::error::{ApiError, ProblemDetails};

/// The actors of all live processes.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ActorList {
    /// The processes, by host.
    pub items: Vec<InstanceActors>,
}

/// The processes to restart the actor in. The body is optional.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct RestartBody {
    /// Only in this process; by default in all live ones.
    pub instance: Option<Uuid>,
}

/// The failure to inject.
// Used only for the OpenAPI document.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CrashBody {
    /// panic, stop or hang.
    #[schema(example = "panic")]
    pub how: String,
    /// Only in this process; by default in all live ones.
    pub instance: Option<Uuid>,
}

/// The commands that were issued.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OrderAnswer {
    /// The actor.
    pub actor: String,
    /// The requested action.
    pub what: ActorAction,
    /// One command per target process. Each is executed within about a second.
    pub orders: Vec<IssuedCommand>,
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
    request_body(content = Option<RestartBody>),
    responses(
        (status = 202, description = "The command was issued", body = OrderAnswer),
        (status = 404, description = "No such actor; the response lists the valid names", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "No such live process", body = ProblemDetails, content_type = "application/problem+json"),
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
    let body = optional_json(&request, body, api.body_limits.single).await?;
    let instance = match &body {
        Some(body) => checked(body, &["instance"]).map_err(ApiError::Invalid)?.1,
        None => None,
    };
    order(&api, &CommandRequest { actor: &name, instance, action: ActorAction::Restart, by: &caller.name }).await
}

/// Injects a failure into an actor, in processes with JUDGE_RELAY_DRILLS=true. It counts as a real failure.
#[utoipa::path(
    post, path = "/v1/admin/actors/{name}:crash", tag = "operators", security(("bearer" = [])),
    params(("name" = String, Path, description = "The actor's name")),
    request_body(content = CrashBody),
    responses(
        (status = 202, description = "The command was issued", body = OrderAnswer),
        (status = 404, description = "No such actor; the response lists the valid names", body = ProblemDetails, content_type = "application/problem+json"),
        (status = 409, description = "Drills are not enabled, or there is no such live process", body = ProblemDetails, content_type = "application/problem+json"),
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
    let body = crate::body::read_json(&request, body, api.body_limits.single).await?;
    let (action, instance) = checked(&body, &["how", "instance"]).map_err(ApiError::Invalid)?;
    order(&api, &CommandRequest { actor: &name, instance, action, by: &caller.name }).await
}

async fn order(api: &Api, command: &CommandRequest<'_>) -> Result<HttpResponse, ApiError> {
    match api.store(store::issue(&api.pool, command)).await? {
        IssueOutcome::Issued(orders) => {
            let answer = OrderAnswer { actor: command.actor.to_owned(), what: command.action, orders };
            Ok(HttpResponse::Accepted().json(answer))
        }
        IssueOutcome::NoSuchActor(names) => Err(ApiError::NoSuchName("actor", names)),
        IssueOutcome::Refused(why) => Err(ApiError::NotNow(why)),
    }
}

/// Parses the command and its target. It is a restart unless `how` is among the known fields.
fn checked(raw: &RawValue, known: &[&str]) -> Result<(ActorAction, Option<Uuid>), Vec<InvalidField>> {
    let mut fields = Fields::of(raw, "$", known).map_err(|problem| vec![problem])?;
    let mut action = ActorAction::Restart;
    if known.contains(&"how") {
        let word = fields.required_raw("how").and_then(|_| fields.text("how"));
        let found = ActorAction::ALL.into_iter().filter(|action| *action != ActorAction::Restart);
        match found.clone().find(|action| word.as_deref() == Some(action.as_str())) {
            Some(found) => action = found,
            None if word.is_some() => fields.report("how", "must be one of: panic, stop, hang"),
            None => {}
        }
    }
    let instance = if fields.is_null("instance") {
        None
    } else {
        typed(&mut fields, "instance", "must be the id of a process, a UUID")
    };
    let problems = fields.into_problems();
    if problems.is_empty() { Ok((action, instance)) } else { Err(problems) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, known: &[&str]) -> Result<(ActorAction, Option<Uuid>), Vec<String>> {
        let raw: Box<RawValue> = serde_json::from_str(text).expect("JSON");
        checked(&raw, known).map_err(|problems| problems.into_iter().map(|problem| problem.path).collect())
    }

    #[test]
    fn a_crash_says_how_and_a_restart_only_where() {
        let id = Uuid::from_u128(7);
        assert_eq!(read(&format!(r#"{{"instance":"{id}"}}"#), &["instance"]), Ok((ActorAction::Restart, Some(id))));
        assert_eq!(read(r#"{"how":"hang","instance":null}"#, &["how", "instance"]), Ok((ActorAction::Hang, None)));
        for bad in [r#"{"how":"restart"}"#, r#"{"how":"explode"}"#, r#"{"how":1}"#, "{}"] {
            assert_eq!(read(bad, &["how", "instance"]).expect_err(bad), ["$.how"]);
        }
        assert_eq!(read(r#"{"how":"stop","instance":"x"}"#, &["how", "instance"]).expect_err("x"), ["$.instance"]);
    }
}
