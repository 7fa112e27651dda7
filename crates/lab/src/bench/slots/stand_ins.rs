//! Servers that respond as go-judge does, but run nothing and keep no files.

use std::net::TcpListener;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use actix_web::http::KeepAlive;
use actix_web::{App, HttpRequest, HttpResponse, HttpServer, web};
use anyhow::Context;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::{Value, json};
use uuid::Uuid;

use super::Layout;

/// Every command prints this. The judger's self-tests expect it too.
pub const OUTPUT: &str = "ok\n";

/// What all stand-ins share.
pub struct Commands {
    time: RangeInclusive<Duration>,
    running: AtomicUsize,
    ended: AtomicUsize,
}

impl Commands {
    pub fn running(&self) -> usize {
        self.running.load(Ordering::Relaxed)
    }

    pub fn ended(&self) -> usize {
        self.ended.load(Ordering::Relaxed)
    }

    async fn run(&self) {
        self.running.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(rand::random_range(self.time.clone())).await;
        self.running.fetch_sub(1, Ordering::Relaxed);
        self.ended.fetch_add(1, Ordering::Relaxed);
    }
}

/// Serves while `measure` runs, which gets the values for the judger's `--sandbox`.
pub async fn serving<T>(
    layout: Layout,
    command_time: RangeInclusive<Duration>,
    measure: impl AsyncFnOnce(&[String], &Commands) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let files = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: files, maximum: files })?;
    let commands = web::Data::new(Commands { time: command_time, running: 0.into(), ended: 0.into() });
    let shared = commands.clone();
    let app = move || App::new().app_data(shared.clone()).default_service(web::to(respond));
    let mut server = HttpServer::new(app).workers(1).disable_signals();
    // By default, actix closes a connection that a busy judger leaves unused for 5 s.
    server = server.client_request_timeout(Duration::ZERO).keep_alive(KeepAlive::Os);
    let mut sandboxes = Vec::new();
    for _ in 0..layout.sandboxes {
        let listener = TcpListener::bind("127.0.0.1:0").context("a stand-in sandbox cannot listen")?;
        sandboxes.push(format!("http://{}={}", listener.local_addr()?, layout.slots_each));
        server = server.listen(listener)?;
    }
    let server = server.run();
    let handle = server.handle();
    let measuring = async {
        let measured = measure(&sandboxes, &commands).await;
        handle.stop(false).await;
        measured
    };
    let (served, measured) = tokio::join!(server, measuring);
    served.context("the stand-in sandboxes have failed")?;
    measured
}

async fn respond(commands: web::Data<Commands>, request: HttpRequest, body: web::Bytes) -> HttpResponse {
    let response = match (request.method().as_str(), request.path()) {
        ("GET", "/config") => json!({"fixSymlinkEscape": true, "runnerConfig": {"cgroupType": 2}}),
        ("GET", path) if path.starts_with("/file/") => return HttpResponse::Ok().body(OUTPUT),
        ("POST", "/file") => json!(Uuid::new_v4().to_string()),
        ("POST", "/run") => {
            let run: Value = serde_json::from_slice(&body).unwrap_or_default();
            let command = &run["cmd"][0];
            if !is_probe(command) {
                commands.run().await;
            }
            json!([result_of(command)])
        }
        _ => json!({}),
    };
    HttpResponse::Ok().json(response)
}

/// The judger runs `true` in a sandbox in which nothing has ended for a while.
fn is_probe(command: &Value) -> bool {
    command["args"].as_array().and_then(|arguments| arguments.last()).is_some_and(|last| last == "true")
}

fn result_of(command: &Value) -> Value {
    let output_name = command["files"][1]["name"].as_str().unwrap_or_default();
    let cached = command["copyOutCached"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let ids: Value = cached.map(|name| (name.trim_end_matches('?'), Uuid::new_v4().to_string())).collect();
    json!({"status": "Accepted", "files": {output_name: OUTPUT}, "fileIds": ids})
}
