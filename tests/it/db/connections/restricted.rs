//! Servers that forbid commands or hide catalogues.

use std::collections::BTreeSet;

use judge_relay_lab::ports::free_port;
use judge_relay_lab::stores::{PrivatePostgres, PrivateRedis, StoreOptions};
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_store::db::connect::{ConnectCause, Connector};
use serde_json::Value;

use super::{connect, judges_one, on_loopback, port_of, redis_answers, streams, until_contains};
use crate::harness::app::{Processes, TestApp};
use crate::harness::command::run_on;
use crate::harness::database::{TestDatabase, rows, until};
use crate::harness::stores::documented_acl;

async fn judges_before_and_after_a_flush(server: &PrivateRedis, url: &str) -> TestApp<Processes> {
    let service = TestApp::builder().redis_url(url).variable("JUDGE_RELAY_REDIS_PREFIX", "{judge-relay}").serve().await;
    judges_one(&service, service.database_url()).await;
    server.tell("FLUSHALL").unwrap();
    service.submit("two", "// verdict: ac").await;
    let judged = "select count(*) from submissions where verdict = 'accepted'";
    until(&connect(service.database_url()).await, judged, "2").await;
    service
}

#[actix::test]
async fn the_documented_acl_is_enough_behind_sentinel() {
    let server = PrivateRedis::start(&on_loopback().setting("user", documented_acl())).unwrap();
    let sentinel = server.start_sentinel("main").unwrap();
    let address = url::Url::parse(&sentinel.url()).unwrap();
    let (port, password) = (address.port().unwrap(), address.password().unwrap());
    let url = format!("redis+sentinel://relay:secret@127.0.0.1:{port}/main/1?sentinel_password={password}");
    let service = judges_before_and_after_a_flush(&server, &url).await;
    assert_eq!(service.get("/v1/status", ADMIN_TOKEN).await.status, 200);
    // The client library announces its name, and ignores a refusal.
    let refused = server.tell("ACL LOG 100").unwrap();
    assert_eq!(refused.matches("object").count(), refused.matches("client|setinfo").count(), "{refused}");
}

#[test]
fn the_documented_acl_has_the_commands_of_all_scripts() {
    let calls = include_str!("../../../../crates/stream/src/scripts.rs").split("call('").skip(1);
    let commands: BTreeSet<String> = calls.map(|call| call.split('\'').next().unwrap().to_lowercase()).collect();
    assert!(commands.len() > 10);
    for command in commands {
        assert!(documented_acl().split(' ').any(|rule| rule == format!("+{command}")), "{command}");
    }
}

#[actix::test]
async fn judging_needs_neither_info_nor_config() {
    let acl = documented_acl().replace(" +info", "");
    let server = PrivateRedis::start(&on_loopback().setting("user", &acl)).unwrap();
    let url = format!("redis://relay:secret@127.0.0.1:{}/0", port_of(&server.url()));
    let service = judges_before_and_after_a_flush(&server, &url).await;
    assert!(!service.log().contains("unavailable: NoPerm") && !service.log().contains("'info'"), "{}", service.log());
}

#[tokio::test]
async fn the_eviction_policy_is_found_with_either_info_or_config() {
    let options = on_loopback().setting("maxmemory-policy", "volatile-lru");
    let without_config = PrivateRedis::start(&options.clone().setting("rename-command", "CONFIG \"\"")).unwrap();
    let without_info = PrivateRedis::start(&options.setting("user", "relay on >secret ~* +@all -info")).unwrap();
    let limited = format!("redis://relay:secret@127.0.0.1:{}/0", port_of(&without_info.url()));
    for url in [without_config.url(), limited] {
        redis_answers(&url, "Ok(").await;
        let streams = streams(&url);
        until_contains("volatile-lru", async || format!("{:?}", streams.eviction_policy().await)).await;
    }
}

#[tokio::test]
async fn a_url_with_resp3_needs_no_hello_and_never_shows_the_password() {
    let options = on_loopback().setting("user", "relay on >hunter2 ~* +@all").setting("rename-command", "HELLO \"\"");
    let redis = PrivateRedis::start(&options).unwrap();
    for (password, expected) in [("hunter2", "Ok("), ("hunter3", "wrong user or password")] {
        let url = format!("redis://relay:{password}@127.0.0.1:{}/0?protocol=resp3", port_of(&redis.url()));
        let answer = redis_answers(&url, expected).await;
        assert!(!answer.contains("hunter"), "{answer}");
    }
}

#[actix::test]
async fn hidden_catalogues_cost_only_their_figures() {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("fsync", "off")).unwrap();
    let (admin, url) = (connect(&postgres.url()).await, postgres.url().replace("postgres@", "relay@"));
    rows(
        &admin,
        "create role relay login; alter schema public owner to relay; revoke create on schema public from public",
    )
    .await;
    let hide = "revoke select on pg_stat_activity, pg_stat_user_tables, pg_replication_slots, pg_prepared_xacts, pg_settings from public";
    rows(&admin, hide).await;
    let migrated = run_on(&url, &["migrate"]);
    assert!(migrated.status.success(), "{migrated:?}");
    let hide = "revoke select on pg_roles, pg_database, pg_depend, pg_proc from public;
                revoke execute on function pg_control_system, pg_total_relation_size from public";
    rows(&admin, hide).await;

    let variables = [
        ("DATABASE_URL", &*url),
        ("JUDGE_RELAY_ACCEPT_FSYNC_OFF", "true"),
        ("JUDGE_RELAY_DATABASE_DISK_BYTES", "1000000000000"),
    ];
    let service = TestApp::builder().variables(&variables).serve().await;
    judges_one(&service, &postgres.url()).await;
    for figure in ["judge_relay_table_live_rows{", "judge_relay_collector_up 1"] {
        until_contains(figure, async || service.get("/metrics", ADMIN_TOKEN).await.text).await;
    }
    let status: Value = serde_json::from_str(&service.get("/v1/status", ADMIN_TOKEN).await.text).unwrap();
    assert_eq!(status["problems"], serde_json::json!([]), "{status}");
    judge_relay_store::reports::statistics::count(&crate::harness::database::pool(&url, 1)).await.unwrap();
    assert!(!service.log().contains("42501") && !service.log().contains("fsync"), "{}", service.log());
}

#[tokio::test]
async fn an_acl_hides_no_cluster() {
    let bus_port = free_port().unwrap().to_string();
    let options = on_loopback().setting("cluster-enabled", "yes").setting("cluster-port", &bus_port);
    let node = PrivateRedis::start(&options.setting("user", documented_acl())).unwrap();
    let streams = streams(&format!("redis://relay:secret@127.0.0.1:{}/0", port_of(&node.url())));
    for (command, expected) in [
        ("CLUSTER ADDSLOTSRANGE 0 5000", "SeveralNodes"),
        ("CLUSTER ADDSLOTSRANGE 5001 16383", "Alone"),
        ("ACL SETUSER relay -cluster", "Hidden"),
    ] {
        node.tell(command).unwrap();
        until_contains(expected, async || format!("{:?}", streams.clustering().await)).await;
    }
}

#[tokio::test]
async fn the_client_limit_of_redis_is_named() {
    let server = PrivateRedis::start(&on_loopback()).unwrap();
    let _other_client = std::net::TcpStream::connect(("127.0.0.1", port_of(&server.url()))).unwrap();
    server.tell("CONFIG SET maxclients 1").unwrap();
    redis_answers(&server.url(), "it has reached maxclients").await;
}

#[tokio::test]
async fn a_refused_option_is_no_outage() {
    let database = TestDatabase::fresh().await;
    let url = format!("{}?options=-cfsync=off", database.stores.database_url);
    let error = Connector::new(&url).unwrap().single().await.err().unwrap();
    assert_eq!(error.cause, ConnectCause::Rejected, "{error}");
}
