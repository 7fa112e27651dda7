//! Adds operator actions to the audit log when the caller's token doesn't allow them. Their handlers never run.

use actix_web::HttpRequest;
use judge_relay_operations::common::fields::id_problem;
use judge_relay_operations::operator::tokens::PREFIX;
use judge_relay_store::audit::{self, Action};
use serde_json::json;

use crate::{Api, ApiError, Caller, Permission, endpoints};

/// Records the request in the caller's own tenant. Clients aren't operators, and mustn't be able to flood the log.
pub(crate) async fn record(api: &Api, request: &HttpRequest, caller: &Caller, error: &ApiError) {
    let is_forbidden = matches!(error, ApiError::Forbidden(_) | ApiError::NeedsSharedControls);
    if !is_forbidden || !caller.may(Permission::ReadStatus) {
        return;
    }
    let Some(action) = action_of(request) else { return };
    let target = target_of(request);
    let outcome = error.problem_details().title;
    let details = json!({ "tenant": caller.tenant, "caller_role": caller.role.as_str() });
    let action = Action { actor: &caller.name, action, target, outcome: &outcome, details };
    if let Err(failure) = api.store(audit::record_rejection(&api.pool, &action)).await {
        log::warn!("a rejected {} wasn't added to the audit log: {failure}", action.action);
    }
}

/// The dashboard mounts the same routes below a prefix.
fn action_of(request: &HttpRequest) -> Option<&'static str> {
    let pattern = request.match_pattern()?;
    endpoints().into_iter().find(|one| one.method == *request.method() && pattern.ends_with(&one.path))?.action
}

/// The name or ID in the path. Someone may have put a token there instead of its name.
fn target_of(request: &HttpRequest) -> &str {
    let target = request.match_info().iter().next().map(|(_, value)| value);
    target.filter(|target| id_problem(target).is_none() && !target.starts_with(PREFIX)).unwrap_or_default()
}
