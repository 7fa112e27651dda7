//! Adds to each route of the OpenAPI document what follows from its handler's arguments: the security scheme, the query
//! parameters, `tenant` and the usual errors. An annotation lists only the errors that it describes in its own words.

use serde_json::{Value, json};

use crate::signature::Signature;
use crate::{PROBLEM_JSON, Permission, endpoints};

/// The 503 of a route with the parameter `wait`.
pub(crate) const WAIT_REFUSED: &str = "PostgreSQL can't be used, too many waits are open, or the replica is overloaded or \
    shuts down; repeat after Retry-After";

/// The 503 of a route whose reads wait in a queue for reports.
pub(crate) const REPORT_REFUSED: &str = "PostgreSQL can't be used, the request has waited too long behind other \
    expensive reads, or the replica shuts down; repeat after Retry-After";

const ERRORS_WITH_BODY: &[(&str, &str)] = &[
    ("400", "The body is not JSON"),
    ("408", "The body came too slowly"),
    ("413", "Too large"),
    ("415", "Not declared as JSON, or compressed"),
    ("422", "The body is invalid; all problems are listed"),
    ("503", "PostgreSQL can't be used, or the replica is overloaded; send it again after Retry-After"),
];

const ERRORS_WITHOUT_BODY: &[(&str, &str)] =
    &[("422", "Invalid parameters; all are listed"), ("503", "PostgreSQL can't be used, or the replica is overloaded")];

pub(super) fn add_to(document: &mut Value) {
    for endpoint in endpoints() {
        let operation = &mut document["paths"][&endpoint.path][endpoint.method.as_str().to_lowercase()];
        let signature = (endpoint.signature)();
        add_parameters(operation, &signature);
        if let Some(permission) = signature.permission {
            operation["security"] = json!([{"bearer": []}]);
            add_usual_errors(operation, permission);
        }
        add_error_bodies(operation);
    }
}

fn add_parameters(operation: &mut Value, signature: &Signature) {
    let mut parameters = operation["parameters"].as_array().cloned().unwrap_or_default();
    parameters.extend(signature.query.iter().map(|parameter| json!(parameter)));
    if signature.takes_tenant {
        parameters.push(json!({
            "name": "tenant",
            "in": "query",
            "required": false,
            "description": "Another tenant; only for the environment's administrator token",
            "schema": {"type": "string"},
        }));
    }
    if !parameters.is_empty() {
        operation["parameters"] = parameters.into();
    }
}

fn add_usual_errors(operation: &mut Value, permission: Permission) {
    let forbidden = match permission {
        Permission::Submit => "The role may not submit",
        Permission::Read => "Another tenant was named",
        Permission::ReadStatus => "The role may not see it",
        Permission::Operate => "Not an operator",
        Permission::ManageTokens => "Not an administrator",
        Permission::SharedControls => "The token lacks the right shared_controls",
    };
    let has_json_body = operation["requestBody"]["content"]["application/json"].is_object();
    let others = if has_json_body { ERRORS_WITH_BODY } else { ERRORS_WITHOUT_BODY };
    for (status, description) in [("401", "No valid token"), ("403", forbidden)].iter().chain(others) {
        let response = &mut operation["responses"][status];
        if response.is_null() {
            *response = json!({"description": description});
        }
    }
}

fn add_error_bodies(operation: &mut Value) {
    for (status, response) in operation["responses"].as_object_mut().into_iter().flatten() {
        if status.starts_with(['4', '5']) && response["content"].is_null() {
            response["content"][PROBLEM_JSON]["schema"] = json!({"$ref": "#/components/schemas/ProblemDetails"});
        }
    }
}
