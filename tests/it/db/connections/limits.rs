//! Few connections: configured, or all that PostgreSQL allows.

use std::time::Duration;

use futures_util::future::join_all;
use judge_relay::app::pools::Shares;
use judge_relay_config::CONNECTIONS_MIN;
use judge_relay_lab::variables::ADMIN_TOKEN;
use judge_relay_store::Pool;
use judge_relay_store::db::connect::Connector;
use judge_relay_store::db::pool::{Part, PartKind, PoolOptions};
use uuid::Uuid;

use super::{judges_one, until};
use crate::harness::app::TestApp;
use crate::harness::database::TestDatabase;
use crate::harness::engine::PATIENCE;
use crate::harness::wait::Wait;

/// A role with a connection limit and the rights of the tables' owner.
struct LimitedRole {
    name: String,
    url: String,
}

impl LimitedRole {
    async fn create(database: &TestDatabase, limit: u32) -> LimitedRole {
        let name = format!("role_{}", Uuid::new_v4().simple());
        let options = format!("login password 'secret' connection limit {limit} in role current_user");
        database.execute(&format!("create role {name} {options}")).await;
        let mut url = url::Url::parse(&database.stores.database_url).unwrap();
        url.set_username(&name).unwrap();
        url.set_password(Some("secret")).unwrap();
        LimitedRole { name, url: url.into() }
    }

    /// Roles belong to the shared server, so they outlive the test's database.
    async fn remove(self, database: &TestDatabase) {
        database.execute(&format!("drop role {}", self.name)).await;
    }
}

#[test]
fn the_shares_add_up_to_the_maximum() {
    for total in CONNECTIONS_MIN..=1_000 {
        let Shares { intake, results, dispatch, reads, relay } = Shares::of(total);
        let shares = [intake, results, dispatch, reads, relay];
        assert!(!shares.contains(&0) && shares.iter().sum::<u32>() + 2 == total, "{total}: {shares:?}");
    }
    assert_eq!(Shares::of(20), Shares { intake: 4, results: 2, dispatch: 3, reads: 4, relay: 5 });
}

/// Every share has one connection here, so a task that waited for a second would never finish.
#[actix::test]
async fn the_smallest_maximum_holds_with_many_threads() {
    let variables = [("JUDGE_RELAY_DATABASE_CONNECTIONS", "7"), ("JUDGE_RELAY_HTTP_WORKERS", "8")];
    let service = TestApp::builder().variables(&variables).log("info").serve().await;
    let submit_and_read = async |number| {
        // On a busy machine the wait for one of so few connections can time out, and a client repeats its request.
        let wait = Wait::new();
        let answer = loop {
            let answer = service.post_submission(&format!("key-{number}"), "// verdict: ac").await;
            if answer.status != 503 {
                break serde_json::from_str::<serde_json::Value>(&answer.text).unwrap();
            }
            wait.pause(answer.text).await;
        };
        service.try_send("GET", answer["status_url"].as_str().unwrap(), ADMIN_TOKEN, &[], "").await
    };
    tokio::time::timeout(PATIENCE, join_all((0..24).map(submit_and_read))).await.unwrap();
    let database = &service.database.client;
    until(database, "select count(verdict) from submissions", "24").await;
    // A list uses only the connection of reads, so that one is open too.
    service.send("GET", "/v1/submissions", ADMIN_TOKEN, &[], "").await;
    let open = "select count(*) from pg_stat_activity where datname = current_database() and application_name like 'judge-relay%'";
    until(database, open, "6").await;
}

#[actix::test]
async fn a_role_with_fewer_connections_than_configured_is_reported_and_works() {
    let database = TestDatabase::fresh().await;
    let role = LimitedRole::create(&database, 8).await;
    let service = TestApp::builder().database(database).database_url(&role.url).log("info").serve().await;
    judges_one(&service, service.database_url()).await;
    service.kill();
    role.remove(&service.database).await;
    let log = service.log();
    assert!(
        log.contains("8 of 8 connections available") && log.contains("lower JUDGE_RELAY_DATABASE_CONNECTIONS"),
        "{log}"
    );
}

#[tokio::test]
async fn background_work_gives_a_connection_up_for_intake_and_does_not_get_it_back() {
    let database = TestDatabase::fresh().await;
    let role = LimitedRole::create(&database, 1).await;
    let connector = Connector::new(&role.url).unwrap();
    let pool = |connect_limit, kind| {
        let options = PoolOptions { application_name: "test", size: 2, connect_limit, statement_limit: PATIENCE };
        Pool::divided(&connector, vec![Part::new(&connector, options, kind)], None)
    };
    let background = pool(PATIENCE, PartKind::Periodic);
    let intake = pool(PATIENCE / 6, PartKind::Reserved);
    assert!(background.answers().await && intake.answers().await);
    let late = pool(Duration::from_millis(500), PartKind::Periodic);
    super::until_contains("too many connections", async || late.get().await.err().expect("none is free").to_string())
        .await;
    role.remove(&database).await;
}
