//! The order in which callers get the connections of a pool.

use std::cell::Cell;
use std::sync::Arc;

use futures_util::poll;

use crate::harness::database::{TestDatabase, pool};

thread_local! {
    static PARTY: Cell<&'static str> = const { Cell::new("") };
}

fn party() -> Arc<str> {
    PARTY.get().into()
}

#[tokio::test]
async fn a_caller_that_asks_again_overtakes_nobody() {
    let database = TestDatabase::fresh().await;
    let pool = pool(&database.stores.database_url, 1);
    let held = pool.get().await.unwrap();
    let mut waiting = Box::pin(pool.get());
    assert!(poll!(&mut waiting).is_pending());
    drop(held);
    let mut again = Box::pin(pool.get());
    assert!(poll!(&mut again).is_pending());
    assert!(waiting.await.is_ok());
}

#[tokio::test]
async fn parties_take_turns() {
    let database = TestDatabase::fresh().await;
    let pool = pool(&database.stores.database_url, 2).limited(1, party);
    let held = pool.get().await.unwrap();
    let [mut first, mut second, mut other] = [(); 3].map(|()| Box::pin(pool.get()));
    for (name, call) in [("flood", &mut first), ("flood", &mut second), ("other", &mut other)] {
        PARTY.set(name);
        assert!(poll!(call).is_pending());
    }
    drop(held);
    drop(first.await.unwrap());
    assert!(poll!(&mut second).is_pending());
    assert!(other.await.is_ok());
}

#[tokio::test]
async fn a_busy_pool_borrows_from_its_fallback() {
    let database = TestDatabase::fresh().await;
    let [own, fallback] = [(); 2].map(|()| pool(&database.stores.database_url, 1));
    let _held = own.get().await.unwrap();
    let borrowing = own.clone().or_else(fallback.clone());
    let _borrowed = borrowing.get().await.unwrap();
    assert_eq!(fallback.usage(), (1, 0));
}
