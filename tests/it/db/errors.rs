//! PostgreSQL's errors reach the service with their code, and the code decides their class.

use diesel::result::Error;
use diesel_async::SimpleAsyncConnection;
use judge_relay_protocol::health::HealthCause;
use judge_relay_store::StoreError;

use crate::harness::database::TestDatabase;

#[tokio::test]
async fn the_code_decides_the_class_whatever_the_message_says() {
    let database = TestDatabase::fresh().await;
    database.execute("create table t (v text primary key); create table locked ()").await;
    database.execute("begin; lock locked").await;
    let raise = |code: &str| format!("do $$ begin raise '磁盘 (SQLSTATE 22000)' using errcode = '{code}'; end $$");
    for (sql, expected) in [
        ("select 1 / 0", "data"),
        ("insert into t values (null)", "data"),
        ("insert into t select string_agg(md5(n::text), '') from generate_series(1, 200) n", "data"),
        ("select repeat('x', 100000)::int", "data"),
        (&raise("P0001"), "data"),
        ("set local lock_timeout = 1; select from locked", "55P03 of some rows"),
        (&raise("54000"), "54000 of some rows"),
        (&raise("XX001"), "XX001 of some rows"),
        (&raise("53100"), "53100 outage"),
        ("select from missing", "42P01 outage"),
        (&raise("08006"), "not reached"),
    ] {
        let error = StoreError::from(database.pool.get().await.unwrap().batch_execute(sql).await.unwrap_err());
        let class = match &error {
            StoreError::Refused(_) => "data".to_owned(),
            StoreError::Unavailable { .. } => "not reached".to_owned(),
            StoreError::Temporary { sqlstate, .. } if error.is_outage() => format!("{sqlstate} outage"),
            StoreError::Temporary { sqlstate, .. } => format!("{sqlstate} of some rows"),
        };
        assert_eq!(class, expected, "{sql}: {error}");
    }
}

#[test]
fn an_unknown_error_is_retried_and_is_no_outage_of_the_network() {
    for error in [Error::NotFound, Error::AlreadyInTransaction] {
        let error = StoreError::from(error);
        assert!(error.is_outage(), "{error} must park nothing");
        assert_eq!(error.cause(), HealthCause::PostgresError);
        assert!(error.to_string().starts_with("PostgreSQL error: "), "{error}");
    }
}
