//! What an overloaded replica answers and reports, on a real process.

use std::cell::Cell;
use std::time::Instant;

use futures_util::future::join_all;
use judge_relay_base::socket_group::BURST_MAX;
use judge_relay_lab::ports::free_port;
use judge_relay_lab::variables::ADMIN_TOKEN;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::{Value, json};

use crate::harness::app::{Processes, TestApp};
use crate::harness::database::until;
use crate::harness::process::PRODUCTION_TIMEOUTS;
use crate::harness::socket::Socket;
use crate::harness::wait::until_contains;
use crate::harness::wait::until_ok;
use crate::http::with;

const SLOW_INSERTS: &str = "
    create function slow() returns trigger language plpgsql as 'begin perform pg_sleep(0.02); return new; end';
    create trigger slow before insert on submissions for each row execute function slow();
    update lanes set paused = true";

async fn until_notice(service: &TestApp<Processes>, code: &str) -> Value {
    let find = async || {
        let status = service.get("/v1/status", ADMIN_TOKEN).await.json();
        let mut notices = status["problems"].as_array().into_iter().flatten();
        notices.find(|notice| notice["code"] == code).unwrap_or(&Value::Null).to_string()
    };
    serde_json::from_str(&until_contains(code, find).await).unwrap()
}

async fn until_metric(service: &TestApp<Processes>, text: &str) {
    until_contains(text, async || service.get("/metrics", ADMIN_TOKEN).await.text).await;
}

fn get(path: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: test\r\nAuthorization: Bearer {ADMIN_TOKEN}\r\n\r\n")
}

#[actix::test]
async fn refused_submissions_are_reported_in_sum() {
    let variables = [
        ("JUDGE_RELAY_DATABASE_CONNECTIONS", "7"),
        // All 300 clients connect before the first sends its token, which can take seconds on a busy machine.
        ("JUDGE_RELAY_ANONYMOUS_CONNECTIONS", "1000"),
        ("JUDGE_RELAY_ANONYMOUS_TIMEOUT_MS", "600000"),
        PRODUCTION_TIMEOUTS,
    ];
    let service = TestApp::builder().variables(&variables).log("warn").serve().await;
    service.database.execute(SLOW_INSERTS).await;
    let began = Instant::now();
    let keys = Cell::new(0);
    let refused = Cell::new(0);
    let submit = async |_| {
        while refused.get() < 300 {
            let answer = service.post_submission(&keys.replace(keys.get() + 1).to_string(), "").await;
            if answer.text.contains("This replica is overloaded") {
                assert_eq!((answer.status, answer.header("retry-after")), (503, Some("2")));
                refused.set(refused.get() + 1);
            }
            assert!(keys.get() < 6_000, "only {} were refused for the overload", refused.get());
        }
    };
    let (_, notice) = tokio::join!(join_all((0..300).map(submit)), until_notice(&service, "overloaded"));
    assert!(notice["urgent"] == true && notice["text"].as_str().unwrap().starts_with("Submissions are being rejected"));
    let counted = format!("http_refused_total{{cause=\"overloaded\",request=\"submission\"}} {}\n", refused.get());
    until_metric(&service, &counted).await;
    let log = until_contains("(overloaded: ", async || service.log()).await;
    // Other causes and other requests have lines of their own.
    let lines = log.lines().filter(|line| line.contains("(overloaded: ") && !line.contains("other than submissions"));
    let lines_max = began.elapsed().as_secs() / 10 + 1;
    assert!(lines.count() as u64 <= lines_max, "{log}");
}

#[actix::test]
async fn a_batch_that_takes_too_long_is_told_to_be_smaller() {
    // With the timeouts of production, a busy machine could also fail the reads that come before the batch.
    let service = TestApp::builder().serve().await;
    service.database.execute(&SLOW_INSERTS.replace("pg_sleep(0.02)", "pg_sleep(0.2)")).await;
    let items: Vec<Value> = (0..200).map(|key| with("/idempotency_key", json!(key.to_string()))).collect();
    let answer = service.act(ADMIN_TOKEN, "/v1/submissions:batch", &json!({ "items": items })).await;
    assert!(answer.problem(503)["detail"].as_str().unwrap().contains("in smaller batches"), "{answer:?}");
    assert_eq!(service.database.row("select count(*) from submissions").await, "0");
    until_metric(&service, "actor_pass_errors_total{actor=\"Intake\"} 1\n").await;
    until_metric(&service, "actor_pass_seconds_count{actor=\"Heartbeat\"}").await;
    until_metric(&service, "actor_last_pass_seconds{actor=\"Heartbeat\"}").await;
}

#[actix::test]
async fn only_the_port_for_probes_serves_metrics_without_a_token() {
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    let service = TestApp::builder().variable("JUDGE_RELAY_PROBE_LISTEN", &address).serve().await;
    for (path, status) in [("healthz", 200), ("readyz", 200), ("metrics", 200), ("v1/status", 404)] {
        assert_eq!(service.get(&format!("http://{address}/{path}"), "").await.status, status, "{path}");
    }
    assert!(service.get(&format!("http://{address}/metrics"), "").await.text.contains("judge_relay_actor_up"));
    service.get("/metrics", "").await.problem(401);
}

#[actix::test]
async fn the_port_for_probes_serves_metrics_while_postgresql_is_down() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let database = format!("postgres://u@{}/d", silent.local_addr().unwrap());
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    let variables = [("DATABASE_URL", &*database), ("JUDGE_RELAY_PROBE_LISTEN", &*address)];
    let service = TestApp::builder().variables(&variables).spawn().await;
    let url = format!("http://{address}/metrics");
    let answer = until_ok(async || service.try_send("GET", &url, "", &[], "").await).await;
    assert!(answer.status == 200 && answer.text.contains("judge_relay_"), "{answer:?}");
}

/// Each sends the headers of a request, but never its body.
async fn stalled_clients(base: &str, path: &str, count: usize) -> Vec<Socket> {
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }).unwrap();
    let headers = format!("POST {path} HTTP/1.1\r\nhost: x\r\ncontent-length: 1\r\n\r\n");
    let mut clients = Vec::new();
    for _ in 0..count {
        clients.push(Socket::open(base, &headers).await);
    }
    clients
}

/// Of 1,024 files, anonymous connections get two groups of 128.
#[actix::test]
async fn silent_clients_give_way_to_probes() {
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    let service = TestApp::builder().open_files(1_024).variable("JUDGE_RELAY_PROBE_LISTEN", &address).serve().await;
    let mut silent = Vec::new();
    for _ in 0..300 {
        silent.push(Socket::open(&address, "").await);
    }
    assert_eq!(service.get(&format!("http://{address}/healthz"), ADMIN_TOKEN).await.status, 200);
    assert_eq!(silent[0].until_closed().await, "", "it is closed before its timeout would send 408");
}

#[actix::test]
async fn stalled_clients_give_way_at_the_judger() {
    let mut service = TestApp::builder().judger("plaintext").serve().await;
    let base = service.judger().base_url().replace("/c/v1", "");
    let mut stalled = stalled_clients(&base, "/c/v1/judges", BURST_MAX + 1).await;
    stalled[0].until_closed().await;
    assert_eq!(service.get(&format!("{base}/healthz"), ADMIN_TOKEN).await.status, 200);
}

/// Opens waits of a tenant until this many are open in all.
async fn open_waits(service: &TestApp<Processes>, tenant: &str, waits: &mut Vec<Socket>, count: usize) {
    let wait = get(&format!("/v1/events?wait=60&tenant={tenant}"));
    while waits.len() < count {
        // Fewer than the new connections that a replica takes at once.
        for _ in 0..(count - waits.len()).min(50) {
            waits.push(Socket::open(&service.base, &wait).await);
        }
        until_metric(service, &format!("http_waits_open {}\n", waits.len())).await;
    }
}

/// Of 1,024 files, clients get 384 connections, and 336 of them may wait. Files are short beyond 512.
#[actix::test]
async fn clients_cannot_use_up_the_open_files() {
    let service = TestApp::builder().open_files(1_024).log("warn").serve().await;
    assert!(service.log().contains("has room for only 336 of the 10000 waits"), "{}", service.log());
    let mut idle = Vec::new();
    loop {
        let mut socket = Socket::open(&service.base, &get("/v1/submissions/none")).await;
        if socket.head().await.contains("connection: close") {
            break;
        }
        idle.push(socket);
        assert!(idle.len() <= 384);
    }
    assert!(idle.len() > 370, "{}", idle.len());
    idle.truncate(300);

    let mut waits = Vec::new();
    open_waits(&service, "a", &mut waits, 168).await;
    let beyond = service.get("/v1/events?wait=60&tenant=a", ADMIN_TOKEN).await;
    assert_eq!(beyond.problem(503)["type"], "urn:judge-relay:too-many-waits");
    // Each of two tenants stays within its share.
    for (tenant, count) in [("b", 208), ("c", 248)] {
        open_waits(&service, tenant, &mut waits, count).await;
    }

    assert_eq!(service.get("/v1/submissions/none", ADMIN_TOKEN).await.problem(503)["type"], "urn:judge-relay:busy");
    assert_eq!(service.get("/v1/submissions/none?tenant=d", ADMIN_TOKEN).await.status, 404);
    assert_eq!(service.get("/readyz", ADMIN_TOKEN).await.status, 200);
    service.submit("beside-the-readers", "// verdict: ac").await;
    until(&service.database.client, "select state from submissions", "judged").await;
    let notice = until_notice(&service, "reads_overloaded").await;
    assert!(notice["urgent"] == false && notice["detail"].as_str().unwrap().contains("open files"), "{notice}");
}
