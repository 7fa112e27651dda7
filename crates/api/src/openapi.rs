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
        description = "Delivers the submissions of an online judge to heng-controller and applies each verdict exactly once. \
                       Errors are application/problem+json (RFC 9457)."
    ),
    paths(heng_update, heng_finish, heng_proof),
    components(schemas(ProblemDetails, GradingEvent)),
    modifiers(&Bearer),
    tags(
        (name = "submissions", description = "Creating and reading submissions"),
        (name = "cutover", description = "Moving a site from another pipeline"),
        (name = "events", description = "Events for the site's back end"),
        (name = "operators", description = "Operator actions; each is recorded in the audit log"),
        (name = "tokens", description = "Bearer tokens and their roles"),
        (name = "webhooks", description = "Endpoints that receive events, and their deliveries"),
        (name = "receiver", description = "The requests that your webhook endpoint gets"),
        (name = "operation", description = "For probes, metrics and people on call"),
        (name = "callbacks", description = "Called by the judge only; authenticated by the signature in the URL"),
    )
)]
struct Document;

struct Bearer;

impl Modify for Bearer {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let scheme = HttpBuilder::new()
            .scheme(HttpAuthScheme::Bearer)
            .description(Some("A token made at /v1/admin/tokens, or the administrator's token of the environment"))
            .build();
        let components = document.components.get_or_insert_with(Default::default);
        components.add_security_scheme("bearer", SecurityScheme::Http(scheme));
    }
}

/// Progress of an attempt; a hint.
#[utoipa::path(
    post, path = "/heng/update/{submission_id}/{judge_id}", tag = "callbacks",
    params(
        ("submission_id" = uuid::Uuid, Path, description = "The submission"),
        ("judge_id" = String, Path, description = "The attempt, 32 lower-case hex digits"),
        ("g" = i32, Query, description = "The generation"),
        ("k" = String, Query, description = "The id of the key that signed the URL"),
        ("t" = String, Query, description = "The signature of the URL"),
    ),
    request_body(content = Object, description = "{\"state\": …}"),
    responses(
        (status = 200, description = "Taken"),
        (status = 404, description = "The signature does not match the URL"),
        (status = 503, description = "Not stored; the judge retries"),
    )
)]
#[expect(dead_code, reason = "describes a route that is handled elsewhere")]
fn heng_update() {}

/// The result of an attempt. 2xx means that it was applied, or buffered to be applied later.
#[utoipa::path(
    post, path = "/heng/finish/{submission_id}/{judge_id}", tag = "callbacks",
    params(
        ("submission_id" = uuid::Uuid, Path, description = "The submission"),
        ("judge_id" = String, Path, description = "The attempt, 32 lower-case hex digits"),
        ("g" = i32, Query, description = "The generation"),
        ("k" = String, Query, description = "The id of the key that signed the URL"),
        ("t" = String, Query, description = "The signature of the URL"),
    ),
    request_body(content = Object, description = "{\"result\": …}"),
    responses(
        (status = 200, description = "Applied, or buffered in Redis until PostgreSQL is available"),
        (status = 404, description = "The signature does not match the URL"),
        (status = 503, description = "Not stored; the judge retries"),
    )
)]
#[expect(dead_code, reason = "describes a route that is handled elsewhere")]
fn heng_finish() {}

/// Lets the service find out whether `BASE_URL` leads to itself.
#[utoipa::path(
    post, path = "/heng/proof/{key_id}/{question}", tag = "callbacks",
    params(
        ("key_id" = String, Path, description = "The id of a callback key"),
        ("question" = uuid::Uuid, Path, description = "Anything new"),
    ),
    responses(
        (status = 200, description = "Proof that the server has the key", body = String, content_type = "text/plain"),
        (status = 404, description = "No such key"),
    )
)]
#[expect(dead_code, reason = "describes a route that is handled elsewhere")]
fn heng_proof() {}
