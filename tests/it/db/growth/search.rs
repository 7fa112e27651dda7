//! Removing a user's submissions from the search index takes linear work.

use judge_relay_lab::stores::{PrivatePostgres, StoreOptions};
use judge_relay_store::db::migrations;
use judge_relay_store::reports::search::index;

use super::plans::PlanLog;
use crate::harness::database::{connect, pool, rows};

const COUNT: u64 = 500;

#[tokio::test]
async fn the_name_of_an_erased_user_is_checked_once() {
    let postgres = PrivatePostgres::start(&StoreOptions::disposable().setting("autovacuum", "off")).unwrap();
    migrations::run(&postgres.url()).await.unwrap();
    let database = connect(&postgres.url()).await;
    let reader = connect(&postgres.url()).await;
    let mut log = PlanLog::start(&postgres, &database).await;
    let pool = pool(&postgres.url(), 1);
    let add = format!(
        "insert into submissions (id, tenant, idempotency_key, user_id, problem_id, contest_id, lane, state)
         select new_id(), 'judge', n, 'ann', 'p', 'c', 'default', 'cancelled' from generate_series(1, {COUNT}) n"
    );
    rows(&database, &add).await;
    index::step(&pool).await.unwrap();

    // This snapshot keeps the index entries of the deleted rows, so that every lookup has to pass them.
    rows(&reader, "begin isolation level repeatable read; select 1").await;
    rows(&database, "delete from submissions").await;
    index::step(&pool).await.unwrap();
    let statements = log.take();
    let (_, work) = statements.iter().find(|(text, _)| text.contains("delete from submission_search")).unwrap();
    assert!((COUNT..20 * COUNT).contains(&work.blocks), "{work:?}");
}
