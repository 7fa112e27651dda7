//! The OpenAPI document, generated from the handlers and their types.
//!
//! The callback endpoint is mounted elsewhere, so its routes are described here manually.

use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::{Modify, OpenApi};

use super::admin::gradings::GradingEvent;
use super::error::ProblemDetails;
use super::routes::Documented;

/// The paths of the callback endpoint in the document.
pub const CALLBACK_PATHS: [&str; 3] = [
    "/heng/update/{submission_id}/{judge_id}",
    "/heng/finish/{submission_id}/{judge_id}",
    "/heng/proof/{key_id}/{question}",
];

/// The document.
pub fn document() -> serde_json::Value {
    let mut document = serde_json::json!(Document::openapi().merge_from(Documented::openapi()));
    super::openapi_routes::add_to(&mut document);
    super::openapi_events::add_to(&mut document);
    super::openapi_clients::completed(document)
}

#[derive(OpenApi)]
#[openapi(
    info(
        title = "judge-relay",
        description = "judge-relay delivers an online judge's submissions to whatever runs them, either its own judger \
            or heng-controller, and applies each verdict exactly once. Errors are returned as \
            `application/problem+json` (RFC 9457)."
    ),
    paths(heng_update, heng_finish, heng_proof),
    components(schemas(ProblemDetails, GradingEvent)),
    modifiers(&Bearer),
    tags(
        (name = "submissions", description = "Creating and reading submissions"),
        (name = "cutover", description = "Migrating a site from another pipeline"),
        (name = "events", description = "Events for your backend"),
        (name = "operators", description = "Operator actions, which are recorded in the audit log"),
        (name = "tokens", description = "Bearer tokens and their roles"),
        (name = "webhooks", description = "Webhook endpoints and their deliveries"),
        (name = "receiver", description = "Requests that your webhook endpoint receives"),
        (name = "operation", description = "Health checks, metrics and status"),
        (name = "callbacks", description = "Routes that only the judge calls, authenticated by a signature in the URL"),
    )
)]
struct Document;

struct Bearer;

impl Modify for Bearer {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let scheme = HttpBuilder::new()
            .scheme(HttpAuthScheme::Bearer)
            .description(Some("A token created at `/v1/admin/tokens`, or the token of the environment's administrator"))
            .build();
        let components = document.components.get_or_insert_with(Default::default);
        components.add_security_scheme("bearer", SecurityScheme::Http(scheme));
    }
}

/// Reports the progress of an attempt. The service treats this only as a hint.
#[utoipa::path(
    post, path = "/heng/update/{submission_id}/{judge_id}", tag = "callbacks",
    params(
        ("submission_id" = uuid::Uuid, Path, description = "The submission"),
        ("judge_id" = String, Path, description = "The attempt's ID, as 32 lowercase hex digits"),
        ("g" = i32, Query, description = "The generation"),
        ("k" = String, Query, description = "The ID of the key that signed the URL"),
        ("t" = String, Query, description = "The URL's signature"),
    ),
    request_body(content = Object, description = "{\"state\": …}"),
    responses(
        (status = 200, description = "The update was accepted"),
        (status = 404, description = "The signature doesn't match the URL"),
        (status = 503, description = "The callback wasn't stored, so the judge will retry it"),
    )
)]
#[expect(dead_code, reason = "describes a route that is handled elsewhere")]
fn heng_update() {}

/// Delivers the result of an attempt. A 2xx response means that the result was either applied or buffered to be applied
/// later.
#[utoipa::path(
    post, path = "/heng/finish/{submission_id}/{judge_id}", tag = "callbacks",
    params(
        ("submission_id" = uuid::Uuid, Path, description = "The submission"),
        ("judge_id" = String, Path, description = "The attempt's ID, as 32 lowercase hex digits"),
        ("g" = i32, Query, description = "The generation"),
        ("k" = String, Query, description = "The ID of the key that signed the URL"),
        ("t" = String, Query, description = "The URL's signature"),
    ),
    request_body(content = Object, description = "{\"result\": …}"),
    responses(
        (status = 200, description = "The result was applied, or it's buffered in Redis until PostgreSQL is available"),
        (status = 404, description = "The signature doesn't match the URL"),
        (status = 503, description = "The callback wasn't stored, so the judge will retry it"),
    )
)]
#[expect(dead_code, reason = "describes a route that is handled elsewhere")]
fn heng_finish() {}

/// Lets the service check whether `BASE_URL` points back to it.
#[utoipa::path(
    post, path = "/heng/proof/{key_id}/{question}", tag = "callbacks",
    params(
        ("key_id" = String, Path, description = "The ID of a callback key"),
        ("question" = uuid::Uuid, Path, description = "Any value that hasn't been used before"),
    ),
    responses(
        (status = 200, description = "Proof that the server has the key", body = String, content_type = "text/plain"),
        (status = 404, description = "The key doesn't exist"),
    )
)]
#[expect(dead_code, reason = "describes a route that is handled elsewhere")]
fn heng_proof() {}
