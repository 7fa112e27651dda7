//! The connections that a replica keeps open without work.

use diesel_async::{RunQueryDsl, SimpleAsyncConnection};
use judge_relay_lab::stores::PrivatePostgres;
use judge_relay_store::Pool;
use judge_relay_store::db::connect::Connector;
use judge_relay_store::db::pool::{Part, PartKind, PoolOptions};
use judge_relay_store::db::sql::sql;
use rustix::process::{Pid, Signal, kill_process};

use super::{connect, on_loopback, port_of, until, until_contains};
use crate::harness::app::TestApp;
use crate::harness::command::run_on;
use crate::harness::database::{TestDatabase, rows};
use crate::harness::engine::PATIENCE;

fn pool(connector: &Connector, application_name: &'static str, kind: PartKind) -> Pool {
    let options = PoolOptions { application_name, size: 3, connect_limit: PATIENCE, statement_limit: PATIENCE };
    Pool::divided(connector, vec![Part::new(connector, options, kind)], None)
}

async fn begin_smart_shutdown(postgres: &PrivatePostgres) {
    let server = Pid::from_raw(postgres.process_id().unwrap().cast_signed()).unwrap();
    kill_process(server, Signal::TERM).unwrap();
    let connector = Connector::new(&postgres.url()).unwrap();
    until_contains("shutting down", async || format!("{:?}", connector.single().await.err())).await;
}

#[tokio::test]
async fn only_surplus_connections_close() {
    let database = TestDatabase::fresh().await;
    let intake = pool(&Connector::new(&database.stores.database_url).unwrap(), "kept", PartKind::Reserved);
    let open = "from pg_stat_activity where datname = current_database() and application_name = 'kept'";
    let mut upkeep = tokio::task::JoinSet::new();
    upkeep.spawn(intake.clone().maintain());
    until(&database.client, &format!("select count(*) {open}"), "1").await;
    let first = intake.get().await.unwrap();
    let kept = database.row(&format!("select pid {open}")).await;
    drop(tokio::try_join!(intake.get(), intake.get()).unwrap());
    drop(first);
    until(&database.client, &format!("select string_agg(pid::text, ' ') {open}"), &kept).await;

    database.execute(&format!("select pg_terminate_backend({kept})")).await;
    until(&database.client, &format!("select count(*) {open} and pid <> {kept}"), "1").await;
}

#[tokio::test]
async fn intake_connects_first() {
    let database = TestDatabase::fresh().await;
    let connector = Connector::new(&database.stores.database_url).unwrap();
    connector.hold_pools(Some(judge_relay_store::StoreError::unreachable("starting")));
    let mut upkeep = tokio::task::JoinSet::new();
    upkeep.spawn(pool(&connector, "part of intake", PartKind::Reserved).maintain());
    tokio::task::yield_now().await;
    connector.hold_pools(None);
    let actors = pool(&connector, "part of actors", PartKind::Periodic);
    assert!(actors.answers().await);
    let order = "select string_agg(application_name, ', ' order by backend_start) from pg_stat_activity
                 where datname = current_database() and application_name like 'part of %'";
    until(&database.client, order, "part of intake, part of actors").await;
}

#[actix::test]
async fn a_quiet_replica_works_during_a_smart_shutdown() {
    let postgres = PrivatePostgres::start(&on_loopback()).unwrap();
    let observer = connect(&postgres.url()).await;
    let builder = TestApp::builder().database_url(&postgres.url());
    let service = builder.variable("JUDGE_RELAY_DATABASE_CONNECTIONS", "7").serve().await;
    until(&observer, "select count(*) from pg_stat_activity where application_name like 'judge-relay %'", "6").await;
    begin_smart_shutdown(&postgres).await;
    service.submit("one", "// verdict: ac").await;
    until(&observer, "select verdict from submissions", "accepted").await;
    let status = String::from_utf8(run_on(&postgres.url(), &["status"]).stdout).unwrap();
    assert!(status.contains("smart shutdown") && !status.contains("are being rejected"), "{status}");
}

#[tokio::test]
async fn a_shutdown_is_not_silence() {
    let postgres = PrivatePostgres::start(&on_loopback()).unwrap();
    let mut open = Connector::new(&postgres.url()).unwrap().single().await.unwrap();
    begin_smart_shutdown(&postgres).await;
    // The statement outlasts the probes of a silent server.
    open.batch_execute("select pg_sleep(5)").await.unwrap();
}

#[tokio::test]
async fn a_kept_connection_follows_to_another_server() {
    let [old, new] = [(); 2].map(|()| PrivatePostgres::start(&on_loopback()).unwrap());
    let password = url::Url::parse(&old.url()).unwrap().password().unwrap().to_owned();
    rows(&connect(&new.url()).await, &format!("alter role postgres password '{password}'")).await;
    let [old_port, new_port] = [&old, &new].map(|server| port_of(&server.url()));
    let url = format!("postgres://postgres:{password}@127.0.0.1:{old_port},127.0.0.1:{new_port}/postgres");
    let intake = pool(&Connector::new(&url).unwrap(), "kept", PartKind::Reserved);
    let port =
        async || sql!("select inet_server_port()").get_result::<i32>(&mut intake.get().await.unwrap()).await.unwrap();
    assert_eq!(port().await, i32::from(old_port));
    begin_smart_shutdown(&old).await;
    intake.connector().single().await.unwrap();
    assert_eq!(port().await, i32::from(new_port));
}
