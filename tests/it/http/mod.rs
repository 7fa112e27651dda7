//! The HTTP API on a real server with a real PostgreSQL, seen from outside.
//! Not the callback endpoint and not the actors.

mod actors;
mod admin_lists;
mod audit;
mod batches;
mod commands;
mod corrections;
mod cutover;
mod dashboard;
mod dead_letters;
mod disconnects;
mod edits;
mod encodings;
mod enqueue;
mod exhaustion;
mod intake;
mod intake_actor;
mod journeys;
mod lanes;
mod lists;
mod many;
mod names;
mod notices;
mod openapi;
mod operation;
mod operation_pages;
pub mod operators;
mod other_routes;
mod own_events;
mod quarantine;
mod reports;
pub mod rights;
mod roles;
mod search;
mod short_form;
mod statistics;
mod submission_pages;
mod tenants;
mod token_expiry;
mod tokens;

use std::time::Duration;

use judge_relay_protocol::token::hash_of;
use judge_relay_store::operator::tokens::{Settings, TokenRow, create};
use judge_relay_store::{Pool, StoreResult};
use judge_relay_supervision::Registry;
use serde_json::{Value, json};

use crate::harness::app::{Answer, ApiOnly, TestApp, api_options};

pub use crate::harness::app::{ADMIN, OLD_ADMIN};

/// A client of the tenant `judge`.
pub const CLIENT: &str = "client-secret-token";
/// A client of the tenant `other`.
pub const STRANGER: &str = "stranger-secret-token";

/// In every source that is submitted here: it must never come back.
pub const SOURCE: &str = "int main() { return 42; }";

/// Long enough for a loaded machine; nothing is measured with it.
const PATIENCE: Duration = Duration::from_secs(60);

/// A server over a fresh database with one client each of two tenants.
pub async fn api() -> TestApp<ApiOnly> {
    api_with(Registry::new(|_, _| {})).await
}

/// The same, with actors.
pub async fn api_with(registry: Registry) -> TestApp<ApiOnly> {
    let app = TestApp::builder().api_only(|options| options.registry = registry).await;
    for (token, tenant) in [(CLIENT, "judge"), (STRANGER, "other")] {
        token_row(&app.pool, token, tenant, "client").await.expect("a token");
    }
    app
}

/// A server whose stores cannot be reached.
pub async fn api_without_stores() -> TestApp<ApiOnly> {
    // Port 1 is never served.
    let builder = TestApp::builder().database_url("postgres://secret-user:secret-password@127.0.0.1:1/secret-name");
    builder.api_only(|options| *options = api_options(&options.pool, Duration::from_millis(50))).await
}

impl TestApp<ApiOnly> {
    pub async fn submit(&self, key: &str, body: &Value) -> Answer {
        self.post("/v1/submissions", CLIENT, key, body).await
    }
}

pub async fn token_row(pool: &Pool, token: &str, tenant: &str, role: &str) -> StoreResult<()> {
    let row = TokenRow { name: format!("{role} of {tenant}"), tenant: tenant.to_owned(), role: role.parse().unwrap() };
    let settings = Settings { shared_controls: Some(matches!(role, "operator" | "admin")), expires_at: None };
    create(pool, "the test", &row, settings, &hash_of(token)).await.map(drop)
}

/// A judge request with one case.
pub fn request() -> Value {
    json!({
        "judge": {
            "type": "normal",
            "user": {
                "source": {"type": "direct", "content": SOURCE},
                "environment": {"language": "cpp", "system": "Linux", "arch": "x64"},
                "limit": {
                    "runtime": {"memory": 134_217_728, "cpuTime": 1_000, "output": 67_108_864},
                    "compiler": {"memory": 536_870_912, "cpuTime": 10_000, "output": 67_108_864, "message": 102_400},
                },
            },
        },
        "test": {"cases": [{"input": "in", "output": "out"}], "policy": "all"},
    })
}

/// A submission of user `u` for problem `p`.
pub fn submission() -> Value {
    json!({"problem_id": "p", "user_id": "u", "request": request()})
}

/// The submission with another value at a JSON pointer; null removes nothing, it is a value.
pub fn with(pointer: &str, value: Value) -> Value {
    let mut body = submission();
    let (parent, name) = pointer.rsplit_once('/').expect("a pointer");
    body.pointer_mut(parent).expect("the parent").as_object_mut().expect("an object").insert(name.to_owned(), value);
    body
}

/// The submission without the field at a JSON pointer.
pub fn without(pointer: &str) -> Value {
    let mut body = submission();
    let (parent, name) = pointer.rsplit_once('/').expect("a pointer");
    body.pointer_mut(parent)
        .expect("the parent")
        .as_object_mut()
        .expect("an object")
        .remove(name)
        .expect("it was there");
    body
}
