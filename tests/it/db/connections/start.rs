//! The start: readiness, waiting, and stores that are not supported.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::variables::ADMIN_TOKEN;

use super::{connect, is_refused, judges_one, on_loopback, until_contains};
use crate::harness::app::{Processes, TestApp};
use crate::harness::command::run_on;
use crate::harness::database::{TestDatabase, rows};
use crate::harness::process::PRODUCTION_TIMEOUTS;

async fn readiness(service: &TestApp<Processes>, status: u16, words: &str) {
    let answer = until_contains(words, async || {
        service
            .try_send("GET", "/readyz", ADMIN_TOKEN, &[], "")
            .await
            .map(|answer| format!("{} {}", answer.status, answer.text))
            .unwrap_or_default()
    });
    assert!(answer.await.starts_with(&status.to_string()));
}

#[actix::test]
async fn the_first_start_on_an_empty_database_logs_no_warning() {
    let postgres = PrivatePostgres::start(&StoreOptions::durable()).unwrap();
    // The default from PostgreSQL 15 on.
    rows(&connect(&postgres.url()).await, "revoke create on schema public from public").await;
    let service = TestApp::builder().database_url(&postgres.url()).serve().await;
    judges_one(&service, &postgres.url()).await;
    assert_eq!(service.log(), "");
}

#[actix::test]
async fn a_process_is_ready_from_the_first_writable_migrated_database_on() {
    let mut postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("fsync", "off")).unwrap();
    postgres.reconfigure(&[("default_transaction_read_only", "on")]).unwrap();
    postgres.stop().unwrap();
    let service = TestApp::builder()
        .database_url(&postgres.url())
        .variable("JUDGE_RELAY_MIGRATE", "false")
        .variable("JUDGE_RELAY_ACCEPT_FSYNC_OFF", "false")
        .log("info")
        .spawn()
        .await;
    let is_healthy = || service.command(&["health"]).output().unwrap().status.success();
    readiness(&service, 503, "PostgreSQL cannot be reached").await;
    postgres.start_again().unwrap();
    readiness(&service, 503, "PostgreSQL is read-only").await;
    postgres.reconfigure(&[]).unwrap();
    readiness(&service, 503, "not migrated; someone with access to it has to run `judge-relay migrate`").await;
    assert!(!is_healthy() && !service.log().contains("ready: "), "{}", service.log());
    assert!(run_on(&postgres.url(), &["migrate"]).status.success());
    readiness(&service, 200, r#""ready":true"#).await;
    judges_one(&service, &postgres.url()).await;
    assert!(is_healthy());
    assert_eq!(service.log().matches("ready: judge-relay ").count(), 1, "{}", service.log());
    let reports_fsync = |line: &str| line.contains(" ERROR ") && line.contains("JUDGE_RELAY_ACCEPT_FSYNC_OFF=true");
    assert!(service.log().lines().any(reports_fsync), "fsync off must be logged as an error: {}", service.log());
    until_contains("postgres_fsync_off", async || service.get("/v1/status", ADMIN_TOKEN).await.text).await;
    postgres.kill().unwrap();
    assert_eq!(service.get("/v1/submissions", ADMIN_TOKEN).await.status, 503);
    assert_eq!(service.get("/readyz", ADMIN_TOKEN).await.status, 200);
}

#[actix::test]
async fn every_line_of_the_log_can_be_json() {
    let variables = [("JUDGE_RELAY_LOG_FORMAT", "json"), ("JUDGE_RELAY_DRILLS", "true"), ("HOSTNAME", "a\"b\\c")];
    let service = TestApp::builder().variables(&variables).log("info").serve().await;
    let crash = async || {
        let (path, json) = ("/v1/admin/actors/PelReaper:crash", [("Content-Type", "application/json")]);
        service.send("POST", path, ADMIN_TOKEN, &json, r#"{"how":"panic"}"#).await.status.to_string()
    };
    until_contains("202", crash).await;
    let log = until_contains("on purpose", async || service.log()).await;
    let whole = &log[..log.rfind('\n').unwrap()];
    let parse = |line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
    let lines: Vec<serde_json::Value> = whole.lines().map(parse).collect();
    let ready = lines.iter().find(|line| line["message"].as_str().unwrap().ends_with(" as a\"b\\c")).unwrap();
    assert!(ready["level"] == "INFO" && ready["module"] == "judge_relay::app", "{ready}");
    ready["time"].as_str().unwrap().parse::<chrono::DateTime<chrono::Utc>>().unwrap();
    is_refused(&[("JUDGE_RELAY_LOG_FORMAT", "xml")], "JUDGE_RELAY_LOG_FORMAT must be text or json").await;
}

#[actix::test]
async fn a_stop_before_the_stores_were_reached_waits_for_nothing() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap();
    let (database, redis) = (format!("postgres://u@{address}/d?connect_timeout=600"), format!("redis://{address}"));
    let service = TestApp::builder()
        .variables(&[("DATABASE_URL", &database), ("REDIS_URL", &redis), PRODUCTION_TIMEOUTS])
        .log("info")
        .spawn()
        .await;
    readiness(&service, 503, "has not been reached").await;
    service.terminate();
    assert!(service.ended().await.success() && !service.log().contains("draining"), "{}", service.log());
}

#[test]
fn migrate_waits_for_postgresql_but_not_for_a_wrong_login() {
    let mut postgres = PrivatePostgres::start(&StoreOptions::disposable()).unwrap();
    let wrong = run_on(&postgres.url().replace("postgres@", "stranger@"), &["migrate"]);
    assert!(wrong.status.code() == Some(1) && !String::from_utf8_lossy(&wrong.stderr).contains("waiting"), "{wrong:?}");
    postgres.stop().unwrap();
    assert_eq!(run_on(&postgres.url(), &["migrate", "--wait", "0"]).status.code(), Some(1));
    let mut command = Command::new(env!("CARGO_BIN_EXE_judge-relay"));
    command.arg("migrate").env_clear().env("DATABASE_URL", postgres.url());
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut log = BufReader::new(child.stderr.take().unwrap()).lines();
    let first = log.next().unwrap().unwrap();
    postgres.start_again().unwrap();
    assert!(child.wait().unwrap().success() && first.contains("waiting for PostgreSQL"), "{first}");
}

#[actix::test]
async fn another_encoding_and_a_redis_cluster_are_refused() {
    let database = TestDatabase::fresh().await;
    let name = database.row("select current_database() || '_ascii'").await;
    database.execute(&format!("create database {name} template template0 encoding 'SQL_ASCII' locale 'C'")).await;
    let mut url = url::Url::parse(&database.stores.database_url).unwrap();
    url.set_path(&name);
    is_refused(&[("DATABASE_URL", url.as_str())], "SQL_ASCII, but UTF-8 is required").await;
    database.execute(&format!("drop database {name} with (force)")).await;

    let options =
        on_loopback().setting("cluster-enabled", "yes").setting("cluster-port", &free_port().unwrap().to_string());
    let node = PrivateRedis::start(&options).unwrap();
    node.tell("CLUSTER ADDSLOTSRANGE 0 5000").unwrap();
    is_refused(&[("REDIS_URL", &node.url())], "Redis Cluster, which is not supported").await;
}

#[actix::test]
async fn postgresql_13_is_refused() {
    let database = TestDatabase::fresh().await;
    let pretend = "create function public.current_setting(text) returns text language sql
                       return case $1 when 'server_version_num' then '130016' else pg_catalog.current_setting($1) end;
                   do $$ begin execute format('alter database %I set search_path = public, pg_catalog', current_database()); end $$";
    database.execute(pretend).await;
    is_refused(&[("DATABASE_URL", &database.stores.database_url)], "PostgreSQL 13; upgrade it to 14").await;
}
