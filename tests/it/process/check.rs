//! `judge-relay check`: each failure names its fix, and the fix works.

use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{Listen, PrivatePostgres, PrivateRedis, StoreOptions};
use serde_json::Value;

use crate::harness::app::TestApp;
use crate::harness::command::run_on;
use crate::harness::database::{TestDatabase, connect, rows, until};

/// The results with these changes of the service's environment, as `outcome check: message`.
fn check<Actors>(service: &TestApp<Actors>, changes: &[(&str, &str)]) -> Vec<String> {
    let output = service.command(&["check", "--json"]).envs(changes.iter().copied()).output().unwrap();
    let result: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    assert!(!result.to_string().contains("s3cret"), "{result}");
    let line = |one: &Value| {
        let [outcome, check, message] = ["outcome", "check", "message"].map(|field| one[field].as_str().unwrap());
        format!("{outcome} {check}: {message}")
    };
    let lines: Vec<String> = result["checks"].as_array().unwrap().iter().map(line).collect();
    let is_ok = failures(&lines).is_empty();
    assert_eq!((output.status.code(), &result["ok"]), (Some(if is_ok { 0 } else { 64 }), &Value::Bool(is_ok)));
    lines
}

fn failures(lines: &[String]) -> Vec<&str> {
    lines.iter().filter_map(|line| line.strip_prefix("failed ")).collect()
}

/// The only failure, which has this name and these words.
fn fails<Actors>(service: &TestApp<Actors>, changes: &[(&str, &str)], name: &str, words: &str) -> String {
    let lines = check(service, changes);
    let [failure] = failures(&lines)[..] else { panic!("{changes:?}: {lines:#?}") };
    assert!(failure.starts_with(name) && failure.contains(words), "{changes:?}: {failure}");
    failure.to_owned()
}

#[actix::test]
async fn a_working_configuration_passes_and_each_wrong_value_is_named() {
    let service = TestApp::builder().serve().await;
    let directory = tempfile::tempdir().unwrap();
    let archive = ("JUDGE_RELAY_ARCHIVE_DIRECTORY", directory.path().to_str().unwrap());
    let lines = check(&service, &[archive, ("JUDGE_RELAY_BACH", "1")]);
    for name in ["variables", "archive", "redis", "postgresql", "tables", "controller", "callbacks"] {
        assert!(lines.iter().any(|line| line.starts_with(&format!("ok {name}:"))), "{name}: {lines:#?}");
    }
    assert!(lines[0].starts_with("warning variables") && lines[0].contains("JUDGE_RELAY_BATCH"), "{lines:#?}");
    assert_eq!(directory.path().read_dir().unwrap().count(), 0);

    let closed = format!("127.0.0.1:{}", free_port().unwrap());
    let missing = directory.path().join("missing");
    for (change, name, words) in [
        (("JUDGE_RELAY_BATCH", "0"), "variables", "from 1 to 500"),
        (("JUDGE_RELAY_LISTEN", "8080"), "variables", "must be host:port"),
        (("JUDGE_RELAY_ARCHIVE_DIRECTORY", missing.to_str().unwrap()), "archive", "fsGroup"),
        (("DATABASE_URL", &*format!("postgres://u:s3cret@{closed}/d")), "postgresql", "host and port in DATABASE_URL"),
        (("HENG_BASE_URL", &*format!("http://{closed}/c/v1")), "controller", "HENG_BASE_URL"),
        (("HENG_SK", "s3cret"), "controller", "HENG_SK"),
    ] {
        fails(&service, &[change], name, words);
    }
    fails(&service, &[("HENG_OBSERVER_AK", "nobody"), ("HENG_OBSERVER_SK", "s3cret")], "observer", "HENG_OBSERVER_AK");

    let (base, keys) = (format!("http://{closed}"), format!("new:{}", "s3cret".repeat(6)));
    fails(&service, &[("BASE_URL", &base), ("JUDGE_RELAY_CALLBACK_KEYS", &keys)], "tables", "may be a copy");
    // One known mark would make the other known, if the check stored anything.
    assert_eq!(failures(&check(&service, &[("BASE_URL", &base)])), [""; 0]);
    fails(&service, &[("BASE_URL", &base), ("JUDGE_RELAY_CALLBACK_KEYS", &keys)], "tables", "may be a copy");
    assert_eq!(service.fake().with_journal(|journal| journal.jobs().count()), 0);
}

#[actix::test]
async fn an_emptied_table_is_named() {
    let service = TestApp::builder().without_actors().await;
    let database = TestDatabase::fresh().await;
    for table in ["event_log_start", "__diesel_schema_migrations"] {
        database.execute(&format!("truncate {table}")).await;
        let failure = fails(&service, &[("DATABASE_URL", &database.stores.database_url)], "tables", table);
        assert!(failure.contains("truncated") && failure.contains("backup"), "{failure}");
    }
}

#[actix::test]
async fn a_judge_that_responds_without_tls_is_not_called_unreachable() {
    let service = TestApp::builder().serve().await;
    let url = service.fake().base_url().replace("http:", "https:");
    let failure = fails(&service, &[("HENG_BASE_URL", &url)], "controller", "doesn't use TLS on this port");
    assert!(!failure.contains("can be reached"), "{failure}");
}

#[actix::test]
async fn a_role_that_cannot_migrate_gets_a_command_that_helps() {
    let service = TestApp::builder().without_actors().await;
    let postgres = PrivatePostgres::start(&StoreOptions::disposable()).unwrap();
    let owner = connect(&postgres.url()).await;
    rows(&owner, "create role relay login; revoke all on schema public from public").await;
    let url = postgres.url().replace("postgres@", "relay@");
    let changes = [("DATABASE_URL", &*url)];
    fails(&service, &changes, "tables", "CREATE SCHEMA relay AUTHORIZATION relay;");

    rows(&owner, "grant usage on schema public to public").await;
    let failure = fails(&service, &changes, "tables", "may not create tables in the schema public");
    let fix = failure.split_once("run: ").unwrap().1;
    let refused = run_on(&url, &["migrate"]);
    assert!(refused.status.code() == Some(1) && String::from_utf8_lossy(&refused.stderr).contains(fix), "{refused:?}");
    rows(&owner, fix).await;
    assert_eq!(failures(&check(&service, &changes)), [""; 0]);
    fails(&service, &[changes[0], ("JUDGE_RELAY_MIGRATE", "false")], "tables", "judge-relay migrate");
    assert_eq!(rows(&owner, "select count(*) from pg_tables where schemaname = 'public'").await, ["0"]);
    assert!(run_on(&url, &["migrate"]).status.success());
}

#[actix::test]
#[ignore = "slow"]
async fn a_redis_that_is_unreachable_restricted_or_in_use_fails() {
    let service = TestApp::builder().serve().await;
    fails(
        &service,
        &[("REDIS_URL", &format!("redis://:s3cret@127.0.0.1:{}", free_port().unwrap()))],
        "redis",
        "REDIS_URL",
    );
    let options =
        StoreOptions::disposable().listen(Listen::Loopback).setting("user", "relay on >s3cret ~other:* +@all");
    let redis = PrivateRedis::start(&options).unwrap();
    let port = url::Url::parse(&redis.url()).unwrap().port().unwrap();
    fails(&service, &[("REDIS_URL", &format!("redis://relay:s3cret@127.0.0.1:{port}"))], "redis", "ACL");

    until(&service.database.client, "select max(number) > 2 from watermarks", "t").await;
    let (migrated, empty) = (TestDatabase::fresh().await, PrivatePostgres::start(&StoreOptions::disposable()).unwrap());
    for url in [&migrated.stores.database_url, &empty.url()] {
        fails(&service, &[("DATABASE_URL", url)], "tables", "in use with another database");
    }
}
