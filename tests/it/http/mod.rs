//! The HTTP API on a real server with a real PostgreSQL, seen from outside.
//! Not the callback endpoint and not the actors.

mod actors;
mod admin_lists;
mod batches;
mod commands;
mod corrections;
mod cutover;
mod dashboard;
mod dead_letters;
mod encodings;
mod enqueue;
mod intake;
mod journeys;
mod lanes;
mod lists;
mod many;
mod names;
mod notices;
mod openapi;
mod operation;
pub mod operators;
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
mod tokens;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use actix_web::dev::ServerHandle;
use actix_web::{App, HttpServer, web};
use judge_relay_api::{Api, ApiOptions, BodyLimits, configure};
use judge_relay_protocol::token::hash_of;
use judge_relay_store::pool::PoolOptions;
use judge_relay_store::tokens::{Settings, TokenRow, create};
use judge_relay_store::{Pool, StoreResult};
use judge_relay_stream::{StreamOptions, Streams};
use judge_relay_supervision::Registry;
use serde_json::{Value, json};

use crate::harness::SCHEMA;
use crate::harness::stores::TestStores;

/// The environment's administrator token.
pub const ADMIN: &str = "environment-secret-token";
/// The one that it replaces.
pub const OLD_ADMIN: &str = "environment-secret-token-of-before";
/// A client of the tenant `judge`.
pub const CLIENT: &str = "client-secret-token";
/// A client of the tenant `other`.
pub const STRANGER: &str = "stranger-secret-token";

/// In every source that is submitted here: it must never come back.
pub const SOURCE: &str = "int main() { return 42; }";

/// Long enough for a loaded machine; nothing is measured with it.
const PATIENCE: Duration = Duration::from_secs(60);

/// A server with its stores. It stops when this is dropped.
pub struct Scene {
    pub pool: Pool,
    pub registry: Registry,
    wakes: Arc<AtomicUsize>,
    address: SocketAddr,
    server: ServerHandle,
    _stores: Option<TestStores>,
}

impl Drop for Scene {
    fn drop(&mut self) {
        // The command is sent at once; the future would only wait for its end.
        drop(self.server.stop(false));
    }
}

/// What came back.
#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    pub headers: Vec<(String, String)>,
    pub text: String,
}

impl Answer {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| &**value)
    }

    /// The body, which must be an error of this status in the form of RFC 9457.
    pub fn problem(&self, status: u16) -> Value {
        let body = self.json();
        assert_eq!((self.status, &body["status"]), (status, &json!(status)), "{self:?}");
        assert_eq!(self.header("content-type"), Some("application/problem+json"), "{self:?}");
        assert!(body["type"].as_str().is_some_and(|kind| kind.starts_with("urn:judge-relay:")), "{self:?}");
        for field in ["title", "detail"] {
            assert!(body[field].as_str().is_some_and(|text| !text.is_empty()), "{self:?}");
        }
        body
    }

    /// The paths of all problems, in order.
    pub fn paths(&self) -> Vec<String> {
        paths_of(&self.problem(422))
    }
}

pub fn paths_of(problem: &Value) -> Vec<String> {
    let problems = problem["problems"].as_array().unwrap_or_else(|| panic!("no problems in {problem}"));
    problems.iter().map(|problem| problem["path"].as_str().expect("a path").to_owned()).collect()
}

fn pool(url: &str) -> Pool {
    let (connect_limit, statement_limit) = (PATIENCE, PATIENCE);
    Pool::new(url, &PoolOptions { application_name: "test", size: 4, connect_limit, statement_limit }).expect("a pool")
}

impl Scene {
    /// A server over a fresh database with one client each of two tenants.
    pub async fn set() -> Scene {
        Scene::with_registry(Registry::new(|_, _| {})).await
    }

    /// The same, with actors.
    pub async fn with_registry(registry: Registry) -> Scene {
        let stores = SCHEMA.fresh();
        let pool = pool(&stores.database_url);
        for (token, tenant) in [(CLIENT, "judge"), (STRANGER, "other")] {
            token_row(&pool, token, tenant, "client").await.expect("a token");
        }
        Scene::over(pool, PATIENCE, Some(stores), registry)
    }

    /// A server whose PostgreSQL cannot be reached.
    pub async fn without_postgresql() -> Scene {
        // Port 1 is never served.
        let url = "postgres://secret-user:secret-password@127.0.0.1:1/secret-name";
        Scene::over(pool(url), Duration::from_millis(50), None, Registry::new(|_, _| {}))
    }

    fn over(pool: Pool, store_limit: Duration, stores: Option<TestStores>, registry: Registry) -> Scene {
        let wakes = Arc::new(AtomicUsize::new(0));
        let counted = wakes.clone();
        let redis = stores.as_ref().map_or("redis://127.0.0.1:1", |stores| &*stores.redis_url);
        let prefix = stores.as_ref().map_or("none", |stores| &*stores.redis_prefix).to_owned();
        let (connect_limit, response_limit) = (store_limit, store_limit);
        let streams = StreamOptions { prefix, size: 2, connect_limit, response_limit };
        let api = web::Data::new(Api::new(ApiOptions {
            pool: pool.clone(),
            streams: Streams::new(redis, &streams).expect("a pool"),
            registry: registry.clone(),
            admin_token_hashes: vec![hash_of(ADMIN), hash_of(OLD_ADMIN)],
            admin_tenant: "judge".to_owned(),
            has_backlog: Arc::default(),
            wake: Arc::new(move || {
                counted.fetch_add(1, Ordering::SeqCst);
            }),
            health: Default::default(),
            metrics: Arc::new(|| "judge_relay_up 1\n".to_owned()),
            body_limits: BodyLimits { single: 200 * 1024, batch: 300 * 1024 },
            store_limit,
            secure_cookies: false,
            access: Default::default(),
            events: event_options(),
        }));
        let (address, server) = serve(api);
        Scene { pool, registry, wakes, address, server, _stores: stores }
    }

    /// A connection of the test's own.
    pub async fn database(&self) -> tokio_postgres::Client {
        crate::harness::database::connect(self.database_url()).await
    }

    pub fn database_url(&self) -> &str {
        &self._stores.as_ref().expect("stores").database_url
    }

    /// How often the relay was woken.
    pub fn wakes(&self) -> usize {
        self.wakes.load(Ordering::SeqCst)
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    pub async fn get(&self, path: &str, token: &str) -> Answer {
        self.send("GET", path, token, &[], "").await
    }

    pub async fn post(&self, path: &str, token: &str, key: &str, body: &Value) -> Answer {
        self.send("POST", path, token, &[("Idempotency-Key", key)], &body.to_string()).await
    }

    pub async fn submit(&self, key: &str, body: &Value) -> Answer {
        self.post("/v1/submissions", CLIENT, key, body).await
    }

    /// Sends a request; a body is declared as JSON unless `headers` say something else.
    pub async fn send(
        &self,
        method: &str,
        path: &str,
        token: &str,
        headers: &[(&str, &str)],
        body: impl AsRef<[u8]>,
    ) -> Answer {
        let client = awc::Client::builder().timeout(PATIENCE).disable_redirects().finish();
        let mut request = client.request(method.parse().expect("a method"), self.url(path));
        if !token.is_empty() {
            request = request.insert_header(("Authorization", format!("Bearer {token}")));
        }
        let body = body.as_ref().to_vec();
        if !body.is_empty() {
            request = request.insert_header(("Content-Type", "application/json"));
        }
        for header in headers {
            request = request.insert_header(*header);
        }
        let mut response = request.send_body(body).await.expect("an answer");
        let text = |value: &awc::http::header::HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
        let headers = response.headers().iter().map(|(name, value)| (name.to_string(), text(value))).collect();
        let status = response.status().as_u16();
        let body = response.body().limit(16 << 20).await.expect("a body");
        let is_zip = body.starts_with(b"PK\x03\x04");
        let text = if is_zip { hex::encode(body) } else { String::from_utf8(body.to_vec()).expect("UTF-8") };
        Answer { status, headers, text }
    }
}

pub fn event_options() -> judge_relay_api::EventOptions {
    let keys = judge_relay_protocol::callback_url::CallbackKeys::parse(crate::feed::KEYS).unwrap();
    judge_relay_api::EventOptions { config: Default::default(), keys, logged: Arc::default() }
}

pub async fn token_row(pool: &Pool, token: &str, tenant: &str, role: &str) -> StoreResult<()> {
    let row = TokenRow { name: format!("{role} of {tenant}"), tenant: tenant.to_owned(), role: role.parse().unwrap() };
    let settings = Settings { shared_controls: Some(matches!(role, "operator" | "admin")), expires_at: None };
    create(pool, "the test", &row, settings, &hash_of(token)).await.map(drop)
}

/// Serves on a thread of its own until it is stopped.
fn serve(api: web::Data<Api>) -> (SocketAddr, ServerHandle) {
    let (sender, receiver) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        actix_web::rt::System::new().block_on(async move {
            let panels = actix_web::web::Data::new(judge_relay_dashboard::Panels::default());
            let app = move || {
                App::new()
                    .configure(|config| judge_relay_dashboard::configure(config, panels.clone()))
                    .configure(|config| configure(config, api.clone()))
            };
            let server = HttpServer::new(app).workers(1).disable_signals().bind(("127.0.0.1", 0)).expect("a port");
            let address = server.addrs()[0];
            let server = server.run();
            sender.send((address, server.handle())).expect("the test waits");
            server.await.expect("it serves");
        });
    });
    receiver.recv().expect("the server starts")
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
