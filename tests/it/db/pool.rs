//! Pools: which connections are handed out.

use std::assert_matches;
use std::time::Duration;

use diesel_async::RunQueryDsl;
use judge_relay_store::db::pool::PoolOptions;
use judge_relay_store::db::sql::sql;
use judge_relay_store::delivery::instances::heartbeat;
use judge_relay_store::{Pool, StoreError};
use uuid::Uuid;

use crate::harness::database::{TestDatabase, pool};
use crate::harness::sweep::polled;

#[tokio::test]
async fn a_connection_whose_server_takes_no_writes_any_more_is_thrown_away() {
    let database = TestDatabase::fresh().await;
    let own = "do $$ begin execute format('alter database %I {}', current_database()); end $$";
    let alter = async |what: &str| database.execute(&own.replace("{}", what)).await;
    alter("set default_transaction_read_only = on").await;
    // A single connection, as after a failover: open, answering, and good for nothing.
    let pool = pool(&database.stores.database_url, 1);
    let refused = heartbeat(&pool, Uuid::new_v4(), "test").await;
    assert_matches!(&refused, Err(StoreError::Temporary { sqlstate, .. }) if sqlstate == "25006");
    assert!(pool.answers().await, "where nothing else is to be had, reading goes on");
    alter("reset default_transaction_read_only").await;
    // The connection that was made meanwhile is found out by its own first write.
    drop(heartbeat(&pool, Uuid::new_v4(), "test").await);
    heartbeat(&pool, Uuid::new_v4(), "test").await.unwrap();
}

#[tokio::test]
async fn a_pool_that_cannot_connect_says_why() {
    let database = TestDatabase::fresh().await;
    let wrong = database.stores.database_url.replace("postgres://postgres@", "postgres://nobody-of-this-name@");
    assert_ne!(wrong, database.stores.database_url);
    let options = PoolOptions {
        application_name: "judge-relay tests",
        size: 1,
        connect_limit: Duration::from_secs(1),
        statement_limit: Duration::from_secs(1),
    };
    let error = Pool::new(&wrong, &options).unwrap().get().await.err().expect("no such user").to_string();
    assert!(error.contains("nobody-of-this-name"), "{error}");
}

#[tokio::test]
async fn the_isolation_that_claims_rest_on_is_set_whatever_the_database_prefers() {
    let database = TestDatabase::fresh().await;
    let set = "do $$ begin
                   execute format('alter database %I set default_transaction_isolation = serializable', current_database());
                   execute format('alter database %I set timezone = ''Pacific/Kiritimati''', current_database());
               end $$";
    database.execute(set).await;
    let fresh = pool(&database.stores.database_url, 2);
    let shown = async |name: &'static str| -> String {
        let setting = sql!("select current_setting({name})", name);
        let mut connection = fresh.get().await.unwrap();
        setting.get_result(&mut connection).await.unwrap()
    };
    assert_eq!(shown("transaction_isolation").await, "read committed");
    assert_eq!(shown("TimeZone").await, "UTC");
    assert_eq!(shown("statement_timeout").await, "30s");
    assert_eq!(shown("idle_in_transaction_session_timeout").await, "10s");
}

#[tokio::test]
async fn waits_for_a_connection_that_were_given_up_cost_the_pool_none() {
    let database = TestDatabase::fresh().await;
    let small = pool(&database.stores.database_url, 2);
    let held = (small.get().await.unwrap(), small.get().await.unwrap());
    for _ in 0..500 {
        // Its place in the queue is taken at the first poll.
        assert!(polled(small.get(), 1).await.is_none(), "there is none to be had");
    }
    drop(held);
    for _ in 0..3 {
        let (one, two) = tokio::join!(small.get(), small.get());
        assert!(one.is_ok() && two.is_ok(), "{:?} {:?}", one.err(), two.err());
    }
    assert_eq!(small.usage().0, 2);
}
