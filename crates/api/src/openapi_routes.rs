//! Adds to each route of the OpenAPI document what follows from its handler's arguments: the security scheme, the query
//! parameters, `tenant` and the usual errors. An annotation lists only the errors that it describes in its own words.

use serde_json::{Value, json};

use crate::signature::Signature;
use crate::{PROBLEM_JSON, Permission, endpoints};

/// The 503 of a route with the parameter `wait`.
pub(crate) const WAIT_REFUSED: &str = "PostgreSQL is unavailable, too many requests are already waiting, or the \
    replica is overloaded or shutting down. Retry after the `Retry-After` delay";

/// The 503 of a route whose reads wait in a queue for reports.
pub(crate) const REPORT_REFUSED: &str = "PostgreSQL is unavailable, the request waited too long behind other expensive \
    reads, or the replica is shutting down. Retry after the `Retry-After` delay";

const ERRORS_WITH_BODY: &[(&str, &str)] = &[
    ("400", "The body isn't valid JSON"),
    ("408", "The body arrived too slowly"),
    ("413", "The body is too large"),
    ("415", "The body isn't declared as JSON, or it's compressed"),
    ("422", "The body is invalid. The response lists every error"),
    ("503", "PostgreSQL is unavailable, or the replica is overloaded. Retry after the `Retry-After` delay"),
];

const ERRORS_WITHOUT_BODY: &[(&str, &str)] = &[
    ("422", "Some parameters are invalid. The response lists all of them"),
    ("503", "PostgreSQL is unavailable, or the replica is overloaded"),
];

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
            "description": "Selects a different tenant. Only the environment's administrator can do this",
            "schema": {"type": "string"},
        }));
    }
    if !parameters.is_empty() {
        operation["parameters"] = parameters.into();
    }
}

fn add_usual_errors(operation: &mut Value, permission: Permission) {
    let forbidden = match permission {
        Permission::Submit => "The token's role isn't allowed to submit",
        Permission::Read => "The request specifies a different tenant",
        Permission::ReadStatus => "The token's role isn't allowed to see this",
        Permission::Operate => "The token doesn't have operator permissions",
        Permission::ManageTokens => "The token doesn't have administrator permissions",
        Permission::SharedControls => "The token doesn't have the `shared_controls` permission",
    };
    let has_json_body = operation["requestBody"]["content"]["application/json"].is_object();
    let others = if has_json_body { ERRORS_WITH_BODY } else { ERRORS_WITHOUT_BODY };
    for (status, description) in [("401", "The token is missing or invalid"), ("403", forbidden)].iter().chain(others) {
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
