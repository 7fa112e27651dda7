//! Commits wait for the disk whatever `synchronous_commit` says, and a value that already waits is kept.

use diesel_async::RunQueryDsl;
use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::Pool;
use judge_relay_store::db::sql::sql;

use crate::harness::database::{TestDatabase, connect, pool, rows, until};
use crate::harness::seed::request_text;

const GIVEN_AND_USED: [(&str, &str); 4] =
    [("off", "on"), ("on", "on"), ("local", "local"), ("remote_apply", "remote_apply")];

async fn setting(pool: &Pool) -> String {
    sql!("select current_setting('synchronous_commit')").get_result(&mut pool.get().await.unwrap()).await.unwrap()
}

#[tokio::test]
async fn our_sessions_commit_durably() {
    let server = PrivatePostgres::start(&StoreOptions::disposable()).unwrap();
    let admin = connect(&server.url()).await;
    let configure = async |value: &str| {
        rows(&admin, &format!("alter system set synchronous_commit = {value}")).await;
        rows(&admin, "select pg_reload_conf()").await;
        until(&admin, "show synchronous_commit", value).await;
    };
    let opened_earlier = pool(&server.url(), 1);
    assert_eq!(setting(&opened_earlier).await, "on");
    for (given, used) in GIVEN_AND_USED {
        configure(given).await;
        assert_eq!(setting(&pool(&server.url(), 1)).await, used);
        assert_eq!(setting(&opened_earlier).await, "on");
    }
}

#[tokio::test]
async fn a_backends_transaction_commits_durably() {
    let database = TestDatabase::fresh().await;
    let enqueue = format!("select enqueue($${}$$, 'ann', 'sum', 'key')", request_text(1));
    for call in [&*enqueue, "select publish('contest', 42, 'Closed', '{}')"] {
        for (given, used) in GIVEN_AND_USED {
            database.execute(&format!("set synchronous_commit = {given}")).await;
            database.execute(&format!("begin; {call}")).await;
            assert_eq!(database.row("show synchronous_commit").await, used, "{call}");
            database.execute("commit").await;
            assert_eq!(database.row("show synchronous_commit").await, given, "the session keeps its own setting");
        }
    }
}
